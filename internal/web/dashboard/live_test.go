package dashboard

import (
	"errors"
	"html"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/testkit/sourcetest"
	"github.com/hquorum/hquorum/internal/testkit/suite"
)

// have asks for the stream of a page by someone who has it as it is.
func (r *rig) have(page string) string {
	b := newBoard(r.l, Options{})
	v := b.view(r.t.Context(), pageAt(page), nil)
	cards, err := v.draw(slices.Concat(commonCards, v.cards()))
	if err != nil {
		r.t.Fatal(err)
	}
	return "/live?page=" + page + "&have=" + formatHave(cards)
}

// A stream sends what changed, and nothing else.
func TestLiveSendsWhatChanged(t *testing.T) {
	staged(t, func(q *sourcetest.Quorum) { q.Cluster(20, 20) }, func(r *rig) {
		r.pass(time.Minute) // until no anomaly rises by itself
		to, stop := r.listen(r.have(""), "")
		defer stop()
		to.read(t)
		r.q.Write("/hbase/table/table00001", payload.Table{State: payload.TableDisabled}, 0)
		r.pass(time.Second)
		if got := sent(to.read(t)); len(got) != 0 {
			t.Errorf("a table was disabled, which the overview does not show: sent %v", got)
		}
		r.q.Leave("/hbase/rs/"+sourcetest.Server(7).String(), hbasemodel.Departure{
			Cause: hbasemodel.CauseExpired, TimeoutMs: 10000, Heard: time.Now().Add(-12 * time.Second),
		})
		r.pass(3 * time.Second)
		messages := to.read(t)
		got := sent(messages)
		for _, card := range []string{"grid", "verdict"} {
			if got[card] == 0 {
				t.Errorf("a server died: %s is not among %v", card, got)
			}
		}
		for _, card := range []string{"master", "census", "replication-brief", "quorum-brief"} {
			if got[card] > 0 {
				t.Errorf("a server died: sent %s too", card)
			}
		}

		// Whoever comes back has missed nothing, and gets nothing twice.
		last := messages[len(messages)-1].id
		stop()
		again, stopAgain := r.listen(r.have(""), last)
		defer stopAgain()
		r.pass(time.Second)
		if got := sent(again.read(t)); len(got) != 0 {
			t.Errorf("sent again: %v", got)
		}
	})
}

// A page that becomes another one is sent whole.
func TestLiveFollowsTheStates(t *testing.T) {
	staged(t, nil, func(r *rig) {
		to, stop := r.listen(r.have(""), "")
		defer stop()
		to.read(t)
		r.q.Cluster(2, 1)
		r.pass(time.Second)
		if m := to.read(t); len(m) == 0 || !m[0].data.Whole || sent(m)["master"] == 0 {
			t.Errorf("the first cluster: %v", sent(m))
		}
		r.q.Go(errors.New("no route to host"))
		r.pass(time.Second)
		if got := sent(to.read(t)); got["state"] == 0 {
			t.Errorf("the quorum went: %v", got)
		}
		r.q.Return()
		r.pass(time.Second)
		if got := sent(to.read(t)); got["state"] == 0 {
			t.Errorf("the quorum is back: %v", got)
		}
	})
}

// With 2,000 servers a heartbeat costs a figure each, at most every two seconds, and
// never the grid.
func TestHeartbeatsAreFigures(t *testing.T) {
	suite.In(t, suite.Quick, suite.LongRace)
	staged(t, func(q *sourcetest.Quorum) { q.Cluster(2000, 1) }, func(r *rig) {
		r.pass(30 * time.Second)
		to, stop := r.listen(r.have(""), "")
		defer stop()
		to.read(t)
		r.pass(time.Minute)
		messages := to.read(t)
		if n := sent(messages)["grid"]; n > 0 {
			t.Errorf("the grid was sent %d times", n)
		}
		brought := 0
		for _, m := range messages {
			for _, f := range m.data.Figures {
				brought++
				if len(f.Left) != 2000 || len(f.Total) != 1 || f.Total[0] != 10000 || f.Left[0] <= 0 {
					t.Fatalf("%d figures of %v", len(f.Left), f.Total)
				}
			}
		}
		if brought < 25 || brought > 31 {
			t.Errorf("figures came %d times in a minute", brought)
		}
	})
}

// A large card is held back rather than sent with each of many changes, and comes in
// the end.
func TestLargeCardsAreHeldBack(t *testing.T) {
	suite.In(t, suite.Quick, suite.LongRace)
	staged(t, func(q *sourcetest.Quorum) { q.Cluster(2000, 1) }, func(r *rig) {
		to, stop := r.listen(r.have("servers"), "")
		defer stop()
		r.pass(10 * time.Second)
		to.read(t)
		for n := range 40 { // a rolling stop, twice a second
			r.q.Leave("/hbase/rs/"+sourcetest.Server(n+1).String(), hbasemodel.Departure{Cause: hbasemodel.CauseClosed})
			r.pass(500 * time.Millisecond)
		}
		r.pass(10 * time.Second)
		messages := to.read(t)
		got := sent(messages)
		if got["grid"] < 3 || got["grid"] > 12 {
			t.Errorf("the grid was sent %d times in 20 s", got["grid"])
		}
		if got["departures"] < 30 {
			t.Errorf("the departures were sent %d times for 40", got["departures"])
		}
		if want := r.have("servers")[len("/live?page=servers&have="):]; want != messages[len(messages)-1].id {
			t.Errorf("the reader is left with %s, not %s", messages[len(messages)-1].id, want)
		}
	})
}

// There are only so many streams, and each gives its place back.
func TestStreamsAreBounded(t *testing.T) {
	staged(t, nil, func(r *rig) {
		stops := []func(){}
		for range maxStreams {
			_, stop := r.listen("/live?page=", "")
			stops = append(stops, stop)
		}
		if got := r.get("/live?page=").Code; got != http.StatusServiceUnavailable {
			t.Errorf("one more is answered with %d", got)
		}
		for _, stop := range stops {
			stop()
		}
		to, stop := r.listen("/live?page=", "")
		defer stop()
		if to.status != http.StatusOK {
			t.Errorf("afterwards: %d", to.status)
		}
	})
}

// A page stays with its cluster, whatever others come to be.
func TestLiveStaysWithItsCluster(t *testing.T) {
	staged(t, func(q *sourcetest.Quorum) { q.Cluster(3, 3) }, func(r *rig) {
		address := regexp.MustCompile(`data-live="([^"]*)"`).FindStringSubmatch(r.page("/"))[1]
		to, stop := r.listen("/"+html.UnescapeString(address), "")
		defer stop()
		to.read(t)
		r.q.Put("/another/hbaseid", []byte("id"), 0)
		r.pass(3 * time.Second)
		for _, m := range to.read(t) {
			for _, c := range m.data.Cards {
				if c.ID == "master" && !strings.Contains(string(c.HTML), "m1.dc1.example") {
					t.Errorf("the page became one of another cluster: %s", c.HTML)
				}
			}
		}
		if got := r.page("/?cluster=/another"); !strings.Contains(got, "another") {
			t.Error("the other cluster was not found")
		}
	})
}

// A browser that has a page as it was served gets nothing before something changes:
// it reads what it has off the page.
func TestAPageIsNotSentAgain(t *testing.T) {
	staged(t, func(q *sourcetest.Quorum) { q.Cluster(3, 3) }, func(r *rig) {
		r.pass(time.Minute)
		for _, p := range pages {
			to, stop := r.open(p.path, "")
			r.pass(time.Second)
			stop()
			messages := to.read(t)
			if got := sent(messages); len(messages) == 0 || len(got) != 0 {
				t.Errorf("/%s: sent %v in %d messages", p.path, got, len(messages))
			}
		}
	})
}

// What a reader claims to have is only compared.
func TestHaveIsOnlyCompared(t *testing.T) {
	for _, text := range []string{"", "~", ".", "a.b~c", "nav.x~state.y", "\x00.\x00~~~", "a.b.c~.~"} {
		for _, c := range parseHave(text) {
			if c.HTML != "" {
				t.Errorf("%q: %v", text, c)
			}
		}
	}
	cards := []renderedCard{{ID: "a", Hash: "1"}, {ID: "b", Hash: "2"}}
	if got := parseHave(formatHave(cards)); !slices.Equal(got, cards) {
		t.Errorf("%v became %v", cards, got)
	}
}

func TestACrowdTakesTurns(t *testing.T) {
	staged(t, threeServers, func(r *rig) {
		var all []*reader
		for range maxParallelUpdates + 1 {
			r.hides("/", "take turns")
			to, stop := r.listen("/live?page=", "")
			defer stop()
			to.read(t)
			all = append(all, to)
		}
		r.shows("/", "take turns")
		r.pass(3 * time.Second)
		for i, to := range all[:maxParallelUpdates] {
			if got := sent(to.read(t)); got["state"] != 1 {
				t.Errorf("page %d got the cards %v; want the notice once", i, got)
			}
		}
	})
}
