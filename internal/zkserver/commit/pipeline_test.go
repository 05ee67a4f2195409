package commit_test

import (
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hquorum/hquorum/internal/storage/checksum"
	"github.com/hquorum/hquorum/internal/storage/memstore"
	"github.com/hquorum/hquorum/internal/zkserver/commit"
	"github.com/hquorum/hquorum/shim/znode"
)

// Two writes arrive half a round trip apart.
func TestEarlyRecord(t *testing.T) {
	const trip = 20 * time.Millisecond
	usual := memstore.Fault{Before: trip}
	slow := memstore.Fault{Before: 2 * trip}
	late := memstore.Fault{Outcome: memstore.Late, Delay: 2 * trip}
	for name, c := range map[string]struct {
		follower bool
		faults   []memstore.Fault // of the first commits
		want     time.Duration    // until the second write is answered
	}{
		"takes one round trip":       {want: trip},
		"is not sent by a follower":  {follower: true, want: trip * 3 / 2},
		"overtakes its predecessor":  {faults: []memstore.Fault{slow}, want: trip * 5 / 2},
		"is refused but then stored": {faults: []memstore.Fault{slow, late, {}}, want: 2 * trip},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				server := memstore.NewServer(memstore.Options{})
				seed(t, server)
				var commits atomic.Int64
				st := checksum.New(server.Open("", func(call memstore.Call) memstore.Fault {
					if call.Method != memstore.Commit {
						return memstore.Fault{}
					}
					n := int(commits.Add(1)) - 2 // the first one opens the session
					if n >= 0 && n < len(c.faults) {
						return c.faults[n]
					}
					return usual
				}))
				s := start(t, st, commit.Options{ShouldWrite: func() bool { return !c.follower }})
				ann := s.open(1)
				s.submitFor(ann, "", create("/a"))
				pass(trip / 2)
				began, second := time.Now(), s.submitFor(ann, "", sequential("/a/b"))
				<-second.done
				if got := time.Since(began); got != c.want || second.Failure() != nil {
					t.Errorf("got error %v after %v; want none after %v", second.Failure(), got, c.want)
				}
				pass(time.Minute)
				if got := paths(t, server, "/a"); len(got) != 1 {
					t.Errorf("got the children %v; want one", got)
				}
				report, err := checksum.Verify(t.Context(), st.Store, nil)
				if err != nil || !report.Sealed {
					t.Errorf("Verify = %+v, %v; want sealed data", report, err)
				}
			})
		})
	}
}

// TestRelayedWriteNeedsItsTerm relays writes while a record is in flight. Only the current term's may be done.
func TestRelayedWriteNeedsItsTerm(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		server := memstore.NewServer(memstore.Options{})
		seed(t, server)
		slow := server.Open("", func(memstore.Call) memstore.Fault {
			return memstore.Fault{Before: 20 * time.Millisecond}
		})
		s := start(t, slow, commit.Options{})
		ann := s.open(1)
		head, _ := s.Head()
		s.submitFor(ann, "", create("/a"))
		pass(time.Millisecond)
		for _, w := range []*commit.Write{
			{Term: head.Term, Request: ann.request(create("/a/current"))},
			{Term: head.Term - 1, Request: ann.request(create("/a/ended"))},
		} {
			w.Done = func(commit.Outcome) {}
			err := s.Submit(t.Context(), w)
			if err != nil {
				t.Fatal(err)
			}
		}
		pass(time.Minute)
		if got := paths(t, server, "/a"); len(got) != 1 || got["/a/current"] == nil {
			t.Errorf("got the children %v; want only /a/current", got)
		}
	})
}

// startLeader starts a server next to the leader of an etcd with short round trips. Each commit gets the fault that
// delay returns.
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

// A new client's write arrives at some time after the last record of other clients was sent.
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
		s := startLeader(t, fastCommit/10, func() memstore.Fault {
			return memstore.Fault{Before: fastCommit, After: late}
		})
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
