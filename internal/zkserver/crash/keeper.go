package crash

import (
	"context"
	"time"

	"github.com/hquorum/hquorum/internal/storage/notes"
	"github.com/hquorum/hquorum/shim/store"
)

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
