package sim

import (
	"errors"
	"time"

	"github.com/hquorum/hquorum/internal/base/timeouts"
)

// asideLate is how late a session may end on a server that stands aside: a new connection is spared for 10 s, and the
// end may meet a stall.
const asideLate = 12 * time.Second

var errSlow = errors.New("the server seems slow")

// judgeFitness gives a server its verdict, unless it is down.
func (s *server) judgeFitness(verdict error) {
	if srv := s.shim(); srv != nil {
		srv.StepAside(verdict)
	}
}

// stepAside makes a server step aside for a while, whatever the state of the others.
func (w *world) stepAside(s *server, d time.Duration) {
	trouble := s.name + " stands aside for " + d.String()
	w.rec.Begin(trouble)
	s.judgeFitness(errSlow)
	w.later(d, func() {
		s.judgeFitness(nil)
		w.rec.End(trouble)
	})
}

// keepAside makes the first server step aside for one spell after another, with a second between them. It returns
// how late a session may end.
func (w *world) keepAside(spell time.Duration) (late time.Duration) {
	w.rec.Note("from now on, s1 stands aside for spells of " + spell.String())
	w.running.Go(func() {
		for ; w.ctx.Err() == nil; _ = timeouts.Sleep(w.ctx, time.Second) {
			w.servers[0].judgeFitness(errSlow)
			_ = timeouts.Sleep(w.ctx, spell)
			w.servers[0].judgeFitness(nil)
		}
	})
	return asideLate
}
