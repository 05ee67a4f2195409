package model

import (
	"context"
	"errors"
	"net"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/zksource"
	"github.com/hquorum/hquorum/internal/hbase/shimsource"
	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/internal/zkserver"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// TestQuorumTells: sessions and watches are the same over ZooKeeper, over
// hquorum, and in process.
func TestQuorumTells(t *testing.T) {
	suite.In(t, suite.Views, suite.Sample)
	zookeeper, err := peer.StartZooKeeper(t.Context(), peer.ZooKeeperOptions{})
	if err != nil {
		t.Fatal(err)
	}
	peer.Own(t, zookeeper)
	addr := peer.FreeAddress(t)
	server := serve(t, embedded(t), addr, func(c *zkserver.Config) { c.Whitelist, c.Version = []string{"*"}, "test" })
	near, err := shimsource.New(server)
	if err != nil {
		t.Fatal(err)
	}
	for _, q := range []struct {
		name, addr, kind string
		quorums          []hbasemodel.Quorum
	}{
		{"zookeeper", zookeeper.Addr(), "zookeeper", []hbasemodel.Quorum{over(t, zookeeper.Addr())}},
		{"hquorum", addr, "hquorum", []hbasemodel.Quorum{over(t, addr), near}},
	} {
		t.Run(q.name, func(t *testing.T) {
			ids := busy(t, q.addr)
			for _, quorum := range q.quorums {
				told(t, quorum, q.addr, q.kind, ids, quorum == hbasemodel.Quorum(near))
			}
		})
	}
}

func over(t *testing.T, addr string) *zksource.Source {
	t.Helper()
	source, err := zksource.New(zksource.Options{Servers: []string{addr}})
	if err != nil {
		t.Fatal(err)
	}
	return source
}

// busy connects two clients that do this and that.
func busy(t *testing.T, addr string) (ids [2]int64) {
	t.Helper()
	for i := range ids {
		client := peer.Client(t, addr, time.Duration(20+10*i)*time.Second)
		if i == 0 {
			for _, p := range []string{"/hbase", "/hbase/rs"} {
				if _, err := client.Create(p, []byte(p), 0, open); err != nil {
					t.Fatal(err)
				}
			}
		}
		name := []string{"/hbase/master", "/hbase/rs/a,1,2"}[i]
		_, err := client.Create(name, nil, zk.FlagEphemeral, open)
		_, _, _, data := client.GetW("/hbase")
		_, _, _, children := client.ChildrenW("/hbase")
		_, _, _, exists := client.ExistsW([]string{"/hbase/master", "/hbase/nope"}[i])
		if err := errors.Join(err, data, children, exists); err != nil {
			t.Fatal(err)
		}
		ids[i] = client.SessionID()
	}
	return ids
}

// told looks at what is told: watches of children are not, over the network.
func told(t *testing.T, quorum hbasemodel.Quorum, addr, kind string, ids [2]int64, near bool) {
	t.Helper()
	watches, ofParent := 2, 2
	if near {
		watches, ofParent = 3, 4
	}
	about, err := quorum.About(t.Context())
	if err != nil || about.Kind != kind || about.Version == "" || !slices.Contains(about.Servers, addr) {
		t.Errorf("%+v %v", about, err)
	}
	sessions, err := quorum.Sessions(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	now := time.Now()
	for i, id := range ids {
		at := slices.IndexFunc(sessions, func(s *hbasemodel.Session) bool { return int64(s.ID) == id })
		if at < 0 {
			t.Fatalf("session %x is not among %d", uint64(id), len(sessions))
		}
		s := sessions[at]
		host, _, err := net.SplitHostPort(s.Address)
		if err != nil || host != "127.0.0.1" || !s.Connected || s.TimeoutMs != int64(20+10*i)*1000 || s.Shim == "" || s.Requests < 4 || s.Watches != watches {
			t.Errorf("%+v", s)
		}
		if s.Established.After(now) || s.Established.Before(now.Add(-time.Minute)) {
			t.Errorf("established at %v, now it is %v", s.Established, now)
		}
		if left := s.Expires.Sub(now); left < 10*time.Second || left > 40*time.Second {
			t.Errorf("expires in %v", left)
		}
		if want := []string{[]string{"/hbase/master", "/hbase/rs/a,1,2"}[i]}; !slices.Equal(s.Ephemerals, want) {
			t.Errorf("owns %q", s.Ephemerals)
		}
	}
	want := &hbasemodel.Watches{
		Total:     2 * watches,
		BySession: []hbasemodel.SessionCount{{Session: hbasemodel.SessionID(ids[0]), Count: watches}, {Session: hbasemodel.SessionID(ids[1]), Count: watches}},
		ByPath:    []hbasemodel.PathCount{{Path: "/hbase", Count: ofParent}, {Path: "/hbase/master", Count: 1}, {Path: "/hbase/nope", Count: 1}},
	}
	slices.SortFunc(want.BySession, func(a, b hbasemodel.SessionCount) int { return strings.Compare(a.Session.String(), b.Session.String()) })
	if got, err := quorum.Watches(t.Context()); err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("%+v %v\nwant %+v", got, err, want)
	}
	readable(t, quorum)
}

func readable(t *testing.T, quorum hbasemodel.Quorum) {
	t.Helper()
	n, children, err := quorum.Read(t.Context(), "/hbase")
	if err != nil || string(n.Data) != "/hbase" || !slices.Equal(children, []string{"master", "rs"}) || n.Stat.NumChildren != 2 {
		t.Errorf("%+v %q %v", n, children, err)
	}
	if want := []hbasemodel.ACLEntry{{Scheme: "world", ID: "anyone", Perms: "cdrwa"}}; !reflect.DeepEqual(n.ACL, want) {
		t.Errorf("ACL %+v", n.ACL)
	}
	if n, children, err = quorum.Read(t.Context(), "/hbase/master"); err != nil || n.Data != nil || n.Stat.EphemeralOwner == 0 || len(children) != 0 {
		t.Errorf("%+v %q %v", n, children, err)
	}
	if _, children, err = quorum.Read(t.Context(), "/"); err != nil || !slices.Contains(children, "hbase") || !slices.Contains(children, "zookeeper") {
		t.Errorf("%q %v", children, err)
	}
	if _, _, err := quorum.Read(t.Context(), "/nope"); !errors.Is(err, hbasemodel.ErrNoZnode) {
		t.Error(err)
	}
	if _, _, err := quorum.Read(t.Context(), "hbase"); !errors.Is(err, hbasemodel.ErrBadPath) {
		t.Error(err)
	}
}

// TestZooKeeperByDefault allows srvr alone: what is not told is explained, the rest
// is there, and a quorum that is gone is an error at once.
func TestZooKeeperByDefault(t *testing.T) {
	suite.In(t, suite.Views, suite.Sample)
	zookeeper, err := peer.StartZooKeeper(t.Context(), peer.ZooKeeperOptions{Config: map[string]string{"4lw.commands.whitelist": "srvr"}})
	if err != nil {
		t.Fatal(err)
	}
	peer.Own(t, zookeeper)
	busy(t, zookeeper.Addr())
	quorum := over(t, zookeeper.Addr())
	about, err := quorum.About(t.Context())
	if err != nil || about.Kind != "zookeeper" || !strings.HasPrefix(about.Version, peer.ZooKeeperVersion) || about.KeepsDepartures {
		t.Errorf("%+v %v", about, err)
	}
	const advice = "add cons, dump and wchc to 4lw.commands.whitelist, or ask hquorum on its admin port"
	if _, err := quorum.Sessions(t.Context()); !errors.Is(err, hbasemodel.ErrNotTold) || !strings.Contains(err.Error(), advice) {
		t.Error(err)
	}
	if _, err := quorum.Watches(t.Context()); !errors.Is(err, hbasemodel.ErrNotTold) || !strings.Contains(err.Error(), advice) {
		t.Error(err)
	}
	readable(t, quorum)

	if err := zookeeper.Kill(); err != nil {
		t.Fatal(err)
	}
	for name, ask := range map[string]func(context.Context) error{
		"about":    func(ctx context.Context) error { _, err := quorum.About(ctx); return err },
		"read":     func(ctx context.Context) error { _, _, err := quorum.Read(ctx, "/"); return err },
		"sessions": func(ctx context.Context) error { _, err := quorum.Sessions(ctx); return err },
		"watches":  func(ctx context.Context) error { _, err := quorum.Watches(ctx); return err },
	} {
		if err := ask(t.Context()); !errors.Is(err, zksource.ErrUnreachable) {
			t.Errorf("%s: %v", name, err)
		}
	}
}
