package cli

import (
	"bytes"
	"io"
	"path/filepath"
	"strings"
	"testing"

	"github.com/go-zookeeper/zk"

	"github.com/hquorum/hquorum/internal/monitor/replay"
	"github.com/hquorum/hquorum/internal/storage/memstore"
	"github.com/hquorum/hquorum/internal/testkit/sourcetest"
	"github.com/hquorum/hquorum/internal/zk/datatree"
	"github.com/hquorum/hquorum/internal/zk/persistence"
	"github.com/hquorum/hquorum/internal/zkserver"
	"github.com/hquorum/hquorum/shim/znode"
)

// withServer runs a server on the store while it calls do. history is the directory for its history, or "" for none.
func withServer(t *testing.T, store *memstore.Store, history string, do func(*zk.Conn)) {
	t.Helper()
	server, err := zkserver.New(t.Context(), zkserver.Config{History: zkserver.History{Dir: history}}, store)
	if err != nil {
		t.Fatal(err)
	}
	client := sourcetest.Connect(t, server.Dial)
	do(client)
	client.Close()
	if err := server.Close(); err != nil {
		t.Fatal(err)
	}
}

// runAndCapture runs hquorum with all its commands, and returns what it prints.
func runAndCapture(t *testing.T, args ...string) string {
	t.Helper()
	var out bytes.Buffer
	cmd := Command("")
	cmd.SetOut(&out)
	cmd.SetErr(io.Discard)
	cmd.SetArgs(args)
	if err := cmd.ExecuteContext(t.Context()); err != nil {
		t.Errorf("%s: %v", args, err)
	}
	return out.String()
}

func TestPastShowsADeletedZnode(t *testing.T) {
	dir := t.TempDir()
	var then znode.Zxid
	withServer(t, memstore.New(), dir, func(c *zk.Conn) {
		sourcetest.Create(t, c, "/hbase", "/hbase/master")
		_, stat, err := c.Get("/hbase/master")
		if err != nil {
			t.Fatal(err)
		}
		then = znode.Zxid(stat.Czxid)
		if err := c.Delete("/hbase/master", -1); err != nil {
			t.Fatal(err)
		}
	})
	for words, want := range map[string]string{
		"zk get /hbase/master": "master",
		"tree /hbase":          "master",
		"snapshot save " + filepath.Join(t.TempDir(), "then.snap"): "znodes",
	} {
		args := append(strings.Fields(words), "--zk-data", dir, "--at", replay.Point{Zxid: then}.String())
		if got := runAndCapture(t, args...); !strings.Contains(got, want) {
			t.Errorf("%s: %s", words, got)
		}
	}
}

// TestHistorySurvivesDowntime checks that a server that was down while others wrote still has its earlier history.
func TestHistorySurvivesDowntime(t *testing.T) {
	dir, store := t.TempDir(), memstore.New()
	withServer(t, store, dir, func(c *zk.Conn) { sourcetest.Create(t, c, "/a", "/a/before") })
	withServer(t, store, "", func(c *zk.Conn) { sourcetest.Create(t, c, "/a/meanwhile") })
	withServer(t, store, dir, func(c *zk.Conn) { sourcetest.Create(t, c, "/a/after") })
	got := runAndCapture(t, "history", "/a", "-R", "--zk-data", dir, "--since", "1h ago")
	for name, known := range map[string]bool{"before": true, "meanwhile": false, "after": true} {
		if strings.Contains(got, "/a/"+name) != known {
			t.Errorf("%s: %s", name, got)
		}
	}
}

func TestExportCanBeRead(t *testing.T) {
	dir, tree := t.TempDir(), datatree.New()
	tree.Zxid = 5
	if err := persistence.Write(dir, "", tree); err != nil {
		t.Fatal(err)
	}
	out, warning, err := run(t, nil, "zk", "ls", "/", "--zk-data", dir)
	if err != nil || out != "[zookeeper]\n" || !strings.Contains(warning, "no transaction logs") {
		t.Errorf("got %q, %q, %v; want the root's children and a warning", out, warning, err)
	}
}
