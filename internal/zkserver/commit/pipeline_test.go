package commit_test

import (
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hquorum/hquorum/internal/storage/checksum"
	"github.com/hquorum/hquorum/internal/storage/memstore"
	"github.com/hquorum/hquorum/internal/zkserver/commit"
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
		slow := server.Open("", func(memstore.Call) memstore.Fault { return memstore.Fault{Before: 20 * time.Millisecond} })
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
