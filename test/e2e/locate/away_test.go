package locate

import (
	"errors"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/hbasemodel/zksource"
	"github.com/hquorum/hquorum/hbaserpc"
	"github.com/hquorum/hquorum/internal/testkit/fakehbase"
	"github.com/hquorum/hquorum/internal/testkit/poll"
	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/locate"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// atOnce is far below the deadlines that a look-up of an HBase client ends with, and far above what a busy machine needs.
const atOnce = 8 * time.Second

// TestEtcdGone: hquorum is there, its etcd is not. A locator goes on. The commands end at once, and say so.
func TestEtcdGone(t *testing.T) {
	suite.In(t, suite.Views, suite.Sample)
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	etcd, err := peer.StartEtcd(t.Context(), peer.EtcdOptions{})
	must(err)
	defer etcd.Stop()
	server, err := peer.StartHquorum(t.Context(), peer.HquorumOptions{EtcdEndpoints: []string{etcd.Endpoint()}, Admin: true})
	must(err)
	defer server.Stop()
	hbase := fakehbase.Start(t)
	hbase.Stock(hbase.Meta, hbase.Meta)
	play(t, server.Addr(), hbase)

	source, err := zksource.New(zksource.Options{Servers: []string{server.Addr()}, Roots: []string{"/hbase"}})
	must(err)
	locator, err := locate.New(locate.Options{Source: source})
	must(err)
	defer locator.Close()
	if at, err := locator.Locate(t.Context(), fakehbase.Orders, nil); err != nil || at.Liveness != locate.Live {
		t.Fatalf("%+v %v", at, err)
	}
	ask := func(args ...string) (string, error) {
		begun := time.Now()
		out, err := exec.CommandContext(t.Context(), server.Binary(), args...).CombinedOutput()
		if took := time.Since(begun); took > atOnce {
			t.Errorf("%q took %v", args, took)
		}
		return string(out), err
	}
	if out, err := ask("locate", "orders", "x", "--admin", server.AdminAddr()); err != nil || !strings.Contains(out, hbase.Meta.String()) {
		t.Fatalf("%s %v", out, err)
	}

	must(etcd.Kill())
	poll.Until(t, time.Minute, "the locator to notice", func() bool {
		at, err := locator.Fresh(t.Context(), fakehbase.Orders, nil)
		must(err)
		return at.Liveness == locate.Unknown
	})
	hbase.Before(func(*hbaserpc.ScanRequest) error {
		return &hbaserpc.RemoteError{Class: hbaserpc.DoNotRetry, DoNotRetry: true}
	})
	for range 3 {
		begun := time.Now()
		_, err := locator.Fresh(t.Context(), fakehbase.Orders, nil)
		if took := time.Since(begun); !errors.Is(err, locate.ErrQuorum) || took > time.Second {
			t.Errorf("after %v: %v", took, err)
		}
		t.Log(err)
	}
	hbase.Before(nil)
	for range 2 {
		out, err := ask("locate", "orders", "x", "--zk", server.Addr())
		if err == nil || !strings.Contains(out, server.Addr()+" is running, but serves no clients") {
			t.Errorf("%s %v", out, err)
		}
		t.Log(out)
		for _, args := range [][]string{{"schema", "orders"}, {"locate", "orders", "--all"}} {
			out, err = ask(append(args, "--admin", server.AdminAddr())...)
			if err == nil || !strings.Contains(out, "the quorum is unreachable: ") || !strings.Contains(out, "; check: ") {
				t.Errorf("%s %v", out, err)
			}
			t.Log(out)
		}
	}
}

// play makes the znodes of a cluster.
func play(t *testing.T, addr string, hbase *fakehbase.HBase) {
	t.Helper()
	conn := peer.Client(t, addr, 30*time.Second)
	for _, z := range []struct {
		path string
		data payload.Encodable
	}{
		{"/hbase/hbaseid", payload.ClusterID{ID: "a"}}, {"/hbase/rs/" + hbase.Meta.String(), payload.RegionServerInfo{}},
		{"/hbase/meta-region-server", payload.MetaRegionServer{Server: hbase.Meta, State: payload.RegionOpen}}, {"/hbase/master", payload.Master{Server: hbase.Master}},
	} {
		for _, dir := range []string{"/hbase", "/hbase/rs"} {
			if _, err := conn.Create(dir, []byte{}, 0, zk.WorldACL(zk.PermAll)); err != nil && !errors.Is(err, zk.ErrNodeExists) {
				t.Fatal(err)
			}
		}
		if _, err := conn.Create(z.path, payload.Encode("test:1", z.data), 0, zk.WorldACL(zk.PermAll)); err != nil {
			t.Fatal(err)
		}
	}
}
