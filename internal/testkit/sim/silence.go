package sim

import (
	"time"

	"github.com/hquorum/hquorum/shim/store/mem"
)

// silence delays all traffic between the store and one server, or all of them. It may outlast their leases, and
// the limit after which they disconnect their clients.
func (w *world) silence(s *server) {
	silent, d := []*server{s}, time.Second+latency(w.rng, 6*time.Second)
	if w.rng.IntN(4) == 0 {
		silent = w.servers
	}
	for _, s := range silent {
		g := s.gate()
		if g == nil {
			continue
		}
		trouble := "the silence of " + s.name + " for " + d.String()
		w.rec.Begin(trouble)
		g.faults.silence(d, w.rng.IntN(3) == 0)
		w.later(d, func() { w.rec.End(trouble) })
	}
}

// silence delays calls until d has passed. With onlyLeases, it delays only the renewals.
func (f *faults) silence(d time.Duration, onlyLeases bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for method := range f.silent {
		if !onlyLeases || mem.Method(method) == mem.Renew {
			f.silent[method] = time.Now().Add(d)
		}
	}
}
