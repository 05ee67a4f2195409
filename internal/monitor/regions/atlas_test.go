package regions

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/hquorum/hquorum/catalog"
	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/testkit/fakehbase"
	"github.com/hquorum/hquorum/internal/testkit/sourcetest"
	"github.com/hquorum/hquorum/locate"
)

var (
	live = payload.ServerName{Host: "rs1", Port: 16020, StartCode: 1}
	dead = payload.ServerName{Host: "rs2", Port: 16020, StartCode: 2}
	noon = time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)
)

// quorum has clusters in which dead died at noon, and a model that shows them.
type quorum struct {
	*sourcetest.Quorum
	model *hbasemodel.Model
}

func newQuorum(parents ...string) quorum {
	q := quorum{sourcetest.NewQuorum(func() time.Time { return noon }), hbasemodel.New(hbasemodel.Options{})}
	for _, parent := range parents {
		q.Write(parent+"/hbaseid", payload.ClusterID{ID: parent}, 0)
		q.Write(parent+"/rs/"+live.String(), payload.RegionServerInfo{}, 7)
		q.Past(hbasemodel.Departure{Path: parent + "/rs/" + dead.String(), Session: 5, Since: noon.Add(-time.Hour), Left: noon, Cause: hbasemodel.CauseExpired, TimeoutMs: 10_000})
	}
	q.Tell(q.model)
	return q
}

// up has a server with hbase:meta, and a master.
func (q quorum) up(meta, master payload.ServerName) {
	q.Write("/hbase/rs/"+meta.String(), payload.RegionServerInfo{}, 7)
	q.Write("/hbase/meta-region-server", payload.MetaRegionServer{Server: meta, State: payload.RegionOpen}, 7)
	q.Write("/hbase/master", payload.Master{Server: master}, 7)
}

func open(t *testing.T, o Options) *Pool {
	a := New(o)
	t.Cleanup(a.Close)
	return a
}

func TestPlaces(t *testing.T) {
	h, q := fakehbase.Start(t), newQuorum("/hbase")
	h.Stock(live, dead)
	q.up(h.Meta, h.Master)
	a := open(t, Options{Model: q.model})
	at, err := a.Locate(t.Context(), "/hbase", fakehbase.Orders, []byte("a"), false)
	if err != nil || at.Server != live || at.Problem != "" || at.Left != nil || at.Source != h.Meta {
		t.Errorf("%+v %v", at, err)
	}
	if at, err = a.Locate(t.Context(), "/hbase", fakehbase.Orders, []byte("a"), false); err != nil || !at.Cached {
		t.Errorf("%+v %v", at, err)
	}
	if at, err = a.Locate(t.Context(), "/hbase", fakehbase.Orders, []byte("a"), true); err != nil || at.Cached {
		t.Errorf("%+v %v", at, err)
	}
	at, err = a.Locate(t.Context(), "/hbase", fakehbase.Orders, []byte("h"), false)
	if err != nil || at.Problem == "" || at.Left == nil || at.Left.Cause != hbasemodel.CauseExpired || !at.Left.At.Equal(noon) || at.Left.Explanation == "" {
		t.Errorf("%+v %+v %v", at, at.Left, err)
	}
	if at, err = a.Locate(t.Context(), "/hbase", fakehbase.Old, nil, false); err != nil || at.Problem == "" ||
		at.Left != nil {
		t.Errorf("%+v %v", at, err)
	}
	all, next, err := a.Regions(t.Context(), "/hbase", fakehbase.Orders, nil, 2)
	if err != nil || len(all) != 2 || string(next) != "p" || string(all[1].Start) != "g\x00" || all[1].Left == nil {
		t.Errorf("%+v %q %v", all, next, err)
	}
	if all, next, err = a.Regions(t.Context(), "/hbase", fakehbase.Orders, next, 2); err != nil || len(all) != 1 ||
		next != nil || string(all[0].Start) != "p" {
		t.Errorf("%+v %q %v", all, next, err)
	}
	if v, err := a.Table(t.Context(), "/hbase", fakehbase.Orders); err != nil || v.Name != "orders" {
		t.Errorf("%+v %v", v, err)
	}
	if page, err := a.Tables(t.Context(), "/hbase", catalog.Some{Limit: 1}); err != nil || page.Total != 2 || len(page.Rows) != 1 {
		t.Errorf("%+v %v", page, err)
	}
}

func TestRoutineWorkIsATransition(t *testing.T) {
	const routine = "being split, merged or moved"
	a1 := strings.Repeat("a1", 16)
	well := &hbasemodel.Census{Expires: time.Now().Add(time.Hour)}
	stuck := &hbasemodel.Census{
		Expires: well.Expires, Unavailable: hbasemodel.RegionGroups{{Table: "orders", Count: 1, Names: []string{a1}}},
	}
	for name, c := range map[string]struct {
		state  string
		server payload.ServerName
		table  payload.TableState
		census *hbasemodel.Census
		want   string
	}{
		"a parent splits":       {"SPLITTING", live, payload.TableEnabled, nil, "being split"},
		"a parent closes":       {"CLOSING", live, payload.TableEnabled, nil, routine},
		"a parent is closed":    {"CLOSED", live, payload.TableEnabled, well, routine},
		"a daughter waits":      {"CLOSED", payload.ServerName{}, payload.TableEnabled, well, routine},
		"it stays closed":       {"CLOSED", live, payload.TableEnabled, stuck, ""},
		"nobody checks":         {"CLOSED", live, payload.TableEnabled, nil, ""},
		"the table is disabled": {"CLOSED", live, payload.TableDisabled, well, ""},
		"its server has died":   {"OPENING", dead, payload.TableEnabled, well, ""},
	} {
		h, q := fakehbase.Start(t), newQuorum("/hbase")
		h.Set([]fakehbase.Region{{Table: fakehbase.Orders, Encoded: a1, Server: c.server, State: c.state}}, nil)
		q.up(h.Meta, h.Master)
		q.Write("/hbase/table/orders", payload.Table{State: c.table}, 0)
		q.model.Writer().SetProbes("/hbase", &hbasemodel.Probes{Census: c.census})
		got, _, err := open(t, Options{Model: q.model}).Regions(t.Context(), "/hbase", fakehbase.Orders, nil, 9)
		if err != nil || len(got) != 1 || got[0].Problem == "" || got[0].Transition != c.want {
			t.Errorf("%s: got %+v, %v; want a problem with the transition %q", name, got, err, c.want)
		}
	}
}

// TestFaults: each thing that may be unreachable is told from the others, and named.
func TestFaults(t *testing.T) {
	h := fakehbase.Start(t)
	h.Stock(live, dead)
	refused, silent := fakehbase.Listener(t, true), fakehbase.Listener(t, false)
	const quick = 200 * time.Millisecond
	locating := func(a *Pool) error {
		_, err := a.Locate(t.Context(), "/hbase", fakehbase.Orders, []byte("a"), false)
		return err
	}
	describing := func(a *Pool) error { _, err := a.Table(t.Context(), "/hbase", fakehbase.Orders); return err }
	for name, row := range map[string]struct {
		prepare func(quorum)
		o       Options
		ask     func(*Pool) error
		kind    Kind
		server  payload.ServerName
	}{
		"quorum away":   {func(q quorum) { q.up(h.Meta, h.Master) }, Options{Away: func() error { return errors.New("127.0.0.1:1: connection refused") }}, locating, QuorumAway, payload.ServerName{}},
		"no meta":       {func(quorum) {}, Options{}, locating, MetaUnknown, payload.ServerName{}},
		"broken meta":   {func(q quorum) { q.Put("/hbase/meta-region-server", []byte{0xff}, 0) }, Options{}, locating, MetaFailed, payload.ServerName{}},
		"meta gone":     {func(q quorum) { q.up(h.Meta, h.Master); q.Delete("/hbase/rs/" + h.Meta.String()) }, Options{}, locating, MetaGone, h.Meta},
		"meta refused":  {func(q quorum) { q.up(refused, h.Master) }, Options{}, locating, MetaRefused, refused},
		"meta silent":   {func(q quorum) { q.up(silent, h.Master) }, Options{Timeout: quick}, locating, MetaSilent, silent},
		"meta fails":    {func(q quorum) { q.up(h.Master, h.Master) }, Options{}, locating, MetaFailed, h.Master},
		"no table":      {func(q quorum) { h.Set(nil, nil); q.up(h.Meta, h.Master) }, Options{}, locating, NoTable, payload.ServerName{}},
		"no such table": {func(q quorum) { h.Set(nil, nil); q.up(h.Meta, h.Master) }, Options{}, describing, NoTable, payload.ServerName{}},
		"no master":     {func(quorum) {}, Options{}, describing, MasterAbsent, payload.ServerName{}},
		"master away":   {func(q quorum) { q.up(h.Meta, refused) }, Options{}, describing, MasterAway, refused},
		"master silent": {func(q quorum) { q.up(h.Meta, silent) }, Options{Timeout: quick}, describing, MasterSilent, silent},
		"master fails":  {func(q quorum) { q.up(h.Meta, h.Meta) }, Options{}, describing, MasterFailed, h.Meta},
		"no row": {func(q quorum) { q.up(h.Meta, h.Master) }, Options{}, func(a *Pool) error {
			_, err := a.Locate(t.Context(), "/hbase", fakehbase.Orders, make([]byte, 1<<16), false)
			return err
		}, BadQuestion, payload.ServerName{}},
		"no cluster": {func(quorum) {}, Options{}, func(a *Pool) error {
			_, err := a.Locate(t.Context(), "/nope", fakehbase.Orders, nil, false)
			return err
		}, NoCluster, payload.ServerName{}},
		"busy": {func(q quorum) { q.up(h.Meta, h.Master) }, Options{AtOnce: 1}, func(a *Pool) error {
			a.slots <- struct{}{}
			defer func() { <-a.slots }()
			return locating(a)
		}, Busy, payload.ServerName{}},
	} {
		t.Run(name, func(t *testing.T) {
			q := newQuorum("/hbase")
			row.prepare(q)
			row.o.Model = q.model
			err := row.ask(open(t, row.o))
			f := Explain(err)
			if f.Kind != row.kind || f.Server != row.server || f.Check == "" && f.Kind != NoCluster && f.Kind != BadQuestion {
				t.Errorf("%+v of %v", f, err)
			}
			if row.server.Host != "" && !strings.Contains(err.Error(), row.server.String()) {
				t.Errorf("%v does not name %s", err, row.server)
			}
		})
	}
	if f := Explain(context.DeadlineExceeded); f.Kind != OutOfTime {
		t.Errorf("%+v", f)
	}
	if f := Explain(errors.New("x")); f.Kind != Other {
		t.Errorf("%+v", f)
	}
	nothing := open(t, Options{Model: hbasemodel.New(hbasemodel.Options{})})
	if f := Explain(locating(nothing)); f.Kind != QuorumAway {
		t.Errorf("%+v", f)
	}
}

// TestClusters: each has its own look-ups, which go with it.
func TestClusters(t *testing.T) {
	q := newQuorum("/hbase", "/other")
	a := open(t, Options{Model: q.model})
	for _, parent := range []string{"/hbase", "/other", "/hbase"} {
		_, err := a.Locate(t.Context(), parent, fakehbase.Orders, nil, false)
		if !errors.Is(err, locate.ErrUnassigned) ||
			!strings.Contains(err.Error(), parent+"/meta-region-server") {
			t.Error(err)
		}
	}
	if len(a.clusters) != 2 {
		t.Errorf("%d clusters", len(a.clusters))
	}
	for _, path := range []string{"/hbaseid", "/rs/" + live.String(), ""} {
		q.Delete("/hbase" + path)
	}
	_, err := a.Locate(t.Context(), "/hbase", fakehbase.Orders, nil, false)
	if !errors.Is(err, hbasemodel.ErrNoCluster) {
		t.Error(err)
	}
	q.Write("/third/hbaseid", payload.ClusterID{ID: "3"}, 7)
	if _, err := a.Locate(t.Context(), "/third", fakehbase.Orders, nil, false); err == nil || len(a.clusters) != 2 {
		t.Errorf("%v, %d clusters", err, len(a.clusters))
	}
	a.Close()
	if _, err := a.Locate(t.Context(), "/third", fakehbase.Orders, nil, false); !errors.Is(err, locate.ErrClosed) {
		t.Error(err)
	}
}

// A server that holds its session and does not answer serves no region.
func TestUnanswered(t *testing.T) {
	h, q := fakehbase.Start(t), newQuorum("/hbase")
	h.Stock(live, dead)
	q.up(h.Meta, h.Master)
	for kind, want := range map[hbasemodel.FailureKind]string{
		hbasemodel.FailureSilent: "it is slow", hbasemodel.FailureSkipped: "",
	} {
		a := open(t, Options{Model: q.model, Call: func(_ context.Context, servers []payload.ServerName) {
			failure := hbasemodel.ProbeFailure{Server: servers[0], Kind: kind, Detail: "is slow"}
			q.model.Writer().SetProbes("/hbase", &hbasemodel.Probes{Failures: []hbasemodel.ProbeFailure{failure}})
		}})
		at, err := a.Locate(t.Context(), "/hbase", fakehbase.Orders, []byte("a"), false)
		if err != nil || at.Unanswered != want || (at.Problem == "") != (want == "") {
			t.Errorf("%s: got %+v, %v, want %q", kind, at, err, want)
		}
	}
}

// The quorum of hbase.client.zookeeper.quorum lists no servers, which does not mean that they are gone.
func TestClientCopy(t *testing.T) {
	h, q := fakehbase.Start(t), newQuorum()
	h.Stock(live, dead)
	q.Write("/hbase/hbaseid", payload.ClusterID{ID: "a"}, 0)
	q.Write("/hbase/meta-region-server", payload.MetaRegionServer{Server: h.Meta, State: payload.RegionOpen}, 0)
	q.Write("/hbase/master", payload.Master{Server: h.Master}, 0)
	at, err := open(t, Options{Model: q.model}).Locate(t.Context(), "/hbase", fakehbase.Orders, []byte("a"), false)
	if err != nil || at.Server != live || at.Liveness != locate.Unknown || at.Problem != "" {
		t.Errorf("got %+v, %v, want a region on %s, whose liveness is unknown", at, err, live)
	}
}

// A locator falls back on the last known place. An Pool reports the trouble instead.
func TestNoStalePlace(t *testing.T) {
	h, q := fakehbase.Start(t), newQuorum("/hbase")
	h.Stock(live, dead)
	q.up(h.Meta, h.Master)
	a := open(t, Options{Model: q.model, TTL: time.Nanosecond})
	if _, err := a.Locate(t.Context(), "/hbase", fakehbase.Orders, []byte("a"), false); err != nil {
		t.Fatal(err)
	}
	q.Delete("/hbase/rs/" + h.Meta.String())
	at, err := a.Locate(t.Context(), "/hbase", fakehbase.Orders, []byte("a"), false)
	if !errors.Is(err, locate.ErrMeta) {
		t.Errorf("Locate() = %+v, %v; want ErrMeta", at, err)
	}
}

func TestLookUpsFailWhileTheQuorumIsAway(t *testing.T) {
	h, q := fakehbase.Start(t), newQuorum("/hbase")
	h.Stock(live, dead)
	q.up(h.Meta, h.Master)
	a := open(t, Options{Model: q.model, Away: func() error { return errors.New("refused") }})
	_, locateErr := a.Locate(t.Context(), "/hbase", fakehbase.Orders, nil, false)
	_, _, regionsErr := a.Regions(t.Context(), "/hbase", fakehbase.Orders, nil, 2)
	if !errors.Is(locateErr, locate.ErrQuorum) || !errors.Is(regionsErr, locate.ErrQuorum) {
		t.Errorf("Locate() = %v, and Regions() = %v; want ErrQuorum from both", locateErr, regionsErr)
	}
}
