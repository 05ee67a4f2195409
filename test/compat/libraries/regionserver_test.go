package libraries

import (
	"os/exec"
	"strings"
	"testing"

	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// TestRegionServerExample starts a real ZooKeeper for the example's own test, which cannot start one itself.
func TestRegionServerExample(t *testing.T) {
	suite.In(t, suite.Compat, suite.Sample)
	zookeeper, err := peer.StartZooKeeper(t.Context(), peer.ZooKeeperOptions{})
	if err != nil {
		t.Fatal(err)
	}
	peer.Own(t, zookeeper)
	out, err := exec.CommandContext(t.Context(), "go", "-C", "../../../examples/regionserver", "test",
		"-vet=off", "-v",
		"-run", "^TestZooKeeper$", "-zookeeper", zookeeper.Addr()).CombinedOutput()
	if err != nil || !strings.Contains(string(out), "--- PASS: TestZooKeeper") {
		t.Errorf("got %v, want that TestZooKeeper passes:\n%s", err, out)
	}
}
