package shim

import (
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hquorum/hquorum/internal/shim/replica"
)

func TestExcludedServerLeavesItsSessionsToTheOthers(t *testing.T) {
	for name, c := range map[string]struct {
		exclude func(*Server, error)
		noticed time.Duration
	}{
		"stepped aside": {func(s *Server, why error) { s.Parts().StepAside(why) }, time.Second},
		"withheld":      {func(s *Server, why error) { s.Parts().Withhold(why) }, 7 * time.Second},
	} {
		synctest.Test(t, func(t *testing.T) {
			ann, bob := neighbours(t)
			defer ann.Close()
			defer bob.Close()
			timeoutAtBob := func() (timeout time.Duration) {
				synctest.Wait()
				ann.replica.View(func(v *replica.View) {
					for _, s := range v.Sessions() {
						if s.Server == bob.cfg.ID {
							timeout = time.Duration(s.Timeout) * time.Millisecond
						}
					}
				})
				return timeout
			}
			silent := client(t, bob.Server)
			timeout := timeoutAtBob()
			c.exclude(bob.Server, errors.New(name))
			silent.Closed()
			if timeoutAtBob() == 0 {
				t.Errorf("%s: the session has ended at once; want its client to have time to move", name)
			}
			time.Sleep(c.noticed)
			if got := ann.replica.Servers(); len(got) != 1 {
				t.Errorf("%s: got the servers %v after %v; want only ann", name, got, c.noticed)
			}
			time.Sleep(timeout)
			if timeoutAtBob() != 0 {
				t.Errorf("%s: the silent session is still there; want it to have ended", name)
			}
			c.exclude(bob.Server, nil)
			time.Sleep(time.Second)
			mustCreate(client(t, bob.Server), "/back", 0)
		})
	}
}

// The lease that a server has given up is revoked, so it must not serve on that one again.
func TestQuickReturnTakesANewLease(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ann, bob := neighbours(t)
		defer ann.Close()
		defer bob.Close()
		c := client(t, bob.Server)
		bob.Parts().StepAside(errors.New("it is slow"))
		c.Closed()
		bob.Parts().StepAside(nil)
		time.Sleep(time.Second)
		for range 100 {
			time.Sleep(50 * time.Millisecond)
			if got := ann.replica.Servers(); len(got) != 2 || bob.Health() != nil {
				t.Fatalf("got the servers %v and the health %v; want both, and nil", got, bob.Health())
			}
		}
	})
}
