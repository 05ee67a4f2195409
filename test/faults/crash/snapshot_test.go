package crash

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/go-zookeeper/zk"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/hquorum/hquorum/internal/testkit/poll"
	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/test/harness/acked"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// TestSnapshotInPlace saves under load, loses the data, and restores them where they
// were: all that was acknowledged before is there, nothing is there by halves, and the
// clients come back with their sessions and ephemerals to zxids that rise, although one
// has seen writes that are undone.
func TestSnapshotInPlace(t *testing.T) {
	suite.In(t, suite.Faults)
	quorum := peer.Serve(t, 1, peer.HquorumOptions{})[0]
	reader := connect(t, quorum.Addr())
	load := acked.Start(t, 6, quorum.Addr())
	// A few saves while the writers write, each of them sound.
	for range 3 {
		load.Await(1000)
		file := filepath.Join(t.TempDir(), "busy.snap")
		run(t, quorum, "snapshot", "save", "--data-dir", quorum.DataDir(), file)
		halves(t, quorum, file, load)
	}
	load.Stop()
	want := tree(t, reader, "/")
	file := filepath.Join(t.TempDir(), "last.snap")
	run(t, quorum, "snapshot", "save", "--data-dir", quorum.DataDir(), file)
	// What comes after it is lost with the data.
	var last int64
	for i := range 500 {
		stat, err := reader.Set(load.Parent, []byte(strconv.Itoa(i)), -1)
		if err != nil {
			t.Fatal(err)
		}
		last = stat.Mzxid
	}

	if err := quorum.Kill(); err != nil {
		t.Fatal(err)
	}
	if err := os.RemoveAll(quorum.DataDir()); err != nil {
		t.Fatal(err)
	}
	run(t, quorum, "snapshot", "restore", "--keep-sessions", "--data-dir", quorum.DataDir(), file)
	if err := quorum.Restart(); err != nil {
		t.Fatal(err)
	}
	if got := tree(t, reader, "/"); got != want {
		t.Errorf("the tree is another: %s", firstDifference(got, want))
	}
	load.Check(quorum.Addr())
	stat, err := reader.Set(load.Parent, []byte("since"), -1)
	if err != nil || stat.Mzxid <= last {
		t.Errorf("zxid %#x after %#x: %v", stat.Mzxid, last, err)
	}
}

// halves checks that a snapshot has both or neither part of each writer's multi.
func halves(t *testing.T, quorum *peer.Hquorum, file string, load *acked.Load) {
	t.Helper()
	listed := run(t, quorum, "snapshot", "inspect", "-R", file, load.Parent)
	has := map[string]bool{}
	for line := range strings.Lines(listed) {
		has[strings.TrimSpace(line)] = true
	}
	for _, w := range load.Writers {
		shown := run(t, quorum, "snapshot", "inspect", file, w.Root+"/counter")
		_, text, _ := strings.Cut(shown, "  text")
		text, _, _ = strings.Cut(text, "\n")
		counter, _ := strconv.Atoi(strings.TrimSpace(text))
		for i := 2; i <= counter+3; i += 3 {
			if has[w.Root+"/m"+strconv.Itoa(i)] != (i <= counter) {
				t.Errorf("%s: half of the multi %d, and the counter is %d", w.Root, i, counter)
			}
		}
	}
}

// TestSnapshotRestoreKilled kills a restore into an etcd at several points: no server
// starts on what is there, and the next restore makes it whole.
func TestSnapshotRestoreKilled(t *testing.T) {
	suite.In(t, suite.Faults)
	from := peer.Serve(t, 1, peer.HquorumOptions{})[0]
	conn := connect(t, from.Addr())
	for _, p := range []string{"/big", "/small"} {
		if _, err := conn.Create(p, nil, 0, zk.WorldACL(zk.PermAll)); err != nil {
			t.Fatal(err)
		}
	}
	const total, atOnce = 20_000, 250
	data := []byte(strings.Repeat("x", 2000)) // together they fill 600 pages
	for i := 0; i < total; i += atOnce {
		var ops []any
		for j := range atOnce {
			ops = append(ops, &zk.CreateRequest{Path: fmt.Sprintf("/big/n%05d", i+j), Data: data, Acl: zk.WorldACL(zk.PermAll)})
		}
		if _, err := conn.Multi(ops...); err != nil {
			t.Fatal(err)
		}
	}
	want := tree(t, conn, "/small") + tree(t, conn, "/zookeeper")
	file := filepath.Join(t.TempDir(), "all.snap")
	run(t, from, "snapshot", "save", "--data-dir", from.DataDir(), file)

	etcd, err := peer.StartEtcd(t.Context(), peer.EtcdOptions{})
	if err != nil {
		t.Fatal(err)
	}
	peer.Own(t, etcd)
	client, err := clientv3.New(clientv3.Config{Endpoints: []string{etcd.Endpoint()}, DialTimeout: 10 * time.Second})
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	count := func() int64 {
		ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
		defer cancel()
		resp, err := client.Get(ctx, "/hquorum/", clientv3.WithPrefix(), clientv3.WithCountOnly())
		if err != nil {
			t.Fatal(err)
		}
		return resp.Count
	}
	// anew says that nothing is left of what was there at a revision.
	anew := func(since int64) bool {
		ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
		defer cancel()
		resp, err := client.Get(ctx, "/hquorum/", append(clientv3.WithFirstRev(), clientv3.WithKeysOnly())...)
		if err != nil {
			t.Fatal(err)
		}
		return len(resp.Kvs) == 0 || resp.Kvs[0].ModRevision > since
	}
	line := []string{"snapshot", "restore", "--etcd-endpoints", etcd.Endpoint(), file}
	for _, at := range []int64{1, 100, 300} {
		before, err := client.Get(t.Context(), "/hquorum/")
		if err != nil {
			t.Fatal(err)
		}
		cmd := exec.Command(from.Binary(), line...)
		if err := cmd.Start(); err != nil {
			t.Fatal(err)
		}
		poll.Until(t, waitLimit, "the old keys to go", func() bool { return anew(before.Header.Revision) })
		poll.Until(t, waitLimit, fmt.Sprintf("%d keys", at), func() bool { return count() >= at })
		if err := cmd.Process.Kill(); err != nil {
			t.Fatal(err)
		}
		if err := cmd.Wait(); err == nil {
			t.Fatalf("the restore was faster than its end at %d keys", at)
		}
		out, err := exec.Command(from.Binary(), "serve", "--listen", "127.0.0.1:0", "--etcd-endpoints", etcd.Endpoint(),
			"--data-dir", t.TempDir()).CombinedOutput()
		if err == nil || !strings.Contains(string(out), "run `hquorum snapshot restore` again") {
			t.Fatalf("serve on %d keys: %v\n%s", count(), err, out)
		}
	}
	if said := run(t, from, line...); !strings.Contains(said, "of a restore that was interrupted") {
		t.Errorf("the last restore says\n%s", said)
	}
	to := peer.Serve(t, 1, peer.HquorumOptions{EtcdEndpoints: []string{etcd.Endpoint()}})[0]
	moved := connect(t, to.Addr())
	if got := tree(t, moved, "/small") + tree(t, moved, "/zookeeper"); got != want {
		t.Errorf("the tree is another: %s", firstDifference(got, want))
	}
	children, stat, err := moved.Children("/big")
	if err != nil || len(children) != total || stat.Cversion != total {
		t.Errorf("/big has %d children, %+v: %v", len(children), stat, err)
	}
	if got, _, err := moved.Get("/big/n19999"); err != nil || string(got) != string(data) {
		t.Errorf("/big/n19999: %q, %v", got, err)
	}
}

// run runs a command of hquorum and gives what it prints.
func run(t *testing.T, quorum *peer.Hquorum, args ...string) string {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), quorum.Binary(), args...)
	var said strings.Builder
	cmd.Stderr = &said
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("hquorum %s: %v\n%s", strings.Join(args, " "), err, said.String())
	}
	return string(out)
}

// tree gives all that a client sees at and below p, a line a znode.
func tree(t *testing.T, conn *zk.Conn, p string) string {
	t.Helper()
	data, stat, err := conn.Get(p)
	if err != nil {
		t.Fatalf("%s: %v", p, err)
	}
	acl, _, err := conn.GetACL(p)
	if err != nil {
		t.Fatalf("%s: %v", p, err)
	}
	names, _, err := conn.Children(p)
	if err != nil {
		t.Fatalf("%s: %v", p, err)
	}
	lines := []string{fmt.Sprintf("%s %q %+v %+v\n", p, data, *stat, acl)}
	for _, name := range names {
		lines = append(lines, tree(t, conn, strings.TrimSuffix(p, "/")+"/"+name))
	}
	return strings.Join(lines, "")
}

func firstDifference(got, want string) string {
	g, w := strings.Split(got, "\n"), strings.Split(want, "\n")
	for i := range min(len(g), len(w)) {
		if g[i] != w[i] {
			return fmt.Sprintf("\n%s, want\n%s", g[i], w[i])
		}
	}
	return fmt.Sprintf("%d lines, want %d", len(g), len(w))
}
