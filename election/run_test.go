package election_test

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/hquorum/hquorum/election"
	"github.com/hquorum/hquorum/quorum"
)

// stopTime is how long the work of a copy takes to stop. Run allows 2 s.
const stopTime = 1900 * time.Millisecond

// copies are the copies of one job. The test fails if two of them work at once.
type copies struct {
	*rig
	working, terms atomic.Int32
}

// jobCopy is one call of Run.
type jobCopy struct {
	*line
	stop    context.CancelFunc
	result  chan error
	leads   atomic.Bool
	stopped chan error // why the context of its work has ended
}

func (c *copies) start() *jobCopy {
	ctx, stop := context.WithCancel(context.Background())
	j := &jobCopy{line: &line{server: c.server}, stop: stop, result: make(chan error, 1), stopped: make(chan error, 9)}
	work := func(ctx context.Context, _ *election.Term) error {
		if n := c.working.Add(1); n != 1 {
			c.t.Errorf("got %d copies at work; want 1", n)
		}
		defer c.working.Add(-1)
		c.terms.Add(1)
		j.leads.Store(true)
		defer j.leads.Store(false)
		<-ctx.Done()
		j.stopped <- context.Cause(ctx)
		time.Sleep(stopTime)
		return ctx.Err()
	}
	var running sync.WaitGroup
	running.Go(func() { j.result <- election.Run(ctx, quorum.Options{Dial: j.dial}, "/job", 0, work) })
	c.t.Cleanup(func() { stop(); running.Wait() })
	return j
}

// startTwo starts two copies in the same millisecond, and so with the same name.
func (c *copies) startTwo() (leader, other *jobCopy) {
	leader, other = c.start(), c.start()
	time.Sleep(time.Minute)
	if other.leads.Load() {
		leader, other = other, leader
	}
	c.want(leader, 1)
	return leader, other
}

func (c *copies) want(leader *jobCopy, terms int32) {
	c.t.Helper()
	synctest.Wait()
	if !leader.leads.Load() || c.terms.Load() != terms {
		c.t.Fatalf("the copy leads: %v, after %d terms; want true after %d", leader.leads.Load(), c.terms.Load(), terms)
	}
}

func TestRunFailsOverWithin10s(t *testing.T) {
	bubble(t, func(t *testing.T, r *rig) {
		c := &copies{rig: r}
		a, b := c.startTwo()
		a.set(true)
		time.Sleep(10 * time.Second)
		c.want(b, 2)
		if why := <-a.stopped; !errors.Is(why, election.ErrDoubt) {
			t.Errorf("the work was stopped by %v; want ErrDoubt", why)
		}
		a.set(false)
		time.Sleep(5 * time.Second)
		b.stop()
		if err := <-b.result; !errors.Is(err, context.Canceled) {
			t.Errorf("Run() = %v; want Canceled", err)
		}
		time.Sleep(100 * time.Millisecond)
		c.want(a, 3) // in a new session
	})
}

// The quorum is back just after the term has ended, while the session lives and the work is stopping.
func TestRunKeepsTheZnodeWhileTheWorkStops(t *testing.T) {
	bubble(t, func(t *testing.T, r *rig) {
		c := &copies{rig: r}
		a, _ := c.startTwo()
		a.set(true)
		if why := <-a.stopped; !errors.Is(why, election.ErrDoubt) {
			t.Errorf("the work was stopped by %v; want ErrDoubt", why)
		}
		a.set(false)
		time.Sleep(stopTime + 100*time.Millisecond)
		if working, terms := c.working.Load(), c.terms.Load(); working != 1 || terms != 2 {
			t.Errorf("got %d copies at work after %d terms; want 1 after 2", working, terms)
		}
	})
}

func TestRunOutlastsAQuorumThatStartsEmpty(t *testing.T) {
	bubble(t, func(t *testing.T, r *rig) {
		c, empty := &copies{rig: r}, newRig(t)
		a := c.start()
		time.Sleep(time.Second)
		c.want(a, 1)
		a.set(true)
		a.mu.Lock()
		a.server = empty.server
		a.mu.Unlock()
		a.set(false)
		time.Sleep(time.Minute)
		c.want(a, 2)
	})
}

func TestRunReturnsTheResultOfTheWork(t *testing.T) {
	bubble(t, func(t *testing.T, r *rig) {
		q, see := quorum.Options{Dial: r.server.Dial}, plain(t, r.server)
		for _, want := range []error{nil, errors.New("disk full"), quorum.ErrExpired} {
			calls := 0
			got := election.Run(t.Context(), q, "/job", 0, func(ctx context.Context, _ *election.Term) error {
				if calls++; calls > 1 {
					return want
				}
				err := see.Delete("/job/master", -1) // the result of a lost term does not count
				<-ctx.Done()
				return err
			})
			if there, _, _ := see.Exists("/job/master"); !errors.Is(got, want) || calls != 2 || there {
				t.Errorf("Run() = %v after %d calls, znode left: %v; want %v after 2, and none", got, calls, there,
					want)
			}
		}
	})
}

func TestRunEndsIfWaitingCannotHelp(t *testing.T) {
	bubble(t, func(t *testing.T, r *rig) {
		if _, err := plain(t, r.server).Create("/locked", nil, 0, zk.WorldACL(zk.PermRead)); err != nil {
			t.Fatal(err)
		}
		q := quorum.Options{Dial: r.server.Dial}
		for _, test := range []struct {
			q      quorum.Options
			parent string
			want   error
		}{
			{q, "", election.ErrOptions}, {q, "/", election.ErrOptions}, {q, "/a//b", election.ErrOptions},
			{quorum.Options{}, "/job", quorum.ErrOptions}, {q, "/locked", zk.ErrNoAuth},
		} {
			work := func(context.Context, *election.Term) error { return nil }
			if err := election.Run(t.Context(), test.q, test.parent, 0, work); !errors.Is(err, test.want) {
				t.Errorf("Run() under %q = %v; want %v", test.parent, err, test.want)
			}
		}
	})
}
