package member

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"github.com/hquorum/hquorum/internal/etcd/bootstrap"
	"github.com/hquorum/hquorum/internal/etcd/embedded"
	"github.com/hquorum/hquorum/internal/storage/fault"
)

// turnPatience is how long a member lets members with newer data go first.
const turnPatience = 10 * time.Second

// standing judges the member's data by a round of greetings, while it does not serve.
func (m *member) standing(self *bootstrap.Handshake, others []bootstrap.Reply) bootstrap.Standing {
	s := bootstrap.Judge(self, others)
	if s != (bootstrap.Standing{}) {
		return s
	}
	if s.Wait = bootstrap.Turn(self, others); s.Wait != "" && m.outOfTurn.IsZero() {
		m.outOfTurn = time.Now()
	}
	if time.Since(m.outOfTurn) > turnPatience {
		s.Wait = ""
	}
	return s
}

// retire records that the data must not be served again. It returns the error with which a running member ends.
func (m *member) retire(why bootstrap.Retirement) error {
	end := fmt.Errorf("%s; %w", why.Reason, fault.ErrRestart)
	if why.Removed && why.Lost == nil { // otherwise it must stay up, so that the quorum learns of the loss
		end = m.removedError()
	}
	return cmp.Or(m.Dir.Retire(why), end)
}

// retireIfRefused returns the error with which the member ends if the others have refused its etcd, and otherwise nil.
// It may ask them, for 3 s at most.
func (m *member) retireIfRefused(e *embedded.Server) error {
	switch {
	case e.Contradicted():
		return m.retire(bootstrap.Retirement{
			Reason: "this member's disk was rolled back: it lacks writes that it had acknowledged", Unsure: true,
		})
	case e.Crash() == nil && m.changes.Removed():
		ctx, cancel := context.WithTimeout(context.Background(), time.Second)
		defer cancel()
		self := m.Greeting()
		s := bootstrap.Judge(self, m.peers.GreetAll(ctx, m.othersOf(self))) // raft does not say what is lost
		return m.retire(*cmp.Or(s.Retire, &bootstrap.Removal))
	}
	return nil
}
