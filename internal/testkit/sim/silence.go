package sim

import (
	"slices"
	"time"

	"github.com/hquorum/hquorum/internal/storage/memstore"
	"github.com/hquorum/hquorum/internal/testkit/sim/recorded"
	"github.com/hquorum/hquorum/internal/testkit/wire"
)

// silentStep is a step without a fault of a client or a restart, so that connections last through a silence. Some
// clients only read, because a write would make them wait anyway.
func (w *world) silentStep(c *recorded.Client, s *server, n int) {
	switch {
	case n < 8:
		w.silence(s)
	case slices.Index(w.clients, c) < 3:
		c.Ask(wire.Op{Code: wire.GetData, Path: pick(w.rng, paths)})
	default:
		var op wire.Op
		c.Set(func() { op = w.load.next(c) })
		c.Ask(op)
	}
}

// silence delays all traffic between the store and one server, or all of them. It may outlast their leases, and
// the limit after which they disconnect their clients.
func (w *world) silence(s *server) {
	silent, d := []*server{s}, 2*time.Second+latency(w.rng, 6*time.Second)
	if w.o.Slow {
		d *= 3
	}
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

// silence delays calls until d has passed. With onlyLeases, it delays only those for leases.
func (f *faults) silence(d time.Duration, onlyLeases bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for method := range f.silent {
		if !onlyLeases || memstore.Method(method) == memstore.Renew || memstore.Method(method) == memstore.Grant {
			f.silent[method] = time.Now().Add(d)
		}
	}
}
