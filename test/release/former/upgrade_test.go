package former_test

import (
	"crypto/rand"
	"errors"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/hquorum/hquorum/internal/testkit/poll"
	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/test/harness/acked"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// onBothSetups runs test on three members of a release, and on three of its servers on an external etcd.
func onBothSetups(t *testing.T, commit string, test func(*testing.T, []*peer.Hquorum)) {
	o := peer.HquorumOptions{Binary: peer.Release(t, commit), Admin: true}
	t.Run("members", func(t *testing.T) {
		o := o
		o.Secret = []byte(rand.Text() + rand.Text())
		test(t, peer.Serve(t, 3, o))
	})
	t.Run("external etcd", func(t *testing.T) {
		etcd, err := peer.StartEtcd(t.Context(), peer.EtcdOptions{})
		peer.Need(t, err)
		peer.Own(t, etcd)
		o.EtcdEndpoints = []string{etcd.Endpoint()}
		test(t, peer.Serve(t, 3, o))
	})
}

// launchAs restarts a server with another binary, and does not wait until it serves.
func launchAs(t *testing.T, s *peer.Hquorum, binary string) {
	t.Helper()
	s.Replace(binary)
	peer.Need(t, errors.Join(s.Terminate(time.Minute), s.Launch()))
}

// awaitQuorum waits until `hquorum quorum` prints a text.
func awaitQuorum(t *testing.T, binary string, at *peer.Hquorum, want string) {
	t.Helper()
	poll.Until(t, time.Minute, "hquorum quorum to say "+want, func() bool {
		out, _ := exec.CommandContext(t.Context(), binary, "quorum", "--admin", at.AdminAddr()).CombinedOutput()
		return strings.Contains(strings.Join(strings.Fields(string(out)), " "), want)
	})
}

// TestRollingUpgrade takes three servers from the last release to this build and back, while clients write.
func TestRollingUpgrade(t *testing.T) {
	suite.In(t, suite.Upgrade)
	current := peer.Current(t)
	onBothSetups(t, peer.LastRelease, func(t *testing.T, servers []*peer.Hquorum) {
		counters := startCounters(t, servers)
		for _, binary := range []string{current, servers[0].Binary()} {
			for _, s := range servers {
				launchAs(t, s, binary)
				peer.Need(t, s.Ready(t.Context(), time.Minute))
				for _, s := range servers {
					awaitQuorum(t, current, s, "3 of 3")
				}
				counters.Await(0)
			}
		}
		stopCounters(t, counters, servers[0])
	})
}

// TestSkippedReleaseIsNamed stops all servers of 1.7.0 to upgrade them. If one of them returns without the upgrade, the
// others must name it, and go on.
func TestSkippedReleaseIsNamed(t *testing.T) {
	suite.In(t, suite.Upgrade)
	current := peer.Current(t)
	onBothSetups(t, peer.LastStatic, func(t *testing.T, servers []*peer.Hquorum) {
		old, counters := servers[0].Binary(), startCounters(t, servers)
		for _, s := range servers {
			s.Replace(current)
			peer.Need(t, s.Terminate(time.Minute))
		}
		for _, s := range servers {
			peer.Need(t, s.Launch())
		}
		for _, s := range servers {
			awaitQuorum(t, current, s, "3 of 3")
		}
		stopCounters(t, counters, servers[0])

		launchAs(t, servers[2], old)
		awaitQuorum(t, current, servers[0], "runs 1.7.0, which cannot run beside")
		if !servers[0].Serves() {
			t.Error("a server has stopped serving; want an old server not to stop the quorum")
		}
	})
}

func run(t *testing.T, command string, args ...string) {
	t.Helper()
	if out, err := exec.CommandContext(t.Context(), command, args...).CombinedOutput(); err != nil {
		t.Fatalf("%s failed: %v: %s", strings.Join(args[:2], " "), err, out)
	}
}

// startCounters starts one client on each of three servers.
func startCounters(t *testing.T, servers []*peer.Hquorum) *acked.Load {
	t.Helper()
	return acked.Count(t, 3, servers[0].Addr(), servers[1].Addr(), servers[2].Addr())
}

// stopCounters checks that the clients still write and have lost no write and no session, and stops them.
func stopCounters(t *testing.T, counters *acked.Load, at *peer.Hquorum) {
	t.Helper()
	counters.Await(300)
	counters.Check(at.Addr())
	for _, w := range counters.Writers {
		if w.Connections() == 1 {
			t.Errorf("%s has kept its connection; want its server to be replaced", w.Root)
		}
	}
}
