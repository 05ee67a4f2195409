package dashboard

import (
	"strings"
	"testing"
	"time"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/hbase/znodes"
	"github.com/hquorum/hquorum/internal/testkit/sourcetest"
)

// withLoad gives rs0000 a hot and a cold region of table00000, and rs0001 an idle region of table00001.
func withLoad(p *hbasemodel.Probes) {
	busy, idle := sourcetest.Server(0).String(), sourcetest.Server(1).String()
	p.Reports = &hbasemodel.Reports{
		At: time.Now(), Expires: p.Census.Expires,
		Servers: map[string]hbasemodel.Load{
			busy: {Regions: 2, Bytes: 3 << 30, Requests: new(5002.0)}, idle: {Regions: 1, Requests: new(1.0)},
		},
		Tables: map[string]hbasemodel.Load{
			"table00000": {Regions: 2, Bytes: 3 << 30, Requests: new(5002.0)}, "table00001": {Regions: 1},
		},
		Regions: map[string][]*hbasemodel.RegionLoad{
			busy: {
				{Table: "table00000", Encoded: "hot", Server: busy, Rates: &hbasemodel.Rates{Writes: 5000}},
				{Table: "table00000", Encoded: "cold", Server: busy, Rates: &hbasemodel.Rates{Reads: 2}},
			},
			idle: {{Table: "table00001", Encoded: "idle", Server: idle}},
		},
	}
}

func twoTables(q *sourcetest.Quorum) { q.Cluster(3, 2) }

// inOrder fails unless a page has all texts, in that order.
func (r *rig) inOrder(address string, texts ...string) {
	r.t.Helper()
	rest := r.unwrapped(address)
	for _, text := range texts {
		var found bool
		if _, rest, found = strings.Cut(rest, text); !found {
			r.t.Errorf("%s: got no %q at its place, want %q in that order", address, text, texts)
			return
		}
	}
}

func TestServerPageFollowsAnAddressThroughRestarts(t *testing.T) {
	const page = "/server?name=rs0000.dc1.example:16020"
	staged(t, twoTables, func(r *rig) {
		r.shows(page, "HBase checks are turned off")
		r.probe(withLoad)
		for _, address := range []string{page, "/server?name=" + sourcetest.Server(0).String()} {
			r.inOrder(address, "<h1>rs0000.dc1.example:16020", ">up<", "http://rs0000.dc1.example:16030/", "5,002",
				"3.0 GiB", "0x20000", `href="table?name=table00000"`, ">hot<", "5,000", ">cold<")
			sound(t, address, r.page(address))
		}
		r.hides(page, ">idle<", "Earlier processes")

		crash := hbasemodel.Departure{Cause: hbasemodel.CauseExpired, Crashed: true, Heard: time.Now()}
		r.q.Leave("/hbase/rs/"+sourcetest.Server(0).String(), crash)
		r.pass(2 * time.Second)
		r.inOrder(page, "Region server", "crashed", "What to do:", "Earlier processes")
		r.hides(page, ">up<", ">hot<")
		r.hides("/server?name=rs0001.dc1.example:16020", "What to do:", "Earlier processes")

		back := sourcetest.Server(0)
		back.StartCode++
		r.q.Join("rs", back, 0x777)
		r.pass(2 * time.Second)
		r.inOrder(page, ">up<", "0x777", "Earlier processes", "crashed", sourcetest.Server(0).String())
		r.hides(page, ">hot<")
		r.shows("/server?name=nowhere:1", "There is no such server")
	})
}

func TestBusyServerLooksBusier(t *testing.T) {
	staged(t, twoTables, func(r *rig) {
		r.probe(withLoad)
		r.inOrder("/", `"tile meta load5"`, `"tile" data-n="1"`, "<b>5,003</b> req/s")
		r.probe(func(p *hbasemodel.Probes) {
			withLoad(p)
			p.Reports.Servers[sourcetest.Server(0).String()] = hbasemodel.Load{Requests: new(3.0)}
		})
		r.hides("/", " load") // the busiest server of an idle cluster
	})
}

func TestPausedServerIsCountedOnceAndItsTablesComeFirst(t *testing.T) {
	staged(t, twoTables, func(r *rig) {
		r.probe(withLoad)
		r.inOrder("/tables", ">table00000<", "5,002", "3.0 GiB", ">table00001<")
		r.hides("/tables", "hurt")
		r.q.Meet(hbasemodel.Session{ID: sourcetest.ServerSession + 1, Paused: true})
		r.pass(5 * time.Second)
		for _, page := range []string{"/", "/servers"} {
			r.shows(page, "2 of 3 up · paused: 1")
			r.hides(page, "3 up<", "region servers up")
		}
		r.inOrder("/servers", "Live servers", ">rs0001.dc1.example:16020<", "paused", ">rs0000.dc1.example:16020<")
		r.inOrder("/tables", ">table00001<", "1 region was on a hurt server", ">table00000<")
		if got := strings.Count(r.page("/tables"), "hurt server"); got != 1 {
			t.Errorf("got %d hurt tables, want 1", got)
		}
	})
}

func TestTablePageShowsItsSpread(t *testing.T) {
	staged(t, twoTables, func(r *rig) {
		const page = "/table?name=table00000"
		r.hides(page, "open regions")
		r.probe(withLoad)
		r.inOrder(page, "<h1>table00000", "open regions", "<code>hot</code>", ">rs0000.dc1.example:16020<",
			`value="2" max="2"`, "5,002")
		r.hides(page, "rs0001")
	})
}

func TestReplicationIsGreenOnlyWithEvidence(t *testing.T) {
	staged(t, func(q *sourcetest.Quorum) {
		q.Cluster(3, 1)
		q.Put("/hbase/replication/peers/dr", []byte("zk9:2181:/hbase"), 0)
		q.Write("/hbase/replication/peers/dr/peer-state", znodes.ReplicationState{State: payload.PeerEnabled}, 0)
	}, func(r *rig) {
		for _, c := range []struct {
			lag          hbasemodel.PeerLag
			class, words string
		}{
			{hbasemodel.PeerLag{}, "unknown", "lag not known"},
			{hbasemodel.PeerLag{LagMs: new(int64(0))}, "good", "up to date"},
			{hbasemodel.PeerLag{LagMs: new(int64(120_000))}, "info", "2 min behind"},
			{hbasemodel.PeerLag{LagMs: new(int64(540_000)), Stalled: true}, "warning", "9 min behind"},
		} {
			r.probe(func(p *hbasemodel.Probes) {
				peers := map[string]hbasemodel.PeerLag{"dr": c.lag}
				p.Reports = &hbasemodel.Reports{Expires: p.Census.Expires, Peers: peers}
			})
			r.inOrder("/replication", `"cause `+c.class+`"`, c.words)
			r.inOrder("/", `id="replication-brief"`, `"brief `+c.class+`"`, c.words, `id="quorum-brief"`)
		}
	})
}

func TestLastHourKeepsAShortOutageForAnHour(t *testing.T) {
	staged(t, threeServers, func(r *rig) {
		r.shows("/", "no trouble seen in 1 min")
		r.q.Leave("/hbase/master", hbasemodel.Departure{Cause: hbasemodel.CauseExpired})
		r.pass(5 * time.Second)
		r.q.Join("master", sourcetest.Master(1), sourcetest.MasterSession)
		r.pass(58 * time.Minute)
		r.inOrder("/", `href="timeline?span=hour"`, `<i class="critical">`, "last trouble at")
		r.pass(3 * time.Minute)
		r.hides("/", `<i class="critical">`)
	})
}

func TestProseLinksOnlyTheClustersServers(t *testing.T) {
	staged(t, threeServers, func(r *rig) {
		v := newBoard(r.l, Options{}).view(t.Context(), pages[0], nil)
		got := v.Prose("<m1.dc1.example,16000,5> asks zk1:2181 at 03:12: run `nc m1.dc1.example:16000`.")
		const want = `&lt;<a class="server" href="server?name=m1.dc1.example%3A16000">m1.dc1.example:16000</a>&gt; ` +
			"asks zk1:2181 at 03:12: run <code>nc m1.dc1.example:16000</code>."
		if got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	})
}

func TestPagesBeforeHBaseClaimNothing(t *testing.T) {
	staged(t, func(q *sourcetest.Quorum) { q.Put("/hbase/backup-masters", []byte{}, 0) }, func(r *rig) {
		for _, page := range []string{"/", "/doctor"} {
			r.shows(page, "HBase has not started")
			r.hides(page, "guessed", "HBase unknown", "checks passed")
		}
	})
}
