package former_test

import (
	"encoding/json"
	"os/exec"
	"testing"
	"time"

	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// lastWithoutChecksums is the commit of release 1.0.0.
const lastWithoutChecksums = "ca39d41"

// TestUpgradeToChecksums upgrades three servers from 1.0.0 to this build one at a time while clients write,
// then downgrades and upgrades again. Checksums that 1.0.0 has left stale must never count as damage.
func TestUpgradeToChecksums(t *testing.T) {
	suite.In(t, suite.Upgrade, suite.Sample)
	_, current := peer.FirstAndCurrent(t)
	old, err := peer.ReleasedHquorum(t.Context(), lastWithoutChecksums, func(line string) { t.Log(line) })
	if err != nil {
		t.Fatal(err)
	}
	roll := func(t *testing.T, servers []*peer.Hquorum) {
		counters := startCounters(t, servers)
		for _, binary := range []string{current, old, current} {
			for _, s := range servers {
				if err := s.Terminate(20 * time.Second); err != nil {
					t.Error(err)
				}
				if s.Replace(binary); s.Restart() != nil {
					t.Fatalf("the server does not start; want it to serve:\n%s", s.LogTail(10))
				}
				counters.Await(0)
			}
		}
		stopCounters(t, counters, servers[0])
	}
	t.Run("embedded members", func(t *testing.T) {
		t.Parallel()
		servers := start(t, old)
		roll(t, servers)
		for _, s := range servers {
			sealed(t, current, "--data-dir", s.DataDir())
		}
	})
	t.Run("an etcd of its own", func(t *testing.T) {
		t.Parallel()
		etcd := startEtcd(t).Endpoint()
		roll(t, start(t, old, etcd))
		sealed(t, current, "--etcd-endpoints", etcd)
	})
	t.Run("one server", func(t *testing.T) {
		t.Parallel()
		want, dir := expected(t, "format-3"), t.TempDir()
		unpack(t, "testdata/format-3/data.tar.gz", dir+"/data")
		for _, binary := range []string{current, old, current} {
			server := serveWith(t, dir, binary)
			compare(t, server.Addr(), want)
			if err := server.Stop(); err != nil {
				t.Fatal(err)
			}
		}
		sealed(t, current, "--data-dir", dir+"/data")
	})
}

// sealed checks that `hquorum check` finds the data intact and with checksums.
func sealed(t *testing.T, binary string, where ...string) {
	t.Helper()
	said, err := exec.CommandContext(t.Context(), binary, append([]string{"check", "-o", "json"}, where...)...).Output()
	var verdict struct {
		Intact bool
		Tree   struct{ Checksums bool }
	}
	if err != nil || json.Unmarshal(said, &verdict) != nil || !verdict.Intact || !verdict.Tree.Checksums {
		t.Errorf("hquorum check %v = %s, %v; want intact data with checksums", where, said, err)
	}
}
