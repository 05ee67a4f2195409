package move

import (
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/internal/testkit/wire"
	"github.com/hquorum/hquorum/shim/znode"
	"github.com/hquorum/hquorum/test/harness/peer"
	"github.com/hquorum/hquorum/test/release/former"
)

// TestFilesKeepZnodesAndSessions imports a ZooKeeper data directory into hquorum and exports it again. Every znode must
// be the same after each step, and a client must keep its session in both directions.
func TestFilesKeepZnodesAndSessions(t *testing.T) {
	suite.In(t, suite.Move)
	// The low snapCount makes ZooKeeper write snapshots during the test.
	q := start(t, build(t), map[string]string{"zookeeper.snapCount": "150"})
	client := connect(t, q.addr, former.Session{Timeout: timeout}, 0)
	createSampleZnodes(t, client, "/first")
	churn(t, q.addr, 1)
	before, seen := readTree(t, q.addr)
	q.moveToHquorum(t)
	got, _ := readTree(t, q.addr)
	expectSameTree(t, got, before)
	client = connect(t, q.addr, client.Session, seen)
	if _, err := client.Do(wire.Op{Code: wire.SetData, Path: "/first/rs/a,16020,1", Data: []byte("moved"), Version: 0}); err != nil {
		t.Error(err)
	}

	createSampleZnodes(t, client, "/second")
	churn(t, q.addr, 2)
	before, seen = readTree(t, q.addr)
	q.moveBack(t)
	got, _ = readTree(t, q.addr)
	expectSameTree(t, got, before)
	client = connect(t, q.addr, client.Session, seen)
	if _, err := client.Do(wire.Op{Code: wire.CloseSession}); err != nil {
		t.Error(err)
	}
	if now, _ := readTree(t, q.addr); now["/first/rs/a,16020,1"].Path != "" || now["/second/rs/a,16020,1"].Path != "" {
		t.Error("ephemeral znodes outlive their session, which moved twice")
	}
}

// TestFilesOfOtherSettings covers settings that change ZooKeeper's files. With each of them,
// ZooKeeper must start from the files that hquorum writes.
func TestFilesOfOtherSettings(t *testing.T) {
	suite.In(t, suite.Move)
	binary := build(t)
	for name, properties := range map[string]map[string]string{
		"without digests":            {"zookeeper.digest.enabled": "false"},
		"a locale that is not UTF-8": {"file.encoding": "US-ASCII"},
	} {
		t.Run(name, func(t *testing.T) {
			q := start(t, binary, properties)
			client := connect(t, q.addr, former.Session{Timeout: timeout}, 0)
			createSampleZnodes(t, client, "/first")
			if err := q.zookeeper.Restart(); err != nil { // a restart writes a snapshot
				t.Fatal(err)
			}
			client = connect(t, q.addr, client.Session, 0)
			createSampleZnodes(t, client, "/second")
			before, _ := readTree(t, q.addr)
			if err := q.zookeeper.Kill(); err != nil {
				t.Fatal(err)
			}
			place := filepath.Join(filepath.Dir(q.zookeeper.Dir), "hquorum")
			run(t, q.binary, "import", q.data(), "--data-dir", place)
			run(t, q.binary, "export", "--extended-types", "--data-dir", place, q.data())
			if err := q.zookeeper.Restart(); err != nil {
				t.Fatal(err)
			}
			connect(t, q.addr, client.Session, 0)
			after, _ := readTree(t, q.addr)
			delete(before, string(znode.Config)) // it names the ensemble
			delete(after, string(znode.Config))
			expectSameTree(t, after, before)
		})
	}
}

// quorum is one address, served first by a ZooKeeper and then by hquorum.
type quorum struct {
	addr      string
	binary    string
	zookeeper *peer.ZooKeeper
	hquorum   *peer.Hquorum
}

// start starts a ZooKeeper with the given JVM properties. binary is the hquorum that will replace it.
func start(t *testing.T, binary string, properties map[string]string) *quorum {
	t.Helper()
	zookeeper, err := peer.StartZooKeeper(t.Context(), peer.ZooKeeperOptions{
		Dir: filepath.Join(peer.Folder(t), "zookeeper"), SuperDigest: former.SuperDigest, Progress: func(line string) { t.Log(line) },
		Properties: properties,
	})
	if err != nil {
		t.Fatal(err)
	}
	peer.Own(t, zookeeper)
	return &quorum{addr: zookeeper.Addr(), binary: binary, zookeeper: zookeeper}
}

// moveToHquorum moves the quorum to hquorum.
func (q *quorum) moveToHquorum(t *testing.T) {
	t.Helper()
	dir := filepath.Join(filepath.Dir(q.zookeeper.Dir), "hquorum")
	if err := q.zookeeper.Kill(); err != nil {
		t.Fatal(err)
	}
	run(t, q.binary, "import", q.data(), "--data-dir", filepath.Join(dir, "data"))
	server, err := peer.StartHquorum(t.Context(), peer.HquorumOptions{
		Dir: dir, Addr: q.addr, Binary: q.binary, Args: []string{"--super-digest", former.SuperDigest},
	})
	if err != nil {
		t.Fatal(err)
	}
	peer.Own(t, server)
	q.hquorum = server
}

// moveBack moves the quorum back to the same ZooKeeper.
func (q *quorum) moveBack(t *testing.T) {
	t.Helper()
	if err := q.hquorum.Stop(); err != nil {
		t.Fatal(err)
	}
	run(t, q.binary, "export", "--extended-types", "--data-dir", q.hquorum.DataDir(), q.data())
	if err := q.zookeeper.Restart(); err != nil {
		t.Fatal(err)
	}
}

// data returns the ZooKeeper's data directory.
func (q *quorum) data() string { return filepath.Join(q.zookeeper.Dir, "data") }

// build returns the binary of this checkout.
func build(t *testing.T) string {
	t.Helper()
	server, err := peer.StartHquorum(t.Context(), peer.HquorumOptions{Progress: func(line string) { t.Log(line) }})
	if err != nil {
		t.Fatal(err)
	}
	peer.Own(t, server)
	return server.Binary()
}

func run(t *testing.T, binary string, args ...string) {
	t.Helper()
	out, err := exec.CommandContext(t.Context(), binary, args...).CombinedOutput()
	if t.Logf("hquorum %q says:\n%s", args, out); err != nil {
		t.Fatal(err)
	}
}
