package shimsource

import (
	"context"
	"errors"
	"reflect"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/hbase/znodepaths"
	"github.com/hquorum/hquorum/internal/storage/memstore"
	"github.com/hquorum/hquorum/internal/testkit/sourcetest"
	"github.com/hquorum/hquorum/internal/zkserver"
	"github.com/hquorum/hquorum/shim/znode"
)

func startNoting(t *testing.T, st *memstore.Store) *zkserver.Server {
	t.Helper()
	server, err := zkserver.New(t.Context(), zkserver.Config{
		ID: "here", Version: "1.2", MaxClientCnxns: 7, MaxBuffer: 1 << 20,
		Noted:           func(p znode.Path) bool { return znodepaths.IsServerZnode(string(p), nil) },
		CountsAsMissing: func(p znode.Path) bool { return znodepaths.IsClientLookup(string(p), nil) },
	}, st)
	if err != nil {
		t.Fatal(err)
	}
	return server
}

// TestDepartures are told with their znodes, and again to who comes later.
func TestDepartures(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		server := startNoting(t, memstore.New())
		defer server.Close()
		c, owner := client(t, server), client(t, server)
		defer c.Close()
		sourcetest.Create(t, c, "/hbase", "/hbase/rs", "/hbase/draining")
		for _, p := range []string{"/hbase/master", "/hbase/rs/a,1,2", "/hbase/draining/a,1,2"} {
			if _, err := owner.Create(p, nil, zk.FlagEphemeral, zk.WorldACL(zk.PermAll)); err != nil {
				t.Fatal(err)
			}
		}
		ctx, cancel := context.WithCancel(t.Context())
		m := &sourcetest.Mirror{}
		ended := follow(ctx, t, server, m)
		synctest.Wait()
		m.Log()
		if err := c.Delete("/hbase/rs/a,1,2", -1); err != nil {
			t.Fatal(err)
		}
		expect(t, m, "departed /hbase/rs/a,1,2 deleted", "delete /hbase/rs/a,1,2", "put /hbase/rs", "ready")
		time.Sleep(time.Second)
		id := owner.SessionID()
		owner.Close()
		synctest.Wait()
		log := m.Log()
		if left, gone := slices.Index(log, "departed /hbase/master closed"), slices.Index(log, "delete /hbase/master"); left < 0 || gone < left {
			t.Errorf("told %q", log)
		}
		sourcetest.Same(t, m, c, "/hbase")
		all := m.Departures()
		if len(all) != 2 {
			t.Fatalf("%+v", all)
		}
		deleted := all[0]
		if deleted.Session != hbasemodel.SessionID(id) || deleted.By != hbasemodel.SessionID(c.SessionID()) || deleted.ByAddress == "" ||
			deleted.TimeoutMs == 0 || deleted.Czxid == 0 || deleted.Shim != "here" || deleted.Since.IsZero() || deleted.Left.Before(deleted.Since) {
			t.Errorf("%+v", deleted)
		}
		later := &sourcetest.Mirror{}
		again := follow(ctx, t, server, later)
		synctest.Wait()
		if got := later.Departures(); !reflect.DeepEqual(got, all) {
			t.Errorf("told later: %+v\nwant %+v", got, all)
		}
		log = later.Log()
		if log[len(log)-1] != "ready" || slices.Index(log, "ready") != len(log)-1 {
			t.Errorf("told %q", log)
		}
		cancel()
		<-ended
		<-again
	})
}

// TestTheStoreIsAway: what is told is not taken for the present any more.
func TestTheStoreIsAway(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		store := memstore.NewServer(memstore.Options{})
		server := startNoting(t, store.Open("/x/", nil))
		defer server.Close()
		m := &sourcetest.Mirror{}
		source, err := New(server)
		if err != nil {
			t.Fatal(err)
		}
		ended := make(chan error, 1)
		go func() { ended <- source.Follow(t.Context(), m) }()
		synctest.Wait()
		store.SetDown(true)
		if err := <-ended; err == nil || !strings.Contains(err.Error(), "out of reach") {
			t.Error(err)
		}
		_, _, read := source.Read(t.Context(), "/")
		_, sessions := source.Sessions(t.Context())
		_, watches := source.Watches(t.Context())
		for _, err := range []error{source.Follow(t.Context(), m), read, sessions, watches} {
			if err == nil || !strings.Contains(err.Error(), "out of reach") {
				t.Error(err)
			}
		}
		store.SetDown(false)
		time.Sleep(10 * time.Second)
		ctx, cancel := context.WithCancel(t.Context())
		m.Log()
		again := follow(ctx, t, server, m)
		expect(t, m, "reset", "ready")
		cancel()
		if err := <-again; !errors.Is(err, context.Canceled) {
			t.Error(err)
		}
	})
}

func TestQuorumTells(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		server := startNoting(t, memstore.New())
		defer server.Close()
		c := client(t, server)
		defer c.Close()
		sourcetest.Create(t, c, "/hbase", "/hbase/rs")
		if _, err := c.Create("/hbase/rs/a,1,2", nil, zk.FlagEphemeral, []zk.ACL{{Perms: zk.PermRead | zk.PermCreate, Scheme: "world", ID: "anyone"}}); err != nil {
			t.Fatal(err)
		}
		_, _, _, watch := c.GetW("/hbase")
		if _, _, err := c.Get("/other/hbaseid"); !errors.Is(err, zk.ErrNoNode) || watch != nil {
			t.Fatal(err, watch)
		}
		source, err := New(server)
		if err != nil {
			t.Fatal(err)
		}
		ctx := t.Context()
		want := hbasemodel.About{Kind: "hquorum", Version: "1.2", MaxClientCnxns: 7, MaxBuffer: 1 << 20, KeepsDepartures: true}
		want.MaxMulti = want.MaxBuffer
		if about, err := source.About(ctx); err != nil || !reflect.DeepEqual(about, want) {
			t.Errorf("%+v %v", about, err)
		}
		n, children, err := source.Read(ctx, "/hbase/rs/a,1,2")
		acl := []hbasemodel.ACLEntry{{Scheme: "world", ID: "anyone", Perms: "cr"}}
		if err != nil || len(children) != 0 || n.Data != nil || !reflect.DeepEqual(n.ACL, acl) || n.Stat.EphemeralOwner != c.SessionID() {
			t.Errorf("%+v %q %v", n, children, err)
		}
		if _, children, err := source.Read(ctx, "/hbase"); err != nil || !slices.Equal(children, []string{"rs"}) {
			t.Errorf("%q %v", children, err)
		}
		if _, _, err := source.Read(ctx, "/nope"); !errors.Is(err, hbasemodel.ErrNoZnode) {
			t.Error(err)
		}
		if _, _, err := source.Read(ctx, "/hbase/"); !errors.Is(err, hbasemodel.ErrBadPath) {
			t.Error(err)
		}
		sessions, err := source.Sessions(ctx)
		if err != nil || len(sessions) != 1 {
			t.Fatal(sessions, err)
		}
		if s := sessions[0]; int64(s.ID) != c.SessionID() || !s.Connected || s.Shim != "here" || s.Watches != 1 || !slices.Equal(s.Ephemerals, []string{"/hbase/rs/a,1,2"}) ||
			s.Expires.Sub(s.Heard) != time.Duration(s.TimeoutMs)*time.Millisecond {
			t.Errorf("%+v", s)
		}
		watches, err := source.Watches(ctx)
		if err != nil || watches.Total != 1 || watches.BySession[0].Count != 1 || watches.ByPath[0] != (hbasemodel.PathCount{Path: "/hbase", Count: 1}) {
			t.Errorf("%+v %v", watches, err)
		}
		traffic, err := source.Traffic(ctx)
		if err != nil || len(traffic.Misses) != 1 || traffic.Misses[0].Path != "/other/hbaseid" || len(traffic.Openings) != 1 || traffic.Refused == nil {
			t.Errorf("%+v %v", traffic, err)
		}
	})
}
