package serving

import (
	"cmp"

	"github.com/hquorum/hquorum/internal/base/patience"
)

// Duties are what the other parts of a server do in a State.
type Duties struct {
	Health   error // why clients get no answers now
	Admits   bool  // clients get sessions
	ReadOnly bool  // only clients that allow read-only mode get in
	Ages     bool  // the silence of a client counts
	Renews   bool  // the lease is renewed
	Resigns  bool  // the lease is revoked
}

// Duties returns what follows from s.
func (s State) Duties(f Facts) Duties {
	open := s.Mode == Open
	return Duties{
		Health:   cmp.Or(s.Why, f.doubt()),
		Admits:   open,
		ReadOnly: !open && s.Mode < Retired && f.excluded() == nil && !f.Stopping,
		// A silent store admits nobody, although it may still renew leases: that needs no disk.
		Ages:    open && f.Silence < f.Tick && f.Listening && !f.Stopping,
		Renews:  f.Silence < patience.For(f.Tick).Silence && f.excluded() == nil,
		Resigns: !open && f.Aside != nil,
	}
}
