package diff

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/internal/testkit/wire"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// limited are servers with limits, which a few connections reach.
func limited(t *testing.T, kind peer.QuorumKind, properties map[string]string) (oracle, test peer.Quorum) {
	t.Helper()
	if kind == peer.KindZooKeeper {
		t.Skip("the test checks ZooKeeper anyway")
	}
	ctx := t.Context()
	say := peer.Progress(func(line string) { t.Log(line) })
	var cfg strings.Builder
	for key, value := range properties {
		fmt.Fprintf(&cfg, "%s=%s\n", key, value)
	}
	zookeeper, err := peer.StartZooKeeper(ctx, peer.ZooKeeperOptions{Properties: properties, Progress: say})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = zookeeper.Stop() })
	hquorum, err := peer.StartQuorum(ctx, kind, peer.QuorumOptions{ZooCfg: cfg.String(), Progress: say})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = hquorum.Stop() })
	return zookeeper, hquorum
}

// visit asks for a session. Who is sent away at once may see it while it still connects.
func visit(addr string) (conn *wire.Conn, told string) {
	conn, err := wire.Dial(addr)
	if err != nil {
		return nil, "closed"
	}
	request := wire.ConnectRequest{Timeout: 30000, Password: make([]byte, 16), HasReadOnly: true}
	if _, err := conn.Handshake(request.Frame(), replyWait); err != nil {
		_ = conn.Close()
		return nil, "closed"
	}
	return conn, "session"
}

// ask sends an op and says what comes of it.
func ask(conn *wire.Conn, op wire.Op) string {
	if _, err := conn.Write(op.Frame(1)); err != nil {
		return "closed"
	}
	f, err := conn.Read(replyWait)
	if err != nil {
		return "closed"
	}
	return f.Err.String()
}

// TestLimits: what is beyond a limit ends in the same way.
func TestLimits(t *testing.T) {
	suite.In(t, suite.Compare)
	onEachKind(t, compareLimits)
}

func compareLimits(t *testing.T, kind peer.QuorumKind) {
	sessions := func(n int) func(addr string) []string {
		return func(addr string) (all []string) {
			for range n {
				conn, told := visit(addr)
				if all = append(all, told); conn != nil {
					defer conn.Close()
				}
			}
			return all
		}
	}
	for name, c := range map[string]struct {
		properties map[string]string
		do         func(addr string) []string
		want       []string
	}{
		"all connections": {
			map[string]string{"zookeeper.maxCnxns": "3"}, sessions(5), []string{"session", "session", "session", "closed", "closed"},
		},
		"connections at a time": {
			map[string]string{"zookeeper.connection_throttle_tokens": "3", "zookeeper.connection_throttle_fill_time": "3600000"},
			sessions(5), []string{"session", "session", "session", "closed", "closed"},
		},
		"large requests": {
			map[string]string{"zookeeper.largeRequestThreshold": "1000", "zookeeper.largeRequestMaxBytes": "5000"},
			func(addr string) (all []string) {
				for i, size := range []int{900, 3000, 4800, 4800, 5100, 900} {
					conn, told := visit(addr)
					if conn == nil {
						return append(all, told)
					}
					all = append(all, ask(conn, create(fmt.Sprintf("/large-%d", i), strings.Repeat("x", size))), ask(conn, wire.Op{Code: wire.Exists, Path: "/"}))
					if err := conn.Close(); err != nil {
						all = append(all, err.Error())
					}
				}
				return all
			},
			[]string{"ok", "ok", "ok", "ok", "ok", "ok", "ok", "ok", "closed", "closed", "ok", "ok"},
		},
	} {
		t.Run(strings.ReplaceAll(name, " ", "_"), func(t *testing.T) {
			oracle, test := limited(t, kind, c.properties)
			for kind, s := range map[string]peer.Quorum{"ZooKeeper": oracle, "hquorum": test} {
				if got := c.do(s.Addr()); !slices.Equal(got, c.want) {
					t.Errorf("%s: %q, want %q\n%s", kind, got, c.want, s.LogTail(10))
				}
			}
		})
	}
}
