package commit_test

import (
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hquorum/hquorum/internal/storage/memstore"
	"github.com/hquorum/hquorum/internal/zkserver/commit"
	"github.com/hquorum/hquorum/shim/znode"
)

// startLeader starts the leader of members that are next to each other. Each commit suffers what delay returns.
func startLeader(t *testing.T, flush time.Duration, delay func() memstore.Fault) *shim {
	t.Helper()
	server := memstore.NewServer(memstore.Options{})
	seed(t, server)
	s := start(t, server.Open("", func(call memstore.Call) memstore.Fault {
		if call.Method != memstore.Commit {
			return memstore.Fault{}
		}
		return delay()
	}), commit.Options{ShouldWrite: func() bool { return true }})
	s.FollowEtcd(always(flush), always(fastCommit/10))
	return s
}

// Clients that wait for their answers share one flush, even if they began at different times. Nothing is sent twice.
func TestWriteCostsOneFlush(t *testing.T) {
	const flush, writes, think = 3 * time.Second, 10, time.Millisecond
	for clients, want := range map[int]int64{1: writes, 3: writes + 1} {
		synctest.Test(t, func(t *testing.T) {
			var flushes atomic.Int64
			s := startLeader(t, flush, func() memstore.Fault {
				flushes.Add(1)
				return memstore.Fault{Before: flush}
			})
			began := time.Now()
			var writing sync.WaitGroup
			for i := range clients {
				writing.Go(func() {
					time.Sleep(time.Duration(i) * flush / 3)
					for range writes {
						s.do(sequential("/a"))
						time.Sleep(think)
					}
				})
			}
			writing.Wait()
			limit := time.Duration(want)*flush + flush/10
			if took := time.Since(began); flushes.Load() != want || took > limit {
				t.Errorf("%d clients: got %d flushes in %v; want %d in %v", clients, flushes.Load(), took, want, limit)
			}
		})
	}
}

func always(d time.Duration) commit.Gauge { return func() time.Duration { return d } }

// fastCommit is how long the store of startNearby takes.
const fastCommit = 2 * time.Millisecond

// startNearby starts a leader with a fast disk.
func startNearby(t *testing.T) *shim {
	t.Helper()
	return startLeader(t, fastCommit/10, func() memstore.Fault { return memstore.Fault{Before: fastCommit} })
}

// write returns how long one write of a session takes.
func (s *shim) write(who session) time.Duration {
	began := time.Now()
	if err := s.Do(s.t.Context(), who.request(sequential("/a"))).Failure(); err != nil {
		s.t.Errorf("the write failed: %v", err)
	}
	return time.Since(began)
}

// Three clients begin at different times. In two groups, they would need two records for each round.
func TestFewWritersShareRecords(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const clients, rounds = 3, 20
		s := startNearby(t)
		var all []session
		for i := range clients {
			all = append(all, s.open(znode.SessionID(i+1)))
		}
		var writing sync.WaitGroup
		for i, who := range all {
			writing.Go(func() {
				time.Sleep(time.Duration(i) * fastCommit / clients)
				for range rounds {
					time.Sleep(fastCommit / 4)
					s.write(who)
				}
			})
		}
		writing.Wait()
		if got := s.Stats().Batches - clients; got > rounds+2 {
			t.Errorf("got %d records; want at most %d", got, rounds+2)
		}
	})
}

// The write of a stranger arrives at some time after the last record of other clients was sent.
func TestWaitForOthersIsLimited(t *testing.T) {
	const moment = fastCommit / 10
	for name, c := range map[string]struct {
		pause, arrives time.Duration
		want           time.Duration // beyond the commit in flight and its own
	}{
		"in an idle quorum":                      {moment, 2*fastCommit + moment, 0},
		"beside a client that has just finished": {moment, moment, fastCommit},
		"beside a client that pauses":            {2 * fastCommit, moment, 0},
	} {
		synctest.Test(t, func(t *testing.T) {
			s := startNearby(t)
			ann, stranger := s.open(1), s.open(2)
			for range 10 {
				s.write(ann)
				time.Sleep(c.pause)
			}
			s.submitFor(ann, "", sequential("/a"))
			time.Sleep(c.arrives)
			if got := s.write(stranger) - fastCommit - max(fastCommit-c.arrives, 0); got != c.want {
				t.Errorf("%s: the write waited for %v; want %v", name, got, c.want)
			}
		})
	}
}

// The store's watch may answer a client before the commit returns. The client's next write is then already waiting.
func TestNoWaitForClientThatIsBack(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const late = fastCommit / 4
		s := startLeader(t, fastCommit/10, func() memstore.Fault { return memstore.Fault{Before: fastCommit, After: late} })
		ann := s.open(1)
		for i := range 10 {
			if took := s.write(ann); took > fastCommit+late {
				t.Errorf("write %d took %v; want at most %v", i, took, fastCommit+late)
			}
		}
	})
}

func TestLeaveDoesNotWaitForClients(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := startNearby(t)
		ann := s.open(1)
		s.write(ann)
		s.submitFor(ann, "", sequential("/a"))
		synctest.Wait()
		began := time.Now()
		if err := s.Leave(t.Context()); err != nil || time.Since(began) != 2*fastCommit {
			t.Errorf("Leave = %v after %v; want nil after %v", err, time.Since(began), 2*fastCommit)
		}
	})
}
