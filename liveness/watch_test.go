package liveness

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/go-zookeeper/zk"
	"github.com/rs/zerolog"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/hbasemodel/zksource"
	"github.com/hquorum/hquorum/internal/storage/memstore"
	"github.com/hquorum/hquorum/internal/zkclient"
	"github.com/hquorum/hquorum/quorum"
	"github.com/hquorum/hquorum/shim"
	"github.com/hquorum/hquorum/shim/znode"
)

// fleet registers n servers, each in a session of its own, s000 to s199.
func fleet(t *testing.T, srv *shim.Server, n int) (sessions []*quorum.Session, lines []*line) {
	t.Helper()
	for i := range n {
		c, l := join(t, srv)
		path := "/hbase/rs/" + server(fmt.Sprintf("s%03d", i), 100).String()
		if i == 0 {
			if err := zkclient.MakeDirectories(t.Context(), c, "/hbase/rs", zk.WorldACL(zk.PermAll)); err != nil {
				t.Fatal(err)
			}
		}
		if _, err := c.Create(t.Context(), path, nil, zk.FlagEphemeral, zk.WorldACL(zk.PermAll)); err != nil {
			t.Fatal(err)
		}
		sessions, lines = append(sessions, c), append(lines, l)
	}
	return sessions, lines
}

func closeAll(sessions []*quorum.Session) {
	for _, s := range sessions {
		s.Close()
	}
}

func texts(events []Event) []string {
	var all []string
	for _, e := range events {
		all = append(all, strings.TrimPrefix(fmt.Sprintf("%T %s", e, e), "liveness."))
	}
	return all
}

func expect(t *testing.T, events []Event, want ...string) {
	t.Helper()
	got := texts(events)
	for i := range max(len(got), len(want)) {
		if i >= len(got) || i >= len(want) || !strings.HasPrefix(got[i], want[i]) {
			t.Fatalf("told %q\nwant %q", got, want)
		}
	}
}

func TestComeAndGo(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		srv := serve(t, "here", memstore.New())
		defer srv.Close()
		c, _ := join(t, srv)
		defer c.Close()
		a := register(t, c, server("a", 100))
		w := watchServer(t, srv)
		defer w.Close()
		expect(t, told(t, w, time.Second), "Online a,16020,100 is online")

		// What comes and goes while the model looks elsewhere is not told: one
		// thing after the other.
		session, _ := join(t, srv)
		b := register(t, session, server("b", 100))
		expect(t, told(t, w, time.Second), "Online b,16020,100 came online")
		drain := Draining{Client: c}
		if err := drain.Add(t.Context(), b.Server()); err != nil {
			t.Fatal(err)
		}
		expect(t, told(t, w, time.Second), "DrainStarted b,16020,100 is draining")
		if err := drain.Remove(t.Context(), b.Server()); err != nil {
			t.Fatal(err)
		}
		expect(t, told(t, w, time.Second), "DrainStopped b,16020,100 is not")
		closing(t, b)
		expect(t, told(t, w, time.Second), "Offline b,16020,100 went offline: exited")

		register(t, session, server("b", 200))
		came := told(t, w, time.Second)
		expect(t, came, "Restarted b,16020,200 came online, restarted from b,16020,100")
		session.Close()
		went := told(t, w, time.Second)
		expect(t, went, "Offline b,16020,200 went offline: exited: it closed its session; see its log for the reason")
		restarted, gone := came[0].(Restarted), went[0].(Offline)
		if restarted.Old != b.Server() || restarted.New != server("b", 200) || gone.Cause != hbasemodel.CauseClosed ||
			gone.Departure.Session != hbasemodel.SessionID(session.ID()) || gone.Departure.TimeoutMs != timeout.Milliseconds() {
			t.Errorf("%+v\n%+v", restarted, gone)
		}
		closing(t, a)
	})
}

// TestOneExpires: it is told by itself, after it was held.
func TestOneExpires(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		srv := serve(t, "here", memstore.New())
		defer srv.Close()
		sessions, lines := fleet(t, srv, 10)
		defer closeAll(sessions)
		w := watchServer(t, srv)
		defer w.Close()
		told(t, w, time.Second)
		lines[3].cut()
		events := told(t, w, 5*timeout)
		expect(t, events, "Offline s003,16020,100 went offline: silent for")
		if events[0].(Offline).Cause != hbasemodel.CauseExpired {
			t.Error(events[0])
		}
	})
}

// TestStall: 200 that expire together are one event.
func TestStall(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		srv := serve(t, "here", memstore.New())
		defer srv.Close()
		sessions, lines := fleet(t, srv, 210)
		defer closeAll(sessions)
		w := watchServer(t, srv)
		defer w.Close()
		if events := told(t, w, time.Second); len(events) != 210 {
			t.Fatal(len(events))
		}
		for _, l := range lines[:200] {
			l.cut()
		}
		events := told(t, w, 5*timeout)
		expect(t, events, "BackendStall 200 of 210 region servers lost their sessions within ")
		stall := events[0].(BackendStall)
		if len(stall.Servers) != 200 || len(stall.Earlier) != 0 || stall.Of != 210 || stall.Servers[0].Cause != hbasemodel.CauseExpired {
			t.Errorf("%+v", stall)
		}
	})
}

// TestGraceful: 200 that leave one after another, or all at once, are 200 events.
func TestGraceful(t *testing.T) {
	for _, between := range []time.Duration{0, 20 * time.Millisecond} {
		synctest.Test(t, func(t *testing.T) {
			srv := serve(t, "here", memstore.New())
			defer srv.Close()
			sessions, _ := fleet(t, srv, 200)
			w := watchServer(t, srv)
			defer w.Close()
			told(t, w, time.Second)
			for _, s := range sessions {
				s.Close()
				time.Sleep(between)
			}
			events := told(t, w, time.Second)
			for _, e := range events {
				if o, ok := e.(Offline); !ok || o.Cause != hbasemodel.CauseClosed {
					t.Fatal(e)
				}
			}
			if len(events) != 200 {
				t.Error(len(events))
			}
		})
	}
}

// TestShimDies with the sessions of three of four servers: one event, that says so.
func TestShimDies(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		disk := memstore.NewServer(memstore.Options{})
		stays, dies := serve(t, "stays", disk.Open("/x/", nil)), serve(t, "dies", disk.Open("/x/", nil))
		defer stays.Close()
		one, _ := join(t, stays)
		defer one.Close()
		register(t, one, server("z", 100))
		sessions, lines := fleet(t, dies, 3)
		w := watchServer(t, stays)
		defer w.Close()
		told(t, w, time.Second)
		for _, l := range lines {
			l.cut()
		}
		if err := dies.Close(); err != nil {
			t.Fatal(err)
		}
		events := told(t, w, 5*timeout)
		expect(t, events, "BackendStall 3 of 4 region servers")
		if text := events[0].String(); !strings.Contains(text, "3 of the sessions were kept by hquorum servers that died") {
			t.Error(text)
		}
		closeAll(sessions)
	})
}

// TestBackendStalls for longer than the timeout, and five of six servers do not come
// back: one late event. The sixth stopped in time.
func TestBackendStalls(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		disk := memstore.NewServer(memstore.Options{})
		srv := serve(t, "here", disk.Open("/x/", nil))
		defer srv.Close()
		c, _ := join(t, srv)
		defer c.Close()
		r := register(t, c, server("z", 100))
		sessions, lines := fleet(t, srv, 5)
		w := watchServer(t, srv)
		defer w.Close()
		told(t, w, time.Second)
		disk.SetDown(true)
		time.Sleep(time.Minute)
		if s := r.State(); s.Reason != InDoubt {
			t.Errorf("%+v", s)
		}
		disk.SetDown(false)
		for _, l := range lines {
			l.cut()
		}
		expect(t, told(t, w, 5*timeout), "ViewLost", "ViewRestored",
			"BackendStall 5 of 6 region servers lost their sessions within 0s of each other: s000,16020,100; "+
				"s001,16020,100; s002,16020,100 and 2 more. Suspect a stall of the quorum's backend or of the network")
		closing(t, r)
		expect(t, told(t, w, 5*timeout), "Offline z,16020,100")
		closeAll(sessions)
	})
}

// silentFleet returns the events that a zksource gives when all five servers of a cluster fall silent.
func silentFleet(t *testing.T, srv *shim.Server) []Event {
	defer srv.Close()
	sessions, lines := fleet(t, srv, 5)
	defer closeAll(sessions)
	source, err := zksource.New(zksource.Options{
		Servers: []string{"127.0.0.1:2181"}, Roots: []string{"/hbase"}, Dial: (&line{server: srv}).dialTo,
	})
	if err != nil {
		t.Fatal(err)
	}
	w := WatchSource(source, WatchOptions{})
	defer w.Close()
	if events := told(t, w, 10*time.Second); len(events) != 5 {
		t.Fatal(texts(events))
	}
	for _, l := range lines {
		l.cut()
	}
	return told(t, w, 5*timeout)
}

// TestZooKeeper does not tell causes: departures are told one by one.
func TestZooKeeper(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		srv, err := shim.New(t.Context(), shim.Config{Noted: func(znode.Path) bool { return false }}, memstore.New())
		if err != nil {
			t.Fatal(err)
		}
		events := silentFleet(t, srv)
		for _, e := range events {
			o, ok := e.(Offline)
			if !ok || o.Cause != hbasemodel.CauseUnknown || !strings.HasPrefix(o.Explanation, "cause unknown") {
				t.Error(e)
			}
		}
		if len(events) != 5 {
			t.Error(texts(events))
		}
	})
}

func TestCausesOverTheClientPort(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		expect(t, silentFleet(t, serve(t, "here", memstore.New())),
			"BackendStall 5 of 5 region servers lost their sessions")
	})
}

// TestOutagesAreToldOnce: not with each attempt to reach the quorum.
func TestOutagesAreToldOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		srv := serve(t, "here", memstore.New())
		defer srv.Close()
		l := &line{server: srv}
		source, err := zksource.New(zksource.Options{Servers: []string{"127.0.0.1:2181"}, Roots: []string{"/hbase"}, Dial: l.dialTo})
		if err != nil {
			t.Fatal(err)
		}
		var log strings.Builder
		w := WatchSource(source, WatchOptions{Log: zerolog.New(&log)})
		time.Sleep(time.Minute)
		for range 2 {
			l.cut()
			time.Sleep(5 * time.Second) // the session lives on: nothing else happens
			l.mend()
			time.Sleep(time.Minute)
		}
		w.Close()
		if n := strings.Count(log.String(), "the quorum is away"); n != 2 {
			t.Errorf("two outages are told %d times:\n%s", n, &log)
		}
	})
}

// TestMissed: a reader that is too slow is told the differences.
func TestMissed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := hbasemodel.New(hbasemodel.Options{Parents: []string{"/hbase"}, Events: 4})
		put := func(paths ...string) {
			for _, p := range paths {
				m.Put(hbasemodel.Znode{Path: p, Stat: hbasemodel.Stat{Ctime: time.Now(), Mtime: time.Now(), EphemeralOwner: 7, Czxid: 9}})
			}
		}
		put("/hbase", "/hbase/rs", "/hbase/rs/a,1,10", "/hbase/rs/b,1,10", "/hbase/rs/junk", "/hbase/draining/a,1,10")
		m.Ready(9, time.Now())
		w := Watch(m, WatchOptions{})
		expect(t, told(t, w, time.Second), "Online a,1,10 is", "Online b,1,10 is", "DrainStarted a,1,10")
		m.Delete("/hbase/draining/a,1,10", 10)
		m.Delete("/hbase/rs/a,1,10", 10)
		m.Delete("/hbase/rs/b,1,10", 10)
		put("/hbase/rs/c,1,10", "/hbase/rs/d,1,10", "/hbase/rs/a,1,20", "/hbase/draining/d,1,10")
		events := told(t, w, time.Minute)
		expect(t, events, "Offline a,1,10", "Offline b,1,10", "Restarted a,1,20", "Online c,1,10", "Online d,1,10", "DrainStarted d,1,10", "DrainStopped a,1,10")
		for _, e := range events[2:5] {
			late := false
			switch e := e.(type) {
			case Restarted:
				late = e.Late
			case Online:
				late = e.Late
			}
			if !late {
				t.Errorf("%+v", e)
			}
		}
		if left := len(told(t, w, time.Minute)); left != 0 {
			t.Errorf("%d events are told twice", left)
		}
	})
}

// TestClusterLost: all that it held is gone.
func TestClusterLost(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := hbasemodel.New(hbasemodel.Options{})
		w := Watch(m, WatchOptions{Hold: -1})
		for _, p := range []string{"/hbase", "/hbase/hbaseid", "/hbase/rs", "/hbase/rs/a,1,10"} {
			m.Put(hbasemodel.Znode{Path: p})
		}
		m.Ready(9, time.Now())
		expect(t, told(t, w, time.Second), "Online a,1,10")
		m.Reset()
		m.Ready(10, time.Now())
		expect(t, told(t, w, time.Second), "Offline a,1,10")
	})
}

func TestNextEnds(t *testing.T) {
	w := Watch(hbasemodel.New(hbasemodel.Options{}), WatchOptions{})
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if e, err := w.Next(ctx); err != context.Canceled {
		t.Error(e, err)
	}
}

func TestDraining(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		srv := serve(t, "here", memstore.New())
		defer srv.Close()
		c, _ := join(t, srv)
		defer c.Close()
		d := Draining{Client: c}
		if list, err := d.List(t.Context()); len(list) != 0 || err != nil {
			t.Error(list, err)
		}
		a, b := server("a", 100), server("b", 100)
		if err := d.Add(t.Context(), a); !strings.Contains(fmt.Sprint(err), "no such region server") {
			t.Error(err)
		}
		register(t, c, a)
		register(t, c, b)
		for range 2 {
			for _, s := range []string{"b", "a"} {
				if err := d.Add(t.Context(), server(s, 100)); err != nil {
					t.Fatal(err)
				}
			}
		}
		if list, err := d.List(t.Context()); !slices.Equal(list, []payload.ServerName{a, b}) || err != nil {
			t.Error(list, err)
		}
		data, stat, err := c.Get(t.Context(), "/hbase/draining/a,16020,100")
		if err != nil || data == nil || len(data) != 0 || stat.EphemeralOwner != 0 {
			t.Error(data, stat, err)
		}
		for range 2 {
			if err := d.Remove(t.Context(), a); err != nil {
				t.Fatal(err)
			}
		}
		if list, err := d.List(t.Context()); !slices.Equal(list, []payload.ServerName{b}) || err != nil {
			t.Error(list, err)
		}
	})
}
