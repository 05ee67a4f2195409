package dashboard

import (
	"strings"
	"testing"
	"time"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/testkit/sourcetest"
)

func TestOverviewShowsTheLoss(t *testing.T) {
	staged(t, func(q *sourcetest.Quorum) { q.Cluster(3, 1) }, func(r *rig) {
		r.shows("/", `"answer unknown"`, "3 region servers up")
		r.hides("/", "epoch", "0x10001")
		r.shows("/timeline", "epoch", "0x10001")
		for _, n := range []int{1, 2} {
			crash := hbasemodel.Departure{Cause: hbasemodel.CauseExpired, Crashed: true, Heard: time.Now()}
			r.q.Leave("/hbase/rs/"+sourcetest.Server(n).String(), crash)
		}
		r.pass(time.Second)
		r.shows("/", "1 of 3 region servers up", "rs0001.dc1.example:16020, crashed", "still down")
		r.hides("/", `"answer good"`, `"answer unknown"`, "No problems found")
		for _, page := range []string{"/", "/servers", "/timeline", "/incident"} {
			r.shows(page, "crashed")
			r.hides(page, "session expired", ">expired<", "crashed: its")
		}
		back := sourcetest.Server(1)
		back.StartCode++
		r.q.Join("rs", back, 0x777)
		r.pass(time.Second)
		r.shows("/", "What to do:")
		if got := strings.Count(r.page("/"), `class="tile dead"`); got != 1 {
			t.Errorf("got %d dead tiles after one of two servers came back, want 1", got)
		}
	})
}

func TestProse(t *testing.T) {
	got := prose("Run `a <b>` at 2026-03-01T03:12:00Z.")
	const want = `Run <code>a &lt;b&gt;</code> at 2026-03-01T03:12:00Z.`
	if got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestZoomTakesAnyAddress(t *testing.T) {
	staged(t, func(q *sourcetest.Quorum) { q.Cluster(1, 1) }, func(r *rig) {
		for query, want := range map[string]string{
			"from=946684700&to=946684760":           `data-from="946684700" data-to="946684760"`,
			"from=946684759&to=946684760":           `data-from="946684750" data-to="946684760"`,
			"from=1&to=9223372036854775807":         `data-from="946080060" data-to="946684860"`,
			"from=9&to=3&span=%3C":                  `data-to="946684860"`,
			"from=99999999999998&to=99999999999999": `data-to="946684860"`,
		} {
			r.shows("/timeline?"+query, want)
			sound(t, query, r.page("/timeline?"+query))
		}
	})
}

func TestMastersAreNamedWithTheirTroubles(t *testing.T) {
	const paused = ` <span class="state bad"><span class="sign critical" aria-hidden="true"></span>paused`
	active, backup := "Active master <b>m1.dc1.example:16000</b>", "Backup master <b>m2.dc1.example:16000</b>"
	staged(t, func(q *sourcetest.Quorum) { q.Cluster(1, 0) }, func(r *rig) {
		r.shows("/", active, backup)
		r.hides("/", paused)
		r.q.Meet(hbasemodel.Session{ID: sourcetest.MasterSession, Paused: true})
		r.pass(3 * time.Second)
		r.shows("/", active+paused, `<p class="big">m1.dc1.example:16000`+paused)
		r.hides("/", backup+paused)
		r.q.Meet(hbasemodel.Session{ID: sourcetest.MasterSession + 1, Paused: true})
		r.pass(3 * time.Second)
		r.shows("/", backup+paused, "m2.dc1.example:16000"+paused)
	})
}
