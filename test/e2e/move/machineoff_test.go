package move

import (
	"fmt"
	"net"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// TestMachineIsOff moves while a follower's machine is off, so that nothing answers there. hquorum
// must not assume that the server has stopped, and must move once the operator confirms it.
func TestMachineIsOff(t *testing.T) {
	suite.In(t, suite.Move)
	z := startEnsemble(t)
	m := join(t, z)
	off, others := followerElsewhere(t, z)
	switchOff(t, z, off)
	client := peer.Client(t, others[0].Addr(), timeout*time.Millisecond)
	if _, err := client.Create("/late", nil, 0, zk.WorldACL(zk.PermAll)); err != nil {
		t.Fatal(err)
	}

	err := m.Command(t.Context(), "move", "--data-dir", m.DataDir())
	output := fmt.Sprint(err)
	if !strings.Contains(output, "add --stopped") || strings.Contains(output, "stop the ZooKeepers") {
		t.Errorf("hquorum move: %v; want it to ask for --stopped, and for no step that it cannot finish", err)
	}

	var name string
	for i, s := range z.Voters().Servers {
		if z.servers[i] == off {
			name = "server." + s.ID
		}
	}
	if err := m.Command(t.Context(), "move", "--data-dir", m.DataDir(), "--dry-run", "--stopped", "zk9"); err == nil || !strings.Contains(err.Error(), name) {
		t.Errorf("a name that there is not: %v", err)
	}
	if err := m.Move(t.Context(), others, func(line string) { t.Log(line) }, "--stopped", name); err != nil {
		t.Fatal(err)
	}
	if there, _, err := peer.Client(t, m.Addr(), timeout*time.Millisecond).Exists("/late"); err != nil || !there {
		t.Errorf("what was acknowledged without that server is there: %v, %v", there, err)
	}
}

// followerElsewhere returns a follower that is not at hquorum's address, and the other servers.
func followerElsewhere(t *testing.T, z *zookeepers) (follower *peer.ZooKeeper, others []*peer.ZooKeeper) {
	t.Helper()
	leader := findLeader(t, z)
	for i, s := range z.servers {
		if i > 0 && s != leader && follower == nil {
			follower = s
		} else {
			others = append(others, s)
		}
	}
	return follower, others
}

// switchOff makes a server look as if its machine were off. Its open connections stay open, and new
// ones get no answer because the listen backlog is full.
func switchOff(t *testing.T, z *zookeepers, off *peer.ZooKeeper) {
	t.Helper()
	if err := off.Signal(syscall.SIGSTOP); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = off.Kill() }) // a stopped process cannot exit by itself
	for i, s := range z.Voters().Servers {
		if z.servers[i] != off {
			continue
		}
		for {
			conn, err := net.DialTimeout("tcp", s.Election, time.Second)
			if err != nil {
				return
			}
			t.Cleanup(func() { conn.Close() })
		}
	}
}
