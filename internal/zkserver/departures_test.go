package zkserver

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hquorum/hquorum/internal/storage/memstore"
	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/internal/zk/proto"
	"github.com/hquorum/hquorum/internal/zkserver/conn/conntest"
	"github.com/hquorum/hquorum/internal/zkserver/replica"
	"github.com/hquorum/hquorum/internal/zkserver/replica/replicatest"
	"github.com/hquorum/hquorum/internal/zkserver/tree"
	"github.com/hquorum/hquorum/shim/store"
	"github.com/hquorum/hquorum/shim/znode"
)

func underRS(p znode.Path) bool { return strings.HasPrefix(string(p), "/hbase/rs/") }

// diary is a TreeSink that notes what it is told.
type diary struct {
	mu         sync.Mutex
	lines      []string
	departures []Departure // since the last Reset
	readyWith  int         // how many of them came before the first Ready
}

func (d *diary) note(line string, args ...any) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.lines = append(d.lines, fmt.Sprintf(line, args...))
}

func (d *diary) Reset() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.lines, d.departures, d.readyWith = []string{"reset"}, nil, -1
}

func (d *diary) Put(p znode.Path, _ *tree.Node)       { d.note("put %s", p) }
func (d *diary) Delete(p znode.Path, zxid znode.Zxid) { d.note("delete %s", p) }

func (d *diary) Ready(znode.Zxid, time.Time) {
	d.note("ready")
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.readyWith < 0 {
		d.readyWith = len(d.departures)
	}
}

func (d *diary) Departed(x Departure) {
	d.note("departed %s", x.Path)
	d.mu.Lock()
	defer d.mu.Unlock()
	d.departures = append(d.departures, x)
}

// take returns what was told since the last call.
func (d *diary) take() []string {
	synctest.Wait()
	d.mu.Lock()
	defer d.mu.Unlock()
	lines := d.lines
	d.lines = nil
	return lines
}

// last returns the last departure that was told.
func (d *diary) last(t *testing.T) Departure {
	t.Helper()
	synctest.Wait()
	d.mu.Lock()
	defer d.mu.Unlock()
	if len(d.departures) == 0 {
		t.Fatal("no departure was told")
	}
	return d.departures[len(d.departures)-1]
}

func follow(t *testing.T, s *Server, scope TreeScope) *diary {
	t.Helper()
	d := &diary{}
	ctx, cancel := context.WithCancel(context.Background())
	var following sync.WaitGroup
	following.Go(func() { _ = s.FollowTree(ctx, scope, d) })
	t.Cleanup(func() { cancel(); following.Wait() })
	synctest.Wait()
	return d
}

var hbase = TreeScope{Roots: []znode.Path{"/hbase"}}

// known returns what a server knows of departures.
func known(s *Server) (all []Departure) {
	synctest.Wait()
	s.replica.View(func(v *replica.View) { all = departures(v, func(znode.Path) bool { return true }) })
	return all
}

func remove(c *conntest.Client, p znode.Path) {
	c.Must(proto.OpDelete, proto.DeleteRequest{Path: p, Version: -1}.Append, nil)
}

// TestDepartures: why znodes are gone is told before they are, is the same for two
// servers, and outlives them.
func TestDepartures(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		server := memstore.NewServer(memstore.Options{})
		a := open(t, Config{ID: "a", Noted: underRS}, server.Open("/x/", nil))
		b := open(t, Config{ID: "b", Noted: underRS}, server.Open("/x/", nil))
		admin := client(t, a)
		mustCreate(admin, "/hbase", 0)
		mustCreate(admin, "/hbase/rs", 0)
		told := []*diary{follow(t, a, hbase), follow(t, b, hbase)}
		var all []Departure
		gone := func(p znode.Path, want Departure) {
			t.Helper()
			for i, d := range told {
				if lines := d.take(); slices.Index(lines, "departed "+string(p)) < 0 ||
					slices.Index(lines, "departed "+string(p)) > slices.Index(lines, "delete "+string(p)) {
					t.Errorf("%v: server %d told %q", want.Cause, i, lines)
				}
				got := d.last(t)
				want.Path, want.Czxid = p, got.Czxid
				if got != want {
					t.Errorf("%v: server %d told\n%+v, want\n%+v", want.Cause, i, got, want)
				}
			}
			all = append(all, want)
			time.Sleep(time.Second)
		}
		come := func(c *conntest.Client, p znode.Path) (since time.Time) {
			t.Helper()
			mustCreate(c, p, znode.ModeEphemeral)
			since = time.Now()
			time.Sleep(3 * time.Second)
			return since
		}
		const minute = time.Minute

		c := client(t, a)
		since := come(c, "/hbase/rs/closed")
		owner := c.Session.SessionID
		c.Call(proto.OpCloseSession, nil)
		gone("/hbase/rs/closed", Departure{
			Session: owner, Since: since, Left: time.Now(), Cause: CauseClosed, Timeout: minute,
			Heard: time.Now(), Silence: 3 * time.Second, Address: "in-process", Shim: "a",
		})

		c = client(t, b)
		since = come(c, "/hbase/rs/withdrawn")
		remove(c, "/hbase/rs/withdrawn")
		gone("/hbase/rs/withdrawn", Departure{
			Session: c.Session.SessionID, Since: since, Left: time.Now(), Cause: CauseWithdrawn, Timeout: minute,
			Heard: time.Now(), Address: "in-process", Shim: "b",
		})

		since = come(c, "/hbase/rs/deleted")
		remove(admin, "/hbase/rs/deleted")
		gone("/hbase/rs/deleted", Departure{
			Session: c.Session.SessionID, Since: since, Left: time.Now(), Cause: CauseDeleted, Timeout: minute,
			By: admin.Session.SessionID, ByAddress: "in-process", Address: "in-process", Shim: "b",
		})

		since = come(c, "/hbase/rs/expired")
		exists(c, "/")
		heard := time.Now()
		for range 70 {
			time.Sleep(time.Second)
			exists(admin, "/")
		}
		gone("/hbase/rs/expired", Departure{
			Session: c.Session.SessionID, Since: since, Left: heard.Add(minute), Cause: CauseExpired, Timeout: minute,
			Heard: heard, Silence: 4 * time.Second, Connection: ConnectionOpen, Address: "in-process", Shim: "b",
		})

		// What is not noted leaves no trace.
		mustCreate(admin, "/hbase/other", znode.ModeEphemeral)
		remove(admin, "/hbase/other")

		a.Close()
		b.Close()
		time.Sleep(2 * minute)
		later := open(t, Config{Noted: underRS}, server.Open("/x/", nil))
		defer later.Close()
		d := follow(t, later, hbase)
		all = slices.Clone(all)
		for i := range all {
			all[i].Czxid = d.departures[i].Czxid
		}
		if !slices.Equal(d.departures, all) || d.readyWith != len(all) {
			t.Errorf("told %d before ready:\n%+v, want\n%+v", d.readyWith, d.departures, all)
		}
		elsewhere := follow(t, later, TreeScope{Roots: []znode.Path{"/other", "/hbase/r"}})
		if len(elsewhere.departures) > 0 {
			t.Errorf("told elsewhere: %+v", elsewhere.departures)
		}
		chosen := follow(t, later, TreeScope{Choose: func(has func(string) bool) bool { return has("rs") }})
		if len(chosen.departures) != len(all) {
			t.Errorf("told of the chosen: %+v", chosen.departures)
		}
	})
}

// TestShimDied: the znode of a session whose server has died, and whose client did not come back,
// goes and is told once: by another server, or by one that starts later.
func TestShimDied(t *testing.T) {
	suite.In(t, suite.Quick, suite.LongRace)
	for _, test := range []struct {
		name      string
		survivors int
	}{{"nobody is there", 0}, {"another notices", 1}, {"two others notice", 2}} {
		t.Run(test.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				server := memstore.NewServer(memstore.Options{})
				dying := open(t, Config{ID: "dying", Noted: underRS}, server.Open("/x/", nil))
				c := client(t, dying)
				mustCreate(c, "/hbase", 0)
				mustCreate(c, "/hbase/rs", 0)
				made := mustCreate(c, "/hbase/rs/x", znode.ModeEphemeral)
				since := time.Now()
				var told []*diary
				for i := range test.survivors {
					s := open(t, Config{ID: fmt.Sprint("s", i), Noted: underRS}, server.Open("/x/", nil))
					defer s.Close()
					told = append(told, follow(t, s, hbase))
				}
				for range 30 {
					time.Sleep(20 * time.Second)
					exists(c, "/")
				}
				dying.Close()
				died := time.Now()
				time.Sleep(time.Hour)
				for i := range 2 {
					s := open(t, Config{ID: fmt.Sprint("later", i), Noted: underRS}, server.Open("/x/", nil))
					defer s.Close()
					told = append(told, follow(t, s, hbase))
				}
				if test.survivors == 0 { // time stood still
					died = time.Now()
				}
				time.Sleep(2 * time.Minute)
				for i, d := range told {
					got := d.last(t)
					want := Departure{
						Path: "/hbase/rs/x", Session: c.Session.SessionID, Czxid: made.Czxid, Since: since, Left: got.Left,
						Cause: CauseShimDied, Timeout: time.Minute, Address: "in-process", Shim: "dying",
					}
					if got != want || len(d.departures) != 1 {
						t.Errorf("server %d told\n%+v, want\n%+v", i, d.departures, want)
					}
					if off := got.Left.Sub(died); off < 0 || off > 2*time.Minute {
						t.Errorf("server %d: it left %v after its server", i, off)
					}
					if got.Left != told[0].last(t).Left {
						t.Errorf("the servers do not agree: %v and %v", got.Left, told[0].last(t).Left)
					}
				}
			})
		})
	}
}

// TestComesBackAtOnce: of a znode that was deleted and made again within the
// millisecond, and then went with its server, that is told.
func TestComesBackAtOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		server := memstore.NewServer(memstore.Options{})
		dying := open(t, Config{ID: "dying", Noted: underRS}, server.Open("/x/", nil))
		other := open(t, Config{ID: "other", Noted: underRS}, server.Open("/x/", nil))
		defer other.Close()
		c := client(t, dying)
		mustCreate(c, "/hbase", 0)
		mustCreate(c, "/hbase/rs", 0)
		mustCreate(c, "/hbase/rs/x", znode.ModeEphemeral)
		remove(c, "/hbase/rs/x")
		made := mustCreate(c, "/hbase/rs/x", znode.ModeEphemeral)
		if got := known(other); len(got) != 1 || got[0].Cause != CauseWithdrawn {
			t.Fatalf("departed: %+v", got)
		}
		d := follow(t, other, hbase)
		dying.Close()
		time.Sleep(time.Hour)
		if got := known(other); len(got) != 1 || got[0].Cause != CauseShimDied || got[0].Czxid != made.Czxid {
			t.Errorf("departed: %+v", got)
		}
		if got := d.last(t); got.Cause != CauseShimDied || len(d.departures) != 2 {
			t.Errorf("told %+v", d.departures)
		}
	})
}

// TestMovedSessionDeparts: a session that goes on elsewhere leaves no departure behind,
// and where it went on is told when it ends.
func TestMovedSessionDeparts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		server := memstore.NewServer(memstore.Options{})
		a := open(t, Config{ID: "a", Noted: underRS}, server.Open("/x/", nil))
		b := open(t, Config{ID: "b", Noted: underRS}, server.Open("/x/", nil))
		defer b.Close()
		c := client(t, a)
		mustCreate(c, "/hbase", 0)
		mustCreate(c, "/hbase/rs", 0)
		mustCreate(c, "/hbase/rs/x", znode.ModeEphemeral)
		was := c.Session
		a.Close()
		again := dial(t, b)
		if got, ok := again.Handshake(proto.ConnectRequest{Timeout: was.Timeout, SessionID: was.SessionID, Password: was.Password}); !ok || got.SessionID != was.SessionID {
			t.Fatalf("resumed as %+v", got)
		}
		for range 10 {
			time.Sleep(20 * time.Second)
			exists(again, "/")
		}
		if got := known(b); len(got) > 0 {
			t.Errorf("departed: %+v", got)
		}
		b.Close()
		time.Sleep(10 * time.Minute)
		later := open(t, Config{ID: "later", Noted: underRS}, server.Open("/x/", nil))
		defer later.Close()
		time.Sleep(2 * time.Minute)
		if got := known(later); len(got) != 1 || got[0].Cause != CauseShimDied || got[0].Shim != "b" {
			t.Errorf("departed: %+v", got)
		}
	})
}

// TestDepartureInAGap: a departure within a gap of the stream is told before the
// deletion.
func TestDepartureInAGap(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		server := memstore.NewServer(memstore.Options{})
		a := open(t, Config{Noted: underRS}, server.Open("/x/", nil))
		defer a.Close()
		b := open(t, Config{Noted: underRS}, server.Open("/x/", nil))
		defer b.Close()
		c := client(t, a)
		mustCreate(c, "/hbase", 0)
		mustCreate(c, "/hbase/rs", 0)
		mustCreate(c, "/hbase/rs/x", znode.ModeEphemeral)
		d := follow(t, b, hbase)
		d.take()
		server.BreakStreams()
		synctest.Wait()
		remove(c, "/hbase/rs/x")
		server.Compact(server.Revision())
		time.Sleep(5 * time.Second)
		lines := d.take()
		if i, j := slices.Index(lines, "departed /hbase/rs/x"), slices.Index(lines, "delete /hbase/rs/x"); i < 0 || j < i {
			t.Errorf("told %q", lines)
		}
	})
}

// stored counts the arrivals and departures that are stored.
func stored(t *testing.T, server *memstore.Server) (arrivals, departures int) {
	t.Helper()
	replicatest.Stored(t, server.Open("/x/", nil)).View(func(v *replica.View) {
		for range v.Arrivals() {
			arrivals++
		}
		for range v.Departures() {
			departures++
		}
	})
	return arrivals, departures
}

// TestPruning: departures are forgotten with their arrivals when they are old; a
// znode that lives keeps its arrival.
func TestPruning(t *testing.T) {
	suite.In(t, suite.Quick, suite.LongRace)
	synctest.Test(t, func(t *testing.T) {
		server := memstore.NewServer(memstore.Options{})
		s := open(t, Config{Noted: underRS, KeepDepartures: time.Hour}, server.Open("/x/", nil))
		defer s.Close()
		c := client(t, s)
		mustCreate(c, "/hbase", 0)
		mustCreate(c, "/hbase/rs", 0)
		mustCreate(c, "/hbase/rs/lives", znode.ModeEphemeral)
		mustCreate(c, "/hbase/rs/x", znode.ModeEphemeral)
		remove(c, "/hbase/rs/x")
		expect := func(arrivals, departures int) {
			t.Helper()
			if a, d := stored(t, server); a != arrivals || d != departures {
				t.Errorf("%d arrivals and %d departures are stored, want %d and %d", a, d, arrivals, departures)
			}
			if got := len(known(s)); got != departures {
				t.Errorf("%d departures are known, want %d", got, departures)
			}
		}
		pass := func(d time.Duration) {
			for ; d > 0; d -= 30 * time.Second {
				time.Sleep(30 * time.Second)
				exists(c, "/")
			}
		}
		pass(58 * time.Minute)
		expect(1, 1)
		pass(4 * time.Minute)
		expect(1, 0)
		pass(2 * time.Hour)
		if suite.Runs(suite.Seeds) { // a simulated day takes long
			pass(22 * time.Hour)
		}
		expect(1, 0)
		remove(c, "/hbase/rs/lives")
		expect(0, 1)
	})
}

// TestTooManyDepartures: the latest are kept, and those of another cluster.
func TestTooManyDepartures(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		server := memstore.NewServer(memstore.Options{})
		s := open(t, Config{Noted: func(p znode.Path) bool { return underRS(p) || p == "/quiet/master" }},
			server.Open("/x/", nil))
		defer s.Close()
		c := client(t, s)
		mustCreate(c, "/hbase", 0)
		mustCreate(c, "/hbase/rs", 0)
		mustCreate(c, "/quiet", 0)
		mustCreate(c, "/quiet/master", znode.ModeEphemeral)
		remove(c, "/quiet/master")
		time.Sleep(time.Second)
		const atOnce = 100
		name := func(i int) znode.Path { return znode.Path(fmt.Sprintf("/hbase/rs/%05d", i)) }
		for i := 0; i < maxDepartures+atOnce; i += atOnce {
			var r proto.MultiRequest
			for j := i; j < i+atOnce; j++ {
				r.Ops = append(r.Ops,
					proto.MultiOp{Type: proto.OpCreate, Request: proto.CreateRequest{Path: name(j), ACL: znode.OpenACL, Mode: znode.ModeEphemeral}},
					proto.MultiOp{Type: proto.OpDelete, Request: proto.DeleteRequest{Path: name(j), Version: -1}})
			}
			if f := c.Call(proto.OpMulti, r.Append); f.Err != proto.OK {
				t.Fatal(f.Err)
			}
			time.Sleep(time.Millisecond)
		}
		for range 3 {
			time.Sleep(pruneInterval / 2)
			exists(c, "/")
		}
		if got := known(s); len(got) != maxDepartures+1 || got[0].Path != "/quiet/master" ||
			got[1].Path != name(atOnce) {
			t.Errorf("%d are kept, the first are %+v", len(got), got[:2])
		}
		if a, d := stored(t, server); a > 0 || d != maxDepartures+1 {
			t.Errorf("%d arrivals and %d departures are stored", a, d)
		}
	})
}

// TestManyGoAtOnce: what a server's death takes away is told, whatever the store refuses
// meanwhile.
func TestManyGoAtOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		server := memstore.NewServer(memstore.Options{Limits: store.Limits{Ops: 128, Compares: 128, Bytes: 64 << 10}})
		dying := open(t, Config{ID: "dying", Noted: underRS}, server.Open("/x/", nil))
		admin := client(t, dying)
		mustCreate(admin, "/hbase", 0)
		mustCreate(admin, "/hbase/rs", 0)
		const many = 60
		for i := range many {
			mustCreate(client(t, dying), znode.Path(fmt.Sprintf("/hbase/rs/%d", i)), znode.ModeEphemeral)
		}
		var tries atomic.Int64
		a := open(t, Config{ID: "a", Noted: underRS}, server.Open("/x/", func(c memstore.Call) memstore.Fault {
			if c.Method != memstore.Commit || len(c.Txn.Compares) == 0 {
				return memstore.Fault{}
			}
			if n := tries.Add(1); n <= 4 {
				outcomes := []memstore.Outcome{memstore.Unavailable, memstore.LostRequest, memstore.LostAnswer}
				return memstore.Fault{Outcome: outcomes[n%3]}
			}
			return memstore.Fault{}
		}))
		defer a.Close()
		b := open(t, Config{ID: "b", Noted: underRS}, server.Open("/x/", nil))
		defer b.Close()
		dying.Close()
		time.Sleep(5 * time.Minute)
		for _, s := range []*Server{a, b} {
			if got := known(s); len(got) != many {
				t.Errorf("%d departures, want %d", len(got), many)
			}
		}
	})
}

// TestNothingIsNoted unless it is asked for.
func TestNothingIsNoted(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		server := memstore.NewServer(memstore.Options{})
		s := open(t, Config{}, server.Open("/x/", nil))
		defer s.Close()
		c := client(t, s)
		mustCreate(c, "/e", znode.ModeEphemeral)
		remove(c, "/e")
		if a, d := stored(t, server); a+d > 0 {
			t.Errorf("%d arrivals and %d departures are noted", a, d)
		}
	})
	if _, err := (Config{KeepDepartures: -1}).withDefaults(); err == nil {
		t.Error("departures are kept for less than nothing")
	}
}
