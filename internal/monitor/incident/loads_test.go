package incident

import (
	"slices"
	"testing"
	"time"

	"github.com/hquorum/hquorum/api/membership"
	"github.com/hquorum/hquorum/internal/hbase/sourceapi"
)

// loaded has the loads of members by their names.
type loaded = map[string][]sourceapi.Load

func minute(n int) time.Time { return time.Date(2026, 3, 1, 3, n, 0, 0, time.UTC) }

// A trouble of the quorum is one row, from its first minute until the first minute without it.
func TestTroubles(t *testing.T) {
	const slow = "02-04 at b, 2 writes took etcd half a second or longer"
	for stopped, want := range map[string][]string{
		"":  {"01-02 at b, no client was served for 1.5 s; etcd changed its leader once", slow},
		"a": {"01-02 at b, no client was served for 1.5 s", slow},
		"b": {slow},
	} {
		f := quietFacts(t)
		f.Members = []membership.MemberEvent{{Time: minute(1), Member: stopped, Stopped: stopped != ""}}
		f.Loads = loaded{"b": {
			{At: minute(0)}, {At: minute(1), Leaders: 1, Away: 1500 * time.Millisecond},
			{At: minute(2), SlowWrites: 2}, {At: minute(3), SlowWrites: 2}, {At: minute(4), Slow: 1},
		}}
		story := Tell(f)
		var got []string
		for _, h := range story.Rows {
			got = append(got, h.Time.Format("04-")+h.Over.Format("04 ")+h.Note)
		}
		if !slices.Equal(got, want) || slices.Contains(story.Normal, f.describeLoad()) {
			t.Errorf("%q stopped: got %q and %q; want %q, and no normal load", stopped, got, story.Normal, want)
		}
	}
}

func TestLoadsOfMembers(t *testing.T) {
	a := []sourceapi.Load{{At: minute(0), Requests: 10}, {At: minute(1), Requests: 20}}
	for want, loads := range map[string]loaded{
		"The quorum served 15 requests/s (peak 20), and none was slow.": {"": a},
		"The quorum served 45 requests/s (peak 45), and none was slow.": {"a": a, "b": {{At: minute(0), Requests: 30}}},
	} {
		f := quietFacts(t)
		f.Loads = loads
		if got := Tell(f).Normal; !slices.Contains(got, want) {
			t.Errorf("got %q, want %q among them", got, want)
		}
	}
}

func TestElectionIsOneRow(t *testing.T) {
	for changes, want := range map[int64][]string{
		1: nil,
		3: {"The quorum had trouble (at some point in the next 60 s)", "at b, etcd changed its leader twice"},
	} {
		f := quietFacts(t)
		f.Members = []membership.MemberEvent{
			{Time: minute(1).Add(30 * time.Second), Kind: membership.MemberLeads, Member: "b", LastedMs: 21},
		}
		f.Loads = loaded{"b": {{At: minute(1), Leaders: changes}, {At: minute(2)}}}
		story := Tell(f)
		var got []string
		for _, e := range story.Unusual {
			got = append(append(got, e.Text), e.Details...)
		}
		if !slices.Equal(got, want) || len(story.Members) != 1 {
			t.Errorf("%d new leaders: got %q and %+v; want %q and the election", changes, got, story.Members, want)
		}
	}
}
