package zetta

import (
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// TestRecipesAreHealthy checks that both recipes in the README yield a cluster that the doctor finds healthy.
func TestRecipesAreHealthy(t *testing.T) {
	suite.In(t, suite.HBase)
	s := raiseServers(t)
	s.expectHealthy(s.quorum.AdminAddr(), s.quorum.Addr())

	dir, clients, dashboard := s.zetta.Dir, peer.FreeAddress(t), peer.FreeAddress(t)
	for name, command := range map[string][]string{
		"serve": {filepath.Join(dir, "bin", "zetta"), "serve", "--data", t.TempDir(), "--listen", clients},
		"dashboard": {
			s.quorum.Binary(), "dashboard", "--zk", clients, "--listen", dashboard, "--hbase-networks", "127.0.0.0/8",
		},
	} {
		p, err := peer.Start(filepath.Join(dir, name+".log"), command...)
		s.must(err)
		peer.EndWith(t, p.Kill)
	}
	s.expectHealthy(dashboard, clients)
}

// expectHealthy waits for HEALTHY at an admin address. The doctor must then succeed there, and at the client port.
func (s *stage) expectHealthy(admin, clients string) {
	s.t.Helper()
	peer.Prints(s.t, patience, s.quorum.Binary(), []string{"status", "--admin", "http://" + admin},
		"HEALTHY: 3 region servers up")
	for _, view := range []string{"--admin=http://" + admin, "--zk=" + clients} {
		out, err := exec.CommandContext(s.t.Context(), s.quorum.Binary(), "doctor", view).CombinedOutput()
		if err != nil {
			s.t.Errorf("doctor %s: got %v and\n%s\nwant the exit code 0", view, err, out)
		}
	}
}
