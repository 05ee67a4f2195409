package peer

import (
	"io"
	"log"
	"net"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/hquorum/hquorum/internal/testkit/porttest"
)

// Own stops p when t has ended, and shows the end of its log if t has failed.
func Own(t testing.TB, p interface {
	Stop() error
	LogTail(lines int) string
}) {
	EndWith(t, func() error {
		if t.Failed() {
			t.Logf("the log of a %T ends with\n%s", p, p.LogTail(30))
		}
		return p.Stop()
	})
}

// EndWith calls end when t has ended, and fails t if that fails.
func EndWith(t testing.TB, end func() error) {
	t.Cleanup(func() {
		if err := end(); err != nil {
			t.Error(err)
		}
	})
}

// Folder returns a fresh folder for logs. It is kept if t fails.
func Folder(t testing.TB) string {
	t.Helper()
	dir, err := os.MkdirTemp("", "hquorum-test-")
	if err != nil {
		t.Fatal(err)
	}
	EndWith(t, func() error {
		if t.Failed() {
			t.Logf("logs are kept in %s", dir)
			return nil
		}
		return os.RemoveAll(dir)
	})
	return dir
}

// FreeAddress is FreePort's with its host.
func FreeAddress(t testing.TB) string {
	t.Helper()
	return porttest.Address(t)
}

// Client returns a go-zookeeper client of addr that is closed when t ends. It does not wait for its session, as every
// request does.
func Client(t testing.TB, addr string, session time.Duration) *zk.Conn {
	t.Helper()
	return ClientThrough(t, net.DialTimeout, addr, session)
}

// ClientThrough is Client over connections that dial makes.
func ClientThrough(t testing.TB, dial zk.Dialer, addr string, session time.Duration) *zk.Conn {
	t.Helper()
	client, _, err := zk.Connect([]string{addr}, session, zk.WithDialer(dial), Silent)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(client.Close)
	return client
}

// Logged returns a line of h's log that has all of parts, for which it waits a minute at the most; t fails if there is
// none.
func Logged(t testing.TB, h *Hquorum, parts ...string) string {
	t.Helper()
	lacks := func(line string) bool {
		return slices.ContainsFunc(parts, func(part string) bool { return !strings.Contains(line, part) })
	}
	for deadline := time.Now().Add(time.Minute); time.Now().Before(deadline); time.Sleep(50 * time.Millisecond) {
		all, err := os.ReadFile(h.LogFile)
		if err != nil {
			t.Fatal(err)
		}
		for line := range strings.SplitSeq(string(all), "\n") {
			if !lacks(line) {
				return line
			}
		}
	}
	t.Errorf("nothing in the log has %q:\n%s", parts, h.LogTail(30))
	return ""
}

// Silent is an option for zk.Connect. It discards the client's log, which would bury the cause of a failure.
func Silent(c *zk.Conn) { c.SetLogger(log.New(io.Discard, "", 0)) }
