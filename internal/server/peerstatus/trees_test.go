package peerstatus

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/hquorum/hquorum/internal/base/timeouts"
	"github.com/hquorum/hquorum/internal/storage/memstore"
	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/internal/zkserver"
	"github.com/hquorum/hquorum/shim/znode"
)

var ownDigest = record.Digest{Zxid: 10, Sum: 1}

// roundOf returns a round of member a, in which b and c have answered.
func roundOf(leader string, answers map[string]treeResponse) treeRound {
	return treeRound{
		own: ownDigest, answers: answers, voters: []string{"a", "b", "c"}, leader: leader, trusted: leader == "a",
	}
}

func TestMemberStopsOnlyWhileTheQuorumsTreeDiffers(t *testing.T) {
	type answers = map[string]treeResponse
	same, other := treeResponse{Digest: ownDigest, Last: 99},
		treeResponse{Digest: record.Digest{Zxid: 10, Sum: 2}, Last: 10}
	backed := treeResponse{Digest: other.Digest, Last: 10, Backed: true}
	for _, c := range []struct {
		name   string
		round  treeRound
		proven bool
		stops  string
	}{
		{"all agree, under writes", roundOf("b", answers{"b": same, "c": same}), true, ""},
		{"another follower differs", roundOf("b", answers{"b": same, "c": other}), true, ""},
		{"an election", roundOf("", nil), false, ""},
		{"the leader is silent", roundOf("b", answers{"c": other}), false, ""},
		{"it differs", roundOf("b", answers{"b": backed, "c": backed}), false, "differs from"},
		{"it is ahead", roundOf("b", answers{"b": {Last: 9}}), false, "is ahead of"},
		{"only the leader differs", roundOf("b", answers{"b": other, "c": same}), true, ""},
		{"it leads, and the majority differs", roundOf("a", answers{"b": backed, "c": backed}), false, "differs from"},
		{"it leads, and every comparison fails", roundOf("a", answers{"b": other, "c": other}), true, ""},
	} {
		var s treeState
		var got string
		for round := range int64(maxObjections) {
			if got != "" {
				t.Errorf("%s: got %q after %d rounds; want it to serve", c.name, got, round)
			}
			if err := s.update(c.round, at(round)); err != nil {
				got = err.Error()
			}
		}
		proven := s.isConfirmed(at(maxObjections))
		if proven != c.proven || (got == "") != (c.stops == "") || !strings.Contains(got, c.stops) {
			t.Errorf("%s: got proven %t and %q; want %t and %q", c.name, proven, got, c.proven, c.stops)
		}
		if err := s.update(roundOf("", nil), at(maxObjections).Add(timeouts.ResponseTTL)); err != nil {
			t.Errorf("%s: got %v after the objections have ended; want it to serve", c.name, err)
		}
	}
}

func TestClockAheadIsALowerBound(t *testing.T) {
	for clock, want := range map[int64]time.Duration{11: 0, 20: 8 * time.Second, 5: -5 * time.Second} {
		if got := (&report{Clock: at(clock)}).ahead(at(10), at(12)); got != want {
			t.Errorf("a clock that shows %d between 10 and 12 is %v ahead; want %v", clock, got, want)
		}
	}
}

// A response without the requester's digest is an objection, so a member that lags must get none.
func TestLaggingMemberGetsNoObjection(t *testing.T) {
	server, err := zkserver.New(t.Context(), zkserver.Config{}, memstore.New())
	if err != nil {
		t.Fatal(err)
	}
	defer server.Close()
	c, last := Collector{o: Options{Server: server}}, server.Zxid()
	for zxid, want := range map[znode.Zxid]int{
		last - 100: http.StatusServiceUnavailable, last: http.StatusOK, last + 100: http.StatusOK,
	} {
		answer := httptest.NewRecorder()
		c.serveTree(answer, httptest.NewRequest(http.MethodGet, fmt.Sprintf("%s?zxid=%d", treePath, int64(zxid)), nil))
		if answer.Code != want {
			t.Errorf("a member that is %d ahead gets status %d; want %d", int64(zxid-last), answer.Code, want)
		}
	}
}
