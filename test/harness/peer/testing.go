package peer

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"log"
	"net"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/hquorum/hquorum/internal/testkit/poll"
	"github.com/hquorum/hquorum/internal/testkit/porttest"
	"github.com/hquorum/hquorum/internal/testkit/suite"
)

// This file has the helpers that tie peers and clients to a test: they fail the test on errors, and clean up when it
// ends.

// Serve starts a quorum of n hquorums, and stops it when t has ended. Several servers are members of a cluster, unless
// the options name an external etcd. If t fails, their data and logs are kept.
func Serve(t testing.TB, n int, options HquorumOptions) []*Hquorum {
	t.Helper()
	start := StartHquorumCluster
	if n == 1 || len(options.EtcdEndpoints) > 0 {
		start = StartHquorums
	}
	servers, err := start(t.Context(), n, options)
	if err != nil {
		t.Fatal(err)
	}
	for _, s := range servers {
		Own(t, s)
		t.Cleanup(func() {
			if t.Failed() {
				s.keep = true
				t.Logf("data and log are kept in %s", s.Dir)
			}
		})
	}
	return servers
}

// Need ends t unless err is nil. It passes errors.ErrUnsupported to suite.Lacks, as a prerequisite that the machine
// lacks.
func Need(t testing.TB, err error) {
	t.Helper()
	if errors.Is(err, errors.ErrUnsupported) {
		suite.Lacks(t, err)
	}
	if err != nil {
		t.Fatal(err)
	}
}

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

// FreeAddress returns a free loopback address as host:port.
func FreeAddress(t testing.TB) string {
	t.Helper()
	return porttest.Address(t)
}

// Client returns a go-zookeeper client of addr that is closed when t ends. It returns before the session is
// established, since every request waits for that anyway.
func Client(t testing.TB, addr string, session time.Duration) *zk.Conn {
	t.Helper()
	return ClientThrough(t, net.DialTimeout, addr, session)
}

// ClientThrough is like Client, but connects with dial.
func ClientThrough(t testing.TB, dial zk.Dialer, addr string, session time.Duration) *zk.Conn {
	t.Helper()
	client, _, err := zk.Connect([]string{addr}, session, zk.WithDialer(dial), Silent)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(client.Close)
	return client
}

// Prints runs a command repeatedly, at least once, and fails unless it prints all of want in time.
func Prints(t testing.TB, within time.Duration, binary string, args []string, want ...string) {
	t.Helper()
	poll.UntilNil(t, within, fmt.Sprint(args), func() error {
		out, _ := exec.CommandContext(t.Context(), binary, args...).CombinedOutput() // only the output matters
		got := strings.Join(strings.Fields(string(out)), " ")
		if slices.ContainsFunc(want, func(part string) bool { return !strings.Contains(got, part) }) {
			return fmt.Errorf("got\n%s\nwant %q", out, want)
		}
		return nil
	})
}

// Logged waits up to a minute for a line in h's log that contains all of parts, and returns it. It fails t if there is
// none.
func Logged(t testing.TB, h *Hquorum, parts ...string) string {
	t.Helper()
	lacks := func(line string) bool {
		return slices.ContainsFunc(parts, func(part string) bool { return !strings.Contains(line, part) })
	}
	var line string
	err := poll.For(context.Background(), time.Minute, "a line in the log", func(context.Context) error {
		all, err := os.ReadFile(h.LogFile)
		for line = range strings.SplitSeq(string(all), "\n") {
			if !lacks(line) {
				return nil
			}
		}
		return cmp.Or(err, poll.ErrNotYet)
	})
	if err != nil {
		t.Errorf("%v; got\n%s\nwant a line with %q", err, h.LogTail(30), parts)
		return ""
	}
	return line
}

// Silent is an option for zk.Connect. It discards the client's log, which would bury the cause of a failure.
func Silent(c *zk.Conn) { c.SetLogger(log.New(io.Discard, "", 0)) }

// OnEachExternal runs a subtest on each kind of external store: three members of etcd, and three of PD.
func OnEachExternal(t *testing.T, test func(t *testing.T, members []*Etcd, endpoints []string)) {
	run := func(t *testing.T, members []*Etcd) {
		var endpoints []string
		for _, m := range members {
			endpoints = append(endpoints, m.Endpoint())
		}
		test(t, members, endpoints)
	}
	t.Run("etcd", func(t *testing.T) {
		members, err := StartEtcdCluster(t.Context(), 3, nil)
		if err != nil {
			t.Fatal(err)
		}
		for _, m := range members {
			Own(t, m)
		}
		run(t, members)
	})
	t.Run("PD", func(t *testing.T) {
		pd, err := StartPD(t.Context(), PDOptions{Members: 3})
		if err != nil {
			t.Fatal(err)
		}
		EndWith(t, pd.Stop)
		run(t, pd.Members)
	})
}
