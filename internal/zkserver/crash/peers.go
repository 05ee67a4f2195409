package crash

import (
	"context"
	"crypto/rand"
	"time"

	"github.com/hquorum/hquorum/internal/base/supervisor"
	"github.com/hquorum/hquorum/internal/base/timeouts"
	"github.com/hquorum/hquorum/internal/storage/notes"
	"github.com/hquorum/hquorum/shim/store"
	"github.com/hquorum/hquorum/shim/znode"
)

const (
	// Questions have random names. An answer's name is the question's name, a slash, and the answering server's id.
	questions notes.Topic[question]  = "question"
	answers   notes.Topic[testimony] = "answer"
	// answerTimeout is how long a server waits for the others to answer. A server that has just died does not answer.
	answerTimeout = time.Second
	// operatorTimeout is how long Expire waits when it asks a second time. The ports of a machine that is off drop
	// connections, so an answer takes half of answerTimeout even on an idle server.
	operatorTimeout = 4 * time.Second
)

// allMachines takes the place of a session in a question about all machines. Version 1.1 answers that it does not know
// such a session.
const allMachines znode.SessionID = 0

// question asks the other servers of the quorum what they know about the process that owns a session.
type question struct {
	Session znode.SessionID `json:"session"`
	From    string          `json:"from"`
}

// testimony is what one server knows about a process.
type testimony struct {
	// Lives means that the port accepts a connection, or refuses one while the line is open, as a firewall would,
	// or ignores one while the pulse is answered.
	Lives bool `json:"lives,omitempty"`
	// LineOpen means that the process has not ended this server's line. Version 1.5 and older never set it.
	LineOpen bool `json:"lineOpen,omitempty"`
	// Proxied means that a proxy answers for the machine. Version 1.7 and older never set it.
	Proxied bool `json:"proxied,omitempty"`
	// Knows means that the port has accepted a connection from this server before.
	Knows bool `json:"knows,omitempty"`
	// Keeps means that this server keeps the session, and therefore judges the process itself.
	Keeps bool `json:"keeps,omitempty"`
	// Quiet is how long ago the process was last heard from, or nil if another server keeps its session. Silent means
	// that the process is overdue.
	Quiet  *time.Duration `json:"quiet,omitempty"`
	Silent bool           `json:"silent,omitempty"`
	// Machines is the answer about allMachines. It may be empty, but is nil only if the server cannot give it.
	Machines findings `json:"machines,omitzero"`
}

// others returns the other servers that are registered.
func (d *Detector) others() map[string]string {
	servers := d.o.Replica.Servers()
	delete(servers, d.o.Server)
	return servers
}

// postQuestion writes a question, if there is another server to answer it, together with notes. It returns the
// question's name.
func (d *Detector) postQuestion(
	ctx context.Context, about znode.SessionID, notes ...store.Op,
) (name string, err error) {
	if name = rand.Text(); len(d.others()) > 0 {
		notes = append(notes, questions.Put(name, question{about, d.o.Server}))
	}
	return name, d.post(ctx, notes...)
}

// ask posts a question, and returns the testimonies of the servers in others that answer within patience, by server.
func (d *Detector) ask(
	ctx context.Context, others map[string]string, patience time.Duration, about znode.SessionID, notes ...store.Op,
) (map[string]testimony, error) {
	name, err := d.postQuestion(ctx, about, notes...)
	if err != nil {
		return nil, err
	}
	heard, late := map[string]testimony{}, time.After(patience)
	for {
		changed := d.o.Board.Changed()
		for server := range others {
			if t, there := answers.Get(d.o.Board, name+"/"+server); there {
				heard[server] = t
			}
		}
		if len(heard) == len(others) {
			return heard, nil
		}
		select {
		case <-changed:
		case <-late:
			return heard, nil
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
}

// answerQuestions answers each question of the other servers once, until ctx ends.
func (d *Detector) answerQuestions(ctx context.Context) {
	answered := questions.All(d.o.Board) // nobody waits for answers to these any more
	for {
		changed, asked := d.o.Board.Changed(), questions.All(d.o.Board)
		for name, q := range asked {
			if _, done := answered[name]; !done && q.From != d.o.Server {
				supervisor.Go(ctx, func() {
					// A retry would come too late.
					_ = d.post(ctx, answers.Put(name+"/"+d.o.Server, d.answer(ctx, q.Session)))
				})
			}
		}
		answered = asked
		select {
		case <-changed:
		case <-ctx.Done():
			return
		}
	}
}

// answer returns this server's testimony. If the Detector has failed, it objects instead, because the others would
// take silence for this server's death.
func (d *Detector) answer(ctx context.Context, id znode.SessionID) testimony {
	t, ok := supervisor.Call(d.o.Part, 2*answerTimeout, func() testimony { return d.testify(ctx, id) })
	if !ok || d.failed() {
		t.Lives, t.Machines = true, findings{}
	}
	return t
}

// testify returns what this server knows about the process that owns a session.
func (d *Detector) testify(ctx context.Context, id znode.SessionID) (t testimony) {
	if id == allMachines {
		return testimony{Machines: d.findings()}
	}
	p, _ := d.process(id)
	if t.Knows = p.ports != nil; t.Knows {
		err := d.probeWithin(ctx, p.probeTimeout(), p.ports[0])
		t.Lives = err == nil || refused(err) && d.lineStaysOpen(ctx, id) || !refused(err) && d.beats(id)
		t.LineOpen, t.Proxied = p.line == lineOpen, p.proxied()
	}
	_, t.Keeps = d.o.Sessions.Info(id)
	if quiet, silent, known := d.quiet(id, p.absent); known {
		t.Quiet, t.Silent = &quiet, silent
	}
	return t
}

// lineStaysOpen reports whether the line to a process is open, and is still open after a busy server has had time to
// notice its end.
func (d *Detector) lineStaysOpen(ctx context.Context, id znode.SessionID) bool {
	open := func() bool {
		p, _ := d.process(id)
		return p.line == lineOpen
	}
	return open() && timeouts.Sleep(ctx, socketCloseDelay) == nil && open()
}

// witnesses lists the servers that have begun to answer questions. Each note is named after its
// server and repeats that server's registration, so it does not apply to a later process with the same id.
const witnesses notes.Topic[string] = "witness"

const (
	// minQuestions is how many questions a keeper is asked before a verdict. Questions are counted because time also
	// passes while the store cannot accept answers.
	minQuestions = 4
	// maxQuestions is how many of the latest questions a suspicion remembers.
	maxQuestions = 16
)

// isWitness reports whether a server is registered and has declared that it answers questions.
func (d *Detector) isWitness(server string) bool {
	registration, noted := witnesses.Get(d.o.Board, server)
	return noted && registration == d.o.Replica.Servers()[server]
}

// witnessOps returns the op that declares this server a witness. It returns nil if the server is not registered or is
// already a witness, or if there is no process to ask about.
func (d *Detector) witnessOps() []store.Op {
	registration, registered := d.o.Replica.Servers()[d.o.Server]
	if !registered || d.isWitness(d.o.Server) || len(d.absences()) == 0 {
		return nil
	}
	return []store.Op{witnesses.Put(d.o.Server, registration)}
}

// askKeeper asks the keeper once more whether it still keeps the session of p. It does not wait for the answer.
func (d *Detector) askKeeper(ctx context.Context, p *process, s *suspicion) error {
	if s.keeper == "" {
		return nil
	}
	name, err := d.postQuestion(ctx, p.id)
	s.questions = append(s.questions[max(len(s.questions)-maxQuestions+1, 0):], name)
	return err
}

// keeperObjects reports whether the keeper has answered any question of s, however late, and still keeps the session or
// can reach the port. Neither is true of a keeper that was restarted.
func (d *Detector) keeperObjects(p *process, s *suspicion) bool {
	for _, name := range s.questions {
		t, _ := answers.Get(d.o.Board, name+"/"+s.keeper)
		if t.Keeps && t.Quiet != nil {
			d.markAlive(p.id, time.Now().Add(-*t.Quiet))
		}
		if t.Keeps || t.Lives {
			return true
		}
	}
	return false
}

// keeperYields reports whether this server may end the session of p. If another server keeps it, the board must first
// be up to date. Otherwise this server might merely have missed the keeper's answer.
func (d *Detector) keeperYields(ctx context.Context, p *process, s *suspicion) bool {
	if s.keeper == "" {
		return true
	}
	ctx, cancel := context.WithTimeout(ctx, answerTimeout)
	defer cancel()
	return d.o.Replica.CatchUp(ctx, d.o.Store) == nil && !d.keeperObjects(p, s)
}
