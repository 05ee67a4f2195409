package zkserver

import (
	"testing"
	"testing/synctest"
	"time"
)

// Of servers that share a store one says that it leads, and how many follow it, whether
// or not clients write. One that is cut off from the store does not count.
func TestOneLeads(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ann, bob := neighbours(t)
		defer ann.Close()
		defer bob.Close()
		stand := func(what string, n *neighbour, leads bool, followers, synced int) {
			t.Helper()
			x := adminSource{n.Server}
			f, s := x.Figures(), x.Settings()
			if !s.Member || s.Leads != leads || f.Followers != followers || f.Synced != synced {
				t.Errorf("%s: leads %v, %d followers, %d in sync, want %v, %d, %d", what, s.Leads, f.Followers, f.Synced, leads, followers, synced)
			}
		}
		time.Sleep(time.Minute)
		stand("ann", ann, true, 1, 1)
		stand("bob", bob, false, 0, 0)

		bob.cut.Store(true)
		time.Sleep(time.Minute)
		stand("ann without bob", ann, true, 1, 0)
		stand("bob without the store", bob, false, 0, 0)

		bob.cut.Store(false)
		time.Sleep(time.Minute)
		stand("ann with bob again", ann, true, 1, 1)

		ann.cut.Store(true)
		time.Sleep(time.Minute)
		stand("ann without the store", ann, false, 0, 0)
		stand("bob without ann", bob, true, 0, 0)

		ann.cut.Store(false) // she is nearer to the store
		time.Sleep(time.Minute)
		stand("ann afterwards", ann, true, 1, 1)
		stand("bob afterwards", bob, false, 0, 0)
	})
}
