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

// This file lets a server ask the others what they know about a process. Questions and answers are notes in the store,
// so the servers need no connection to each other.

const (
	// Questions have random names. An answer's name is the question's name, a slash, and the answering server's id.
	questions notes.Topic[question] = "question"
	answers   notes.Topic[response] = "answer"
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

// response is what one server knows about a process.
type response struct {
	// Alive means that the port accepts a connection, or refuses one while the idle connection is open, as a firewall
	// would, or ignores one while keepalive probes are acknowledged.
	Alive bool `json:"lives,omitempty"`
	// IdleConnOpen means that the process has not ended this server's idle connection. Version 1.5 and older never set
	// it.
	IdleConnOpen bool `json:"lineOpen,omitempty"`
	// Proxied means that a proxy answers for the machine. Version 1.7 and older never set it.
	Proxied bool `json:"proxied,omitempty"`
	// KnowsPort means that the port has accepted a connection from this server before.
	KnowsPort bool `json:"knows,omitempty"`
	// HasSession means that this server is the session's server, and therefore evaluates the process itself.
	HasSession bool `json:"keeps,omitempty"`
	// SinceLastHeard is how long ago the process was last heard from, or nil if its session belongs to another server.
	// Silent means that the process is overdue.
	SinceLastHeard *time.Duration `json:"quiet,omitempty"`
	Silent         bool           `json:"silent,omitempty"`
	// Machines is the response to a question about allMachines. It may be empty, but is nil only if the server cannot
	// give it.
	Machines outageStatuses `json:"machines,omitzero"`
}

// otherServers returns the other servers that are registered.
func (d *Detector) otherServers() map[string]string {
	servers := d.o.Replica.Servers()
	delete(servers, d.o.Server)
	return servers
}

// postQuestion writes a question, if there is another server to answer it, together with notes. It returns the
// question's name.
func (d *Detector) postQuestion(
	ctx context.Context, about znode.SessionID, notes ...store.Op,
) (name string, err error) {
	if name = rand.Text(); len(d.otherServers()) > 0 {
		notes = append(notes, questions.Put(name, question{about, d.o.Server}))
	}
	return name, d.post(ctx, notes...)
}

// ask posts a question, and returns the responses of the servers in others that answer within timeout, by server.
func (d *Detector) ask(
	ctx context.Context, others map[string]string, timeout time.Duration, about znode.SessionID, notes ...store.Op,
) (map[string]response, error) {
	name, err := d.postQuestion(ctx, about, notes...)
	if err != nil {
		return nil, err
	}
	responses, late := map[string]response{}, time.After(timeout)
	for {
		changed := d.o.Notes.Changed()
		for server := range others {
			if t, there := answers.Get(d.o.Notes, name+"/"+server); there {
				responses[server] = t
			}
		}
		if len(responses) == len(others) {
			return responses, nil
		}
		select {
		case <-changed:
		case <-late:
			return responses, nil
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
}

// answerQuestions answers each question of the other servers once, until ctx ends.
func (d *Detector) answerQuestions(ctx context.Context) {
	answered := questions.All(d.o.Notes) // nobody waits for answers to these any more
	for {
		changed, asked := d.o.Notes.Changed(), questions.All(d.o.Notes)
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

// answer returns this server's response. If the Detector has failed, it responds that the process is alive, because the
// others would conclude from silence that this server has died.
func (d *Detector) answer(ctx context.Context, id znode.SessionID) response {
	t, ok := supervisor.Call(d.o.Part, 2*answerTimeout, func() response { return d.buildResponse(ctx, id) })
	if !ok || d.failed() {
		t.Alive, t.Machines = true, outageStatuses{}
	}
	return t
}

// buildResponse returns what this server knows about the process that owns a session.
func (d *Detector) buildResponse(ctx context.Context, id znode.SessionID) (t response) {
	if id == allMachines {
		return response{Machines: d.outageStatuses()}
	}
	p, _ := d.process(id)
	if t.KnowsPort = p.ports != nil; t.KnowsPort {
		err := d.probeWithin(ctx, p.probeTimeout(), p.ports[0])
		t.Alive = err == nil || refused(err) && d.idleConnStaysOpen(ctx, id) || !refused(err) && d.keepaliveAnswered(id)
		t.IdleConnOpen, t.Proxied = p.idleConn == idleConnOpen, p.proxied()
	}
	_, t.HasSession = d.o.Sessions.Info(id)
	if quiet, silent, known := d.sinceLastHeard(id, p.absentSince); known {
		t.SinceLastHeard, t.Silent = &quiet, silent
	}
	return t
}

// idleConnStaysOpen reports whether the idle connection to a process is open, and is still open after a busy server has
// had time to notice its end.
func (d *Detector) idleConnStaysOpen(ctx context.Context, id znode.SessionID) bool {
	open := func() bool {
		p, _ := d.process(id)
		return p.idleConn == idleConnOpen
	}
	return open() && timeouts.Sleep(ctx, socketCloseDelay) == nil && open()
}

// voters lists the servers that have begun to answer questions. Each note is named after its
// server and repeats that server's registration, so it does not apply to a later process with the same id.
const voters notes.Topic[string] = "witness"

const (
	// minQuestions is how many times the session's server is asked before another server reaches a verdict. A timeout
	// alone would not do, because time also passes while the store cannot accept answers.
	minQuestions = 4
	// maxQuestions is how many of the latest questions a suspicion remembers.
	maxQuestions = 16
)

// isVoter reports whether a server is registered and has declared that it answers questions.
func (d *Detector) isVoter(server string) bool {
	registration, noted := voters.Get(d.o.Notes, server)
	return noted && registration == d.o.Replica.Servers()[server]
}

// voterOps returns the op that declares this server a voter. It returns nil if the server is not registered or is
// already a voter, or if there is no process to ask about.
func (d *Detector) voterOps() []store.Op {
	registration, registered := d.o.Replica.Servers()[d.o.Server]
	if !registered || d.isVoter(d.o.Server) || len(d.absences()) == 0 {
		return nil
	}
	return []store.Op{voters.Put(d.o.Server, registration)}
}

// askSessionServer asks the session's server once more whether it still has the session of p. It does not wait for the
// answer.
func (d *Detector) askSessionServer(ctx context.Context, p *process, s *suspicion) error {
	if s.server == "" {
		return nil
	}
	name, err := d.postQuestion(ctx, p.id)
	s.questions = append(s.questions[max(len(s.questions)-maxQuestions+1, 0):], name)
	return err
}

// sessionServerObjects reports whether the session's server has answered any question of s, however late, and still has
// the session or can reach the port. Neither is true of a server that was restarted.
func (d *Detector) sessionServerObjects(p *process, s *suspicion) bool {
	for _, name := range s.questions {
		t, _ := answers.Get(d.o.Notes, name+"/"+s.server)
		if t.HasSession && t.SinceLastHeard != nil {
			d.markAlive(p.id, time.Now().Add(-*t.SinceLastHeard))
		}
		if t.HasSession || t.Alive {
			return true
		}
	}
	return false
}

// mayEndSession reports whether this server may end the session of p. If the session belongs to another server, this
// server first catches up with the store. Otherwise it might merely have missed that server's answer.
func (d *Detector) mayEndSession(ctx context.Context, p *process, s *suspicion) bool {
	if s.server == "" {
		return true
	}
	ctx, cancel := context.WithTimeout(ctx, answerTimeout)
	defer cancel()
	return d.o.Replica.CatchUp(ctx, d.o.Store) == nil && !d.sessionServerObjects(p, s)
}
