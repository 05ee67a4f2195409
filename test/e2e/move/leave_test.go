package move

import (
	"errors"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/hquorum/hquorum/internal/testkit/poll"
	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/internal/testkit/wire"
	"github.com/hquorum/hquorum/test/harness/peer"
	"github.com/hquorum/hquorum/test/release/former"
)

// TestLeaveSurvivesMistakesAndRestarts moves to hquorum and back while things go wrong: the operator names another
// ZooKeeper's files, the directory is not writable, the operator cancels, and hquorum is restarted after it has left.
func TestLeaveSurvivesMistakesAndRestarts(t *testing.T) {
	suite.In(t, suite.Move, suite.Sample)
	server, err := peer.StartZooKeeper(t.Context(), peer.ZooKeeperOptions{
		Dir: peer.Folder(t), SuperDigest: former.SuperDigest,
		Properties: map[string]string{"file.encoding": "US-ASCII"}, // changes the digests of non-ASCII paths
	})
	if err != nil {
		t.Fatal(err)
	}
	peer.Own(t, server)
	z := &zookeepers{servers: []*peer.ZooKeeper{server}}
	data := filepath.Join(server.Dir, "data")
	first := connect(t, server.Addr(), former.Session{Timeout: timeout}, 0)
	createSampleZnodes(t, first, "/first")
	if _, err := first.Do(wire.Op{Code: wire.CloseSession}); err != nil {
		t.Fatal(err)
	}
	m := join(t, z, "--zk-data-dir", data)
	refuses := func(want string, args ...string) {
		t.Helper()
		if err := m.Command(t.Context(), args...); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("hquorum %q: %v, want %q", args, err, want)
		}
	}
	other := t.TempDir()
	run(t, m.Binary(), "export", "--data-dir", m.DataDir(), other)
	refuses("does not write there", "join", "--zk", server.Addr(), "--zk-data-dir", other, "--data-dir", t.TempDir())
	if err := m.Move(t.Context(), z.servers, func(line string) { t.Log(line) }); err != nil {
		t.Fatal(err)
	}
	run(t, m.Binary(), "stay", "--data-dir", m.DataDir()) // a new session must still be able to move back
	refuses("clients are served as before", "leave", "--data-dir", m.DataDir(), filepath.Join(server.Dir, "zoo.cfg"))
	newClient := connect(t, server.Addr(), former.Session{Timeout: timeout}, 0)

	run(t, m.Binary(), "leave", "--data-dir", m.DataDir(), data)
	run(t, m.Binary(), "stay", "--data-dir", m.DataDir())
	poll.Until(t, time.Minute, "clients to be served again", func() bool {
		c, err := former.Connect(server.Addr(), newClient.Session, 0)
		if err == nil {
			newClient = c
		}
		return err == nil
	})
	const paused = "The quorum stopped to go back to ZooKeeper, and served again after"
	if got := incident(t, m); !strings.Contains(got, paused) {
		t.Errorf("incident = %s; want %q", got, paused)
	}
	last := connect(t, server.Addr(), former.Session{Timeout: timeout}, 0) // it must survive the move back, too
	run(t, m.Binary(), "leave", "--data-dir", m.DataDir(), data)
	if err := m.Stop(); err != nil {
		t.Fatal(err)
	}
	var log syncBuffer
	again := exec.CommandContext(t.Context(), m.Binary(), "serve", "--data-dir", m.DataDir(),
		"--zk", server.Addr(), "--zk-data-dir", data, "--listen", server.Addr())
	again.Stderr = &log
	if err := again.Start(); err != nil {
		t.Fatal(err)
	}
	defer func() { _ = errors.Join(again.Process.Kill(), again.Wait()) }() // the kill causes an error
	poll.Until(t, time.Minute, "hquorum to leave the port to the ZooKeeper", func() bool {
		return log.has("gone back to a ZooKeeper")
	})
	if err := server.Restart(); err != nil {
		t.Fatal(err)
	}
	for _, c := range []*former.Client{newClient, last} {
		connect(t, server.Addr(), c.Session, 0)
	}
}

// syncBuffer collects a process's output.
type syncBuffer struct {
	mu   sync.Mutex
	text strings.Builder
}

// Write implements io.Writer.
func (l *syncBuffer) Write(b []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.Write(b)
}

func (l *syncBuffer) has(text string) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return strings.Contains(l.text.String(), text)
}
