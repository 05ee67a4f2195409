package session_test

import (
	"errors"
	"fmt"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hquorum/hquorum/internal/storage/memstore"
	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/internal/zkserver/commit"
	"github.com/hquorum/hquorum/internal/zkserver/replica"
	"github.com/hquorum/hquorum/internal/zkserver/session"
	"github.com/hquorum/hquorum/internal/zkserver/tree"
	"github.com/hquorum/hquorum/shim/store"
	"github.com/hquorum/hquorum/shim/znode"
)

const (
	crowd     = 1000 // ephemeral znodes, which need many records
	writeTime = 10 * time.Millisecond
)

// crowded is a session with too many znodes for one record, and two servers.
type crowded struct {
	session.Session
	t           *testing.T
	server      *memstore.Server
	here, there *shim
	conn        *conn
	slow, down  atomic.Bool
	audited     atomic.Int64
}

func newCrowded(t *testing.T, timeout time.Duration) *crowded {
	t.Helper()
	c := &crowded{t: t, server: newServer(t, memstore.Options{Limits: store.Limits{Bytes: 7000}})}
	faults := func(call memstore.Call) memstore.Fault {
		if call.Method == memstore.Commit && c.slow.Load() {
			time.Sleep(writeTime)
		}
		if call.Method == memstore.Commit && c.down.Load() {
			return memstore.Fault{Outcome: memstore.LostRequest}
		}
		return memstore.Fault{}
	}
	audit := func(o *session.Options) {
		o.Ended = func(_ znode.SessionID, out *commit.Outcome) { c.audited.Add(int64(len(out.Result.Multi))) }
	}
	c.here = start(t, "here", c.server.Open("", faults), audit)
	c.there = start(t, "there", c.server.Open("", faults), audit)
	c.Session, c.conn = c.here.open(timeout)
	for i := range crowd - 1 {
		c.must(c.here.ephemeral(c.Session, znode.Path(fmt.Sprintf("/e%d", i))))
	}
	c.must(c.here.ephemeral(c.Session, "/noted")) // it goes last
	synctest.Wait()
	c.slow.Store(true)
	return c
}

func (c *crowded) must(err error) {
	c.t.Helper()
	if err != nil {
		c.t.Fatal(err)
	}
}

func (c *crowded) left() (n int) {
	c.there.replica.View(func(v *replica.View) { n = len(v.Ephemerals(c.ID)) })
	return n
}

// awaitFirstStep returns when some of the znodes are gone.
func (c *crowded) awaitFirstStep() {
	c.t.Helper()
	for began := time.Now(); c.left() == crowd && time.Since(began) < 2*c.Timeout; {
		pass(writeTime / 2)
	}
	if n := c.left(); n == 0 || n == crowd {
		c.t.Fatalf("%d of %d znodes are left; want some", n, crowd)
	}
}

// checkGone checks that nothing is left after d, and why the last znode has gone.
func (c *crowded) checkGone(d time.Duration, cause record.Cause) {
	c.t.Helper()
	pass(d)
	if n, rec := znodes(c.t, c.server)-born, stored(c.t, c.server, c.ID); n != 0 || rec != nil {
		c.t.Fatalf("after %v, %d znodes and the session %+v are left; want nothing", d, n, rec)
	}
	if got := departure(c.t, c.server); got.Cause != cause || int64(got.Timeout) != c.Timeout.Milliseconds() {
		c.t.Errorf("the departure is %+v; want the cause %v and the timeout %v", got, cause, c.Timeout)
	}
}

// However a crowded session ends, it is over with its first znode, and the rest follows at once.
func TestSessionEndsWhole(t *testing.T) {
	for name, end := range map[string]func(*crowded) record.Cause{
		"expired": func(*crowded) record.Cause { return record.CauseExpired },
		"closed": func(c *crowded) record.Cause {
			c.must(c.here.End(c.t.Context(), c.Session, func(out commit.Outcome) {
				if err, n := out.Failure(), c.audited.Load(); err != nil || n != crowd {
					c.t.Errorf("the client is told %v when %d znodes are gone; want nil and %d", err, n, crowd)
				}
			}))
			return record.CauseClosed
		},
		"crashed": func(c *crowded) record.Cause {
			c.here.Unbind(c.ID, c.conn)
			c.here.EndCrashed(c.ID, c.Epoch, time.Now())
			return record.CauseExpired
		},
		"by an operator at another server": func(c *crowded) record.Cause {
			go func() {
				if err := c.there.EndByOperator(c.t.Context(), c.Session, time.Now(), "ann"); err != nil {
					c.t.Errorf("EndByOperator() = %v; want nil", err)
				}
			}()
			return record.CauseExpired
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c := newCrowded(t, minTimeout)
				cause := end(c)
				c.awaitFirstStep()
				for _, s := range []*shim{c.here, c.there} {
					_, err := s.Resume(t.Context(), c.ID, c.Password[:], c.Timeout, "")
					if !errors.Is(err, session.ErrExpired) {
						t.Errorf("Resume() = %v; want %v", err, session.ErrExpired)
					}
				}
				if err := c.here.ephemeral(c.Session, "/more"); !errors.Is(err, tree.ErrSessionExpired) {
					t.Errorf("a write gets %v; want %v", err, tree.ErrSessionExpired)
				}
				c.checkGone(time.Second, cause)
				if got := c.audited.Load(); got != crowd || c.here.Len() != 0 {
					t.Errorf("%d znodes are audited, and %d sessions kept; want %d and 0", got, c.here.Len(), crowd)
				}
			})
		})
	}
}

func TestCrowdedSessionThatReturnsInTimeKeepsAll(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCrowded(t, minTimeout)
		pass(minTimeout - 10*writeTime)
		c.there.resume(c.Session)
		// An end that was decided before the move must not begin.
		err := c.here.EndByOperator(t.Context(), c.Session, time.Now(), "ann")
		if !errors.Is(err, tree.ErrSessionMoved) {
			t.Errorf("EndByOperator() = %v; want %v", err, tree.ErrSessionMoved)
		}
		if pass(minTimeout / 2); c.left() != crowd {
			t.Errorf("%d znodes are left; want %d", c.left(), crowd)
		}
	})
}

func TestEndContinuesWithoutItsServer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCrowded(t, maxTimeout)
		c.awaitFirstStep()
		c.conn.check(t, session.ErrExpired)
		c.here.stop()
		c.checkGone(lease, record.CauseServerDied)
	})
}

func TestEndContinuesAfterAnOutage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCrowded(t, maxTimeout)
		c.there.Close()
		c.awaitFirstStep()
		c.down.Store(true)
		pass(time.Minute)
		c.down.Store(false)
		c.checkGone(3*time.Second, record.CauseExpired)
	})
}
