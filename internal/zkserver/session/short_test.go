package session_test

import (
	"errors"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hquorum/hquorum/internal/storage/memstore"
	"github.com/hquorum/hquorum/internal/zkserver/commit"
	"github.com/hquorum/hquorum/internal/zkserver/session"
)

// twoServers share a store, each of whose commits takes delay.
type twoServers struct {
	*testing.T
	store       *memstore.Server
	here, there *shim
	delay       atomic.Int64
}

func withTwoServers(t *testing.T, test func(*twoServers)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		q := &twoServers{T: t, store: newServer(t, memstore.Options{})}
		slow := func(call memstore.Call) memstore.Fault {
			if call.Method != memstore.Commit {
				return memstore.Fault{}
			}
			return memstore.Fault{Before: time.Duration(q.delay.Load())}
		}
		q.here, q.there = start(t, "here", q.store.Open("", slow)), start(t, "there", q.store.Open("", nil))
		test(q)
	})
}

// lookUp opens a session and closes it, which must not wait for the store.
func (q *twoServers) lookUp() session.Session {
	q.Helper()
	s, _ := q.here.open(minTimeout)
	pass(time.Millisecond) // the client reads
	if !q.here.EndShort(q.Context(), s) {
		q.Fatal("got a session that is not short; want one that is")
	}
	return s
}

func TestLookUpsCostOneRecordEach(t *testing.T) {
	withTwoServers(t, func(q *twoServers) {
		const lookUps = 20
		before := q.here.committer.Stats().Batches
		for range lookUps {
			q.lookUp()
			pass(commit.MaxDelay / 2)
		}
		pass(commit.MaxDelay)
		if got := q.here.committer.Stats().Batches - before; got != lookUps+1 {
			q.Errorf("got %d records; want one for each of %d look-ups, and one for the last close", got, lookUps)
		}
		if got := q.here.Counts(); got.Closed != lookUps || q.here.Len() != 0 {
			q.Errorf("got %+v and %d sessions; want all closed", got, q.here.Len())
		}
	})
}

func TestClosedShortSessionIsNotResumed(t *testing.T) {
	withTwoServers(t, func(q *twoServers) {
		q.delay.Store(int64(45 * time.Millisecond))
		for name, at := range map[string]*shim{"its own server": q.here, "another server": q.there} {
			s := q.lookUp()
			_, err := at.Resume(q.Context(), s.ID, s.Password[:], s.Timeout, "")
			if !errors.Is(err, session.ErrExpired) {
				q.Errorf("%s: got %v; want %v", name, err, session.ErrExpired)
			}
		}
	})
}

func TestOnlyYoungSessionsWaitToBeResumed(t *testing.T) {
	withTwoServers(t, func(q *twoServers) {
		for age, want := range map[time.Duration]time.Duration{0: 100 * time.Millisecond, 2 * time.Second: 0} {
			s, _ := q.here.open(minTimeout)
			pass(age)
			began := time.Now()
			if q.there.resume(s); time.Since(began) != want {
				q.Errorf("a session of %v was resumed after %v; want %v", age, time.Since(began), want)
			}
		}
	})
}

func TestSessionsThatAreNotShort(t *testing.T) {
	for name, open := range map[string]func(*twoServers) session.Session{
		"it is over a second old": func(q *twoServers) session.Session {
			s, _ := q.here.open(minTimeout)
			pass(time.Second)
			return s
		},
		"the store was slow to open it": func(q *twoServers) session.Session {
			q.delay.Store(int64(60 * time.Millisecond))
			s, _ := q.here.open(minTimeout)
			return s
		},
		"it has been on another server": func(q *twoServers) session.Session {
			s, _ := q.there.open(minTimeout)
			return q.here.resume(s)
		},
		"its client is in the server's process": func(q *twoServers) session.Session {
			s, err := q.here.OpenInProcess(q.Context(), minTimeout)
			if err != nil {
				q.Fatal(err)
			}
			return s
		},
	} {
		t.Run(name, func(t *testing.T) {
			withTwoServers(t, func(q *twoServers) {
				if q.here.EndShort(q.Context(), open(q)) {
					q.Error("got a close that does not wait for the store; want one that does")
				}
			})
		})
	}
}

func TestStoppingServerStoresShortCloses(t *testing.T) {
	withTwoServers(t, func(q *twoServers) {
		s := q.lookUp()
		q.here.stop()
		if rec := stored(q.T, q.store, s.ID); rec != nil {
			q.Errorf("got the session %+v in the store; want none", rec)
		}
	})
}
