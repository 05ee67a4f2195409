package member

import (
	"fmt"
	"slices"
	"sync/atomic"
	"time"
)

// reachTimeout outlasts the usual DNS caches. After it, a member that still has not called is no reason to wait.
const reachTimeout = 2 * time.Minute

// Unreached returns a function that says whether a member that has just started is still out of reach for a running
// voter, which may know only its former address. The two could not serve together, so it is too early to stop the
// third. Members that are down do not count. Once the function has returned nil, it always does.
func (p *Poller) Unreached() func() error {
	var reached atomic.Bool
	began := time.Now()
	return func() error {
		if p.Quorum == nil || reached.Load() || time.Since(began) > reachTimeout {
			return nil
		}
		for _, m := range p.Members() {
			runs := m.Problem == "" && (m.Greeting == nil || m.Greeting.Runs) // nil: it has yet to be greeted
			if runs && !m.Self && !m.Learner && !slices.ContainsFunc(m.URLs, p.Quorum.CalledBy) {
				return fmt.Errorf("%s has not reached this member yet (does DNS still have its former address?)",
					m.Label())
			}
		}
		reached.Store(true)
		return nil
	}
}
