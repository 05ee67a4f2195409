package past

import (
	"cmp"
	"context"
	"fmt"
	"math/rand/v2"
	"net"
	"path/filepath"
	"testing"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/monitor/replay"
	"github.com/hquorum/hquorum/internal/storage/memstore"
	"github.com/hquorum/hquorum/internal/testkit/sourcetest"
	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/internal/zkserver"
	"github.com/hquorum/hquorum/shim/znode"
	"github.com/hquorum/hquorum/test/harness/peer"
)

const root = "/hbase"

// moment is a point in the history, and the tree that the server had at that point.
type moment struct {
	at   replay.Point
	tree map[string]hbasemodel.Znode
}

// TestMomentsMatchZooKeepersTree changes a tree at random and looks back at many moments, both while ZooKeeper runs and
// after it was killed. ZooKeeper writes snapshots all the time, so many moments fall within one.
func TestMomentsMatchZooKeepersTree(t *testing.T) {
	suite.In(t, suite.Views)
	for _, version := range []string{"", peer.OldZooKeeper} {
		t.Run("ZooKeeper "+cmp.Or(version, peer.ZooKeeperVersion), func(t *testing.T) {
			zookeeper, err := peer.StartZooKeeper(t.Context(), peer.ZooKeeperOptions{
				Version: version, Properties: map[string]string{"zookeeper.snapCount": "200"},
			})
			if err != nil {
				t.Fatal(err)
			}
			peer.Own(t, zookeeper)
			client := peer.Client(t, zookeeper.Addr(), 10*time.Second)
			sourcetest.Create(t, client, "/mark", root, root+"/rs")
			rnd := rand.New(rand.NewPCG(1, 2))
			var moments []moment
			for i := range 40 {
				if err := sourcetest.Churn(client, rnd, root, 50); err != nil {
					t.Fatal(err)
				}
				moments = append(moments, recordMoment(t, client, i%2 == 0))
			}
			data := filepath.Join(zookeeper.Dir, "data")
			for i := 0; i < len(moments); i += 4 {
				expectReplayMatches(t, data, moments[i])
			}
			if err := zookeeper.Kill(); err != nil {
				t.Fatal(err)
			}
			for _, m := range moments {
				expectReplayMatches(t, data, m)
			}
		})
	}
}

// recordMoment records the current tree, and identifies the moment by time or by zxid.
func recordMoment(t *testing.T, client *zk.Conn, byTime bool) moment {
	t.Helper()
	mark, err := client.Set("/mark", nil, -1)
	if err != nil {
		t.Fatal(err)
	}
	m := moment{replay.Point{Zxid: znode.Zxid(mark.Mzxid)}, map[string]hbasemodel.Znode{}}
	if byTime {
		m.at = replay.Point{Time: time.UnixMilli(mark.Mtime)}
	}
	if err := sourcetest.Walk(client, root, m.tree); err != nil {
		t.Fatal(err)
	}
	for time.Now().UnixMilli() <= mark.Mtime+1 { // so that later changes have a later time
		time.Sleep(time.Millisecond)
	}
	return m
}

// expectReplayMatches fails unless the files show the recorded tree.
func expectReplayMatches(t *testing.T, data string, m moment) {
	t.Helper()
	quorum, err := replay.New(replay.Options{Dir: data, At: m.at})
	if err != nil {
		t.Fatal(err)
	}
	ctx, end := context.WithCancel(t.Context())
	sink := &stoppingSink{Mirror: &sourcetest.Mirror{}, reached: quorum.ReachedPoint, end: end}
	if err := quorum.Follow(ctx, sink); t.Context().Err() != nil || !quorum.ReachedPoint() {
		t.Fatalf("following did not reach %+v: %v", m.at, err)
	}
	got, _ := sink.Tree()
	if diff := sourcetest.Differences(got, m.tree); diff != "" {
		t.Errorf("the tree at %+v differs: %s", m.at, diff)
	}
	sourcetest.Faultless(t, sink.Mirror)
	for _, path := range []string{root, root + "/rs"} {
		z, names, err := quorum.Read(t.Context(), path)
		if want := m.tree[path]; err != nil || len(names) != int(want.Stat.NumChildren) ||
			fmt.Sprint(z.Stat) != fmt.Sprint(want.Stat) {
			t.Errorf("%+v: %s is %+v with %v, %v, want %+v", m.at, path, z, names, err, want)
		}
	}
}

// stoppingSink is a sink that stops following once the moment is reached.
type stoppingSink struct {
	*sourcetest.Mirror
	reached func() bool
	end     func()
}

// Ready implements hbasemodel.Sink.
func (u *stoppingSink) Ready(zxid int64, at time.Time) {
	u.Mirror.Ready(zxid, at)
	if u.reached() {
		u.end()
	}
}

// TestOwnMomentsSurviveRestarts is TestMomentsMatchZooKeepersTree for hquorum's own history, across restarts.
func TestOwnMomentsSurviveRestarts(t *testing.T) {
	suite.In(t, suite.Views, suite.Sample)
	dir, store := t.TempDir(), memstore.New()
	rnd := rand.New(rand.NewPCG(1, 2))
	var moments []moment
	for life := range 3 {
		server, err := zkserver.New(t.Context(), zkserver.Config{
			History: zkserver.History{Dir: dir, Size: 400_000},
		}, store)
		if err != nil {
			t.Fatal(err)
		}
		listener, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		go func() { _ = server.Serve(listener) }() // ends with the server
		client := peer.Client(t, listener.Addr().String(), 10*time.Second)
		if life == 0 {
			sourcetest.Create(t, client, "/mark", root, root+"/rs")
		}
		for i := range 20 {
			if err := sourcetest.Churn(client, rnd, root, 100); err != nil {
				t.Fatal(err)
			}
			moments = append(moments, recordMoment(t, client, i%2 == 0))
		}
		client.Close()
		if err := server.Close(); err != nil {
			t.Fatal(err)
		}
	}
	for _, m := range moments {
		expectReplayMatches(t, dir, m)
	}
}
