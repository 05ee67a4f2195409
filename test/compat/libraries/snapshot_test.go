package libraries

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os/exec"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/hquorum/hquorum/internal/snapshot"
	"github.com/hquorum/hquorum/internal/storage/memstore"
	"github.com/hquorum/hquorum/internal/testkit/poll"
	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/internal/zkclient"
	"github.com/hquorum/hquorum/internal/zkserver"
	"github.com/hquorum/hquorum/shim/znode"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// TestSnapshotOfZooKeeper copies a real ZooKeeper's tree into hquorum, and compares what clients see on each side.
func TestSnapshotOfZooKeeper(t *testing.T) {
	suite.In(t, suite.Compat, suite.Sample)
	zookeeper, err := peer.StartQuorum(t.Context(), peer.KindZooKeeper, peer.QuorumOptions{})
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute)
	defer cancel()
	peer.Own(t, zookeeper)
	from := zkclient.Options{Servers: []string{zookeeper.Addr()}, Timeout: 10 * time.Second,
		CallTimeout: 20 * time.Second}
	admin := from
	admin.Identities = []zkclient.Identity{{Scheme: "digest", Credentials: []byte("admin:secret")}}
	s := connect(t, admin)
	for _, p := range []znode.Path{"/hbase", "/hbase/rs", "/hbase/gone", "/jobs"} {
		must(t)(s.Create(ctx, p, []byte("data of "+p), znode.OpenACL, znode.ModePersistent, 0))
	}
	for range 3 {
		must(t)(s.Create(ctx, "/jobs/job-", nil, znode.OpenACL, znode.ModePersistentSequential, 0))
	}
	must(t)(s.Create(ctx, "/hbase/rs/a,1,1", nil, znode.OpenACL, znode.ModeEphemeral, 0))
	if err := s.Delete(ctx, "/hbase/gone", -1); err != nil {
		t.Fatal(err)
	}
	if _, err := s.Set(ctx, "/hbase", []byte("again"), -1); err != nil {
		t.Fatal(err)
	}
	must(t)(s.Create(ctx, "/mine", []byte("x"), []znode.ACL{{Perms: znode.All, ID: znode.ID{Scheme: "auth"}}},
		znode.ModePersistent, 0))

	var file bytes.Buffer
	changed := func(p znode.Path) error { return fmt.Errorf("%s has changed; want a quiet tree", p) }
	anyone := connect(t, from)
	_, err = snapshot.SaveZooKeeper(ctx, anyone, &file, snapshot.Options{}, changed)
	if !errors.Is(err, snapshot.ErrHidden) {
		t.Errorf("a session that may not read all: %v", err)
	}
	file.Reset()
	info, err := snapshot.SaveZooKeeper(ctx, s, &file, snapshot.Options{}, changed)
	if err != nil {
		t.Fatal(err)
	}
	if info.Ephemerals != 0 || info.Origin != snapshot.FromZooKeeper {
		t.Errorf("got %+v; want a snapshot from ZooKeeper without ephemerals", info)
	}

	store := memstore.New()
	defer store.Close()
	if _, err := snapshot.Restore(ctx, store, bytes.NewReader(file.Bytes()), snapshot.RestoreOptions{}); err != nil {
		t.Fatal(err)
	}
	server, err := zkserver.New(ctx, zkserver.Config{}, store)
	if err != nil {
		t.Fatal(err)
	}
	defer server.Close()
	to := admin
	to.Servers, to.Dial = nil, server.Dial
	moved := connect(t, to)
	for _, p := range []znode.Path{"/", "/zookeeper", "/zookeeper/quota", "/hbase", "/hbase/rs", "/jobs",
		"/jobs/job-0000000002", "/mine"} {
		data, want, err := s.Get(ctx, p, false)
		if err != nil {
			t.Fatal(err)
		}
		acl, _, err := s.ACL(ctx, p)
		if err != nil {
			t.Fatal(err)
		}
		if p == "/hbase/rs" { // its ephemeral is left out, as if it had been deleted
			want.NumChildren, want.Cversion = 0, want.Cversion+1
		}
		got, stat, err := moved.Get(ctx, p, false)
		if err != nil || !bytes.Equal(got, data) || (got == nil) != (data == nil) || stat != want {
			t.Errorf("%s: %q %+v, want %q %+v: %v", p, got, stat, data, want, err)
		}
		if list, _, err := moved.ACL(ctx, p); err != nil || len(list) != len(acl) || list[0] != acl[0] {
			t.Errorf("%s: %v, want %v: %v", p, list, acl, err)
		}
	}
	next := must(t)(moved.Create(ctx, "/jobs/job-", nil, znode.OpenACL, znode.ModePersistentSequential, 0))
	if next != "/jobs/job-0000000003" {
		t.Errorf("the next name is %s", next)
	}
	if _, stat, err := moved.Get(ctx, next, false); err != nil || uint64(stat.Czxid) <= uint64(info.LastZxid) {
		t.Errorf("zxid %x after %v: %v", stat.Czxid, info.LastZxid, err)
	}
}

// A client moves a znode from one end of the tree to the other, and back. No snapshot may silently lack it.
func TestSnapshotOfABusyZooKeeper(t *testing.T) {
	suite.In(t, suite.Compat, suite.Sample)
	zookeeper, err := peer.StartQuorum(t.Context(), peer.KindZooKeeper, peer.QuorumOptions{})
	peer.Need(t, err)
	peer.Own(t, zookeeper)
	c, open := peer.Client(t, zookeeper.Addr(), 30*time.Second), zk.WorldACL(zk.PermAll)
	var creates []any
	for _, path := range []string{"/a", "/a/token", "/z", "/z/deep"} {
		creates = append(creates, &zk.CreateRequest{Path: path, Acl: open})
	}
	for n := range 2000 {
		creates = append(creates, &zk.CreateRequest{Path: fmt.Sprint("/m", n), Acl: open})
	}
	_, err = c.Multi(creates...)
	peer.Need(t, err)
	go func() { // until the client is closed
		for from, to := "/a/token", "/z/deep/token"; ; from, to = to, from {
			move := []any{&zk.DeleteRequest{Path: from, Version: -1}, &zk.CreateRequest{Path: to, Acl: open}}
			if _, err := c.Multi(move...); err != nil {
				return
			}
		}
	}()
	save := func(more ...string) (file *bytes.Buffer, out string, err error) {
		args := append([]string{"snapshot", "save", "--zk", zookeeper.Addr(), "-"}, more...)
		cmd, stderr := exec.Command(peer.Current(t), args...), &strings.Builder{}
		file = &bytes.Buffer{}
		cmd.Stdout, cmd.Stderr = file, stderr
		err = cmd.Run()
		return file, stderr.String(), err
	}
	changed := regexp.MustCompile(`/(a|z/deep)\b.*--incomplete`)
	poll.Until(t, time.Minute, "a save that meets a move", func() bool {
		file, out, err := save()
		if err != nil {
			return changed.MatchString(out)
		}
		tree, err := snapshot.Open(file)
		peer.Need(t, err)
		if first, last := tree.Node("/a/token") != nil, tree.Node("/z/deep/token") != nil; first == last {
			t.Fatalf("the snapshot has the znode first: %t, and last: %t; want exactly one", first, last)
		}
		return false
	})
	poll.Until(t, time.Minute, "a warning from --incomplete", func() bool {
		_, out, err := save("--incomplete")
		peer.Need(t, err)
		return strings.Contains(out, "may be missing")
	})
}

func connect(t *testing.T, o zkclient.Options) *zkclient.Session {
	t.Helper()
	s, err := zkclient.Connect(t.Context(), o)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(s.Close)
	return s
}

func must(t *testing.T) func(znode.Path, error) znode.Path {
	return func(p znode.Path, err error) znode.Path {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
		return p
	}
}
