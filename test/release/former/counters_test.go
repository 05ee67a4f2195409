package former_test

import (
	"os/exec"
	"strings"
	"testing"

	"github.com/hquorum/hquorum/test/harness/acked"
	"github.com/hquorum/hquorum/test/harness/peer"
)

func run(t *testing.T, command string, args ...string) {
	t.Helper()
	if said, err := exec.CommandContext(t.Context(), command, args...).CombinedOutput(); err != nil {
		t.Fatalf("%s failed: %v: %s", strings.Join(args[:2], " "), err, said)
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
