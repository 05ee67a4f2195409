package serving

import (
	"cmp"
	"fmt"

	"github.com/hquorum/hquorum/internal/base/timeouts"
)

// Duties are what the other parts of a server do in a State.
type Duties struct {
	Health   error // why clients get no answers now
	Serving  error // the same for operators and load balancers, to whom a late answer is an answer
	Admits   bool  // clients get sessions
	ReadOnly bool  // only clients that allow read-only mode get in
	Ages     bool  // the silence of a client counts
	Renews   bool  // the lease is renewed
	Relays   bool  // the other servers may hand it their writes
	Sheds    bool  // each client is asked to leave, once
}

// Duties returns what follows from s.
func (s State) Duties(f Facts) Duties {
	open, patient := s.Mode == Open, f
	if f.Unanswered <= timeouts.ForTick(f.Tick).Stale {
		patient.Unconfirmed = 0
	}
	return Duties{
		Health:   s.health(f),
		Serving:  s.health(patient),
		Admits:   open,
		ReadOnly: !open && s.Mode < Retired && f.Withheld == nil && !f.Stopping,
		// A silent store admits nobody, although it may still renew leases: that needs no disk.
		Ages:   open && f.Silence < f.Tick && f.Listening && !f.Stopping,
		Renews: f.Silence < f.limit() && f.Withheld == nil,
		Relays: open && !s.Aside,
		Sheds:  s.Aside,
	}
}

// health returns Duties.Health. A server that has stepped aside says that it is slow, so late answers are no news. If
// it cannot answer at all, the fault is its own and not the quorum's.
func (s State) health(f Facts) error {
	if f.Aside == nil {
		return cmp.Or(s.Why, f.doubt())
	}
	if why := cmp.Or(s.Why, f.obstacle()); why != nil {
		return fmt.Errorf("%w, and %w", f.Aside, why)
	}
	return nil
}
