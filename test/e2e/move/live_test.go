package move

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/internal/testkit/wire"
	"github.com/hquorum/hquorum/shim/znode"
	"github.com/hquorum/hquorum/test/harness/peer"
	"github.com/hquorum/hquorum/test/release/former"
)

// TestLiveMoveKeepsSessions moves an ensemble to hquorum and back as an operator does, with `hquorum join`, `move`
// and `leave`. Clients keep their sessions, including one that was opened on hquorum.
func TestLiveMoveKeepsSessions(t *testing.T) {
	suite.In(t, suite.Move)
	z := startEnsemble(t)
	user := connect(t, z.servers[0].Addr(), former.Session{Timeout: timeout}, 0)
	createSampleZnodes(t, user, "/first")
	server := regionServer(t, z)
	m := join(t, z, "--super-digest", former.SuperDigest)
	run(t, m.Binary(), "tree", "--admin", "http://"+m.AdminAddr(), "/first")
	churn(t, z.servers[1].Addr(), 1)
	run(t, m.Binary(), "move", "--data-dir", m.DataDir(), "--dry-run")
	before, last := readTree(t, z.servers[0].Addr())
	var lines []string
	err := m.Move(t.Context(), z.servers, func(line string) {
		t.Log(line)
		if lines = append(lines, line); strings.Contains(line, "has taken over") {
			user = connect(t, z.servers[0].Addr(), user.Session, last)
		}
	})
	if err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{"b,16020,2: back", "2 of 2 clients are back"} {
		if !slices.ContainsFunc(lines, func(line string) bool { return strings.Contains(line, want) }) {
			t.Errorf("it does not say %q", want)
		}
	}
	got, _ := readTree(t, z.servers[0].Addr())
	delete(before, string(znode.Config)) // it names the ensemble
	delete(got, string(znode.Config))
	expectSameTree(t, got, before)
	if _, err := server.Set("/first/rs/b,16020,2", []byte("moved"), 0); err != nil {
		t.Errorf("a client that came back by itself: %v", err)
	}
	if _, err := user.Do(wire.Op{Code: wire.SetData, Path: "/first/rs/a,16020,1", Data: []byte("moved"), Version: 0}); err != nil {
		t.Error(err)
	}

	newClient := connect(t, z.servers[0].Addr(), former.Session{Timeout: timeout}, 0)
	createSampleZnodes(t, newClient, "/second")
	before, last = readTree(t, z.servers[0].Addr())
	if err := m.Leave(t.Context(), z.servers, func(line string) { t.Log(line) }); err != nil {
		t.Fatal(err)
	}
	got, _ = readTree(t, z.servers[1].Addr())
	delete(before, string(znode.Config))
	delete(got, string(znode.Config))
	expectSameTree(t, got, before)
	if _, err := server.Set("/first/rs/b,16020,2", []byte("back"), 1); err != nil {
		t.Errorf("a client that came back by itself: %v", err)
	}
	for _, c := range []*former.Client{user, newClient} {
		if _, err := connect(t, z.servers[2].Addr(), c.Session, last).Do(wire.Op{Code: wire.CloseSession}); err != nil {
			t.Error(err)
		}
	}
	if now, _ := readTree(t, z.servers[0].Addr()); now["/first/rs/a,16020,1"].Path != "" ||
		now["/second/rs/a,16020,1"].Path != "" ||
		now["/first/rs/b,16020,2"].Path == "" {
		t.Error("ephemeral znodes did not go with their sessions, or went with others")
	}
}

// join starts an `hquorum join` that will serve at the address of the ensemble's first server.
func join(t *testing.T, z *zookeepers, args ...string) *peer.Hquorum {
	t.Helper()
	h, err := peer.StartHquorum(t.Context(), peer.HquorumOptions{
		Dir: filepath.Join(peer.Folder(t), "hquorum"), Addr: z.addresses()[0], Join: z.addresses(), Admin: true, Args: args, Progress: func(line string) { t.Log(line) },
	})
	if err != nil {
		t.Fatal(err)
	}
	peer.Own(t, h)
	return h
}

// regionServer returns a client that reconnects to the quorum by itself, as HBase's clients do.
func regionServer(t *testing.T, z *zookeepers) *zk.Conn {
	t.Helper()
	client, _, err := zk.Connect(z.addresses(), timeout*time.Millisecond, peer.Silent)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(client.Close)
	if _, err := client.Create("/first/rs/b,16020,2", []byte("here"), zk.FlagEphemeral, zk.WorldACL(zk.PermAll)); err != nil {
		t.Fatal(err)
	}
	return client
}
