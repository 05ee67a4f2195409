//go:build linux

package availability

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/hquorum/hquorum/internal/testkit/suite"
)

// TestClientsTryEveryAddressOfAName freezes the server at a name's first address. Nothing listens at the name's IPv6
// address.
func TestClientsTryEveryAddressOfAName(t *testing.T) {
	suite.In(t, suite.Availability)
	t.Parallel()
	q := members.open(t)
	hosts, text := filepath.Join(q.dir, "hosts"), "::1 zk.lab.test\n"
	for _, s := range q.servers {
		text += s.IP + " zk.lab.test\n"
	}
	check(t, os.WriteFile(hosts, []byte(text), 0o600))
	withHosts := []string{
		"unshare", "-m", "sh", "-c", `mount --bind "$0" /etc/hosts && GODEBUG=netdns=go exec "$@"`, hosts,
	}
	check(t, q.servers[0].process.Load().Signal(syscall.SIGSTOP))
	check(t, each(q.servers[1:], (*server).ready))
	binary, zk := q.servers[0].hquorum.Binary(), "--zk=zk.lab.test"
	for _, command := range slices.Repeat([][]string{ // each run chooses at random
		{binary, "zk", zk, "ls", "/"},
		{binary, "elect", "campaign", zk, "--server", q.outside.IP + ",1", "--cluster", "/job", "--", "true"},
		{binary, "tree", zk},
		{os.Args[0], asProgram, "zk.lab.test"},
	}, 5) {
		got, err := q.outside.Command(slices.Concat(withHosts, command)...).CombinedOutput()
		if err != nil || strings.Contains(string(got), "no server") {
			t.Errorf("%s: got %q, %v; want it to use another address", command[1], got, err)
		}
	}
}
