package admin

import (
	"fmt"
	"net"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// TestNoPortOfAQuorum, CVE-2023-44981: whoever reached ZooKeeper's port for other
// servers could become one of them. Here there is no such port: with etcd embedded
// alone a server listens for clients and for operators, and nowhere else.
func TestNoPortOfAQuorum(t *testing.T) {
	suite.In(t, suite.Compat, suite.Sample)
	if _, err := os.Stat("/proc/self/net/tcp"); err != nil {
		suite.Lacks(t, "/proc")
	}
	server := startHquorum(t)
	busy(t, server.Addr())
	want := []string{port(t, server.Addr()), port(t, server.AdminAddr())}
	slices.Sort(want)
	if got := listening(t, server.Pid()); !slices.Equal(got, want) {
		t.Errorf("it listens on %q, wanted are %q", got, want)
	}
}

// TestPortsOfAMember: a member has a peer port, too, and its etcd has none for clients. Only --pprof serves profiles.
func TestPortsOfAMember(t *testing.T) {
	suite.In(t, suite.Compat, suite.Sample)
	if _, err := os.Stat("/proc/self/net/tcp"); err != nil {
		suite.Lacks(t, "/proc")
	}
	t.Parallel()
	members, err := peer.StartHquorumCluster(t.Context(), 3, peer.HquorumOptions{Admin: true})
	if err != nil {
		t.Fatal(err)
	}
	peers := strings.Split(members[0].Option("--members"), ",")
	for i, m := range members {
		peer.Own(t, m)
		_, address, _ := strings.Cut(peers[i], "=")
		want := []string{port(t, m.Addr()), port(t, m.AdminAddr()), port(t, address)}
		if got := listening(t, m.Pid()); !slices.Equal(got, slices.Sorted(slices.Values(want))) {
			t.Errorf("member %d listens on %q; want %q", i, got, want)
		}
	}
	for server, want := range map[*peer.Hquorum]bool{members[0]: false, startHquorum(t, "--pprof"): true} {
		if status, _ := get(t, "http://"+server.AdminAddr()+"/debug/pprof/cmdline"); (status == 200) != want {
			t.Errorf("/debug/pprof/cmdline = %d; want an answer: %v", status, want)
		}
	}
}

func port(t *testing.T, address string) string {
	t.Helper()
	_, port, err := net.SplitHostPort(address)
	if err != nil {
		t.Fatal(err)
	}
	return "tcp " + port
}

// listening are the TCP ports that a process listens on, and its UDP ports.
func listening(t *testing.T, pid int) (ports []string) {
	t.Helper()
	proc := fmt.Sprintf("/proc/%d/", pid)
	own := map[string]bool{}
	descriptors, err := os.ReadDir(proc + "fd")
	if err != nil {
		t.Fatal(err)
	}
	for _, d := range descriptors {
		if target, err := os.Readlink(proc + "fd/" + d.Name()); err == nil {
			own[target] = true
		}
	}
	const local, state, inode = 1, 3, 9
	for _, table := range []string{"tcp", "tcp6", "udp", "udp6"} {
		content, err := os.ReadFile(proc + "net/" + table)
		if err != nil {
			continue // no such protocol on this machine
		}
		kind := strings.TrimSuffix(table, "6")
		for line := range strings.Lines(string(content)) {
			f := strings.Fields(line)
			if len(f) <= inode || !own["socket:["+f[inode]+"]"] || kind == "tcp" && f[state] != "0A" {
				continue
			}
			_, hex, _ := strings.Cut(f[local], ":")
			n, err := strconv.ParseUint(hex, 16, 16)
			if err != nil {
				t.Fatal(err)
			}
			ports = append(ports, fmt.Sprintf("%s %d", kind, n))
		}
	}
	slices.Sort(ports)
	return slices.Compact(ports)
}
