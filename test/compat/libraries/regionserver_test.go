package libraries

import (
	"os/exec"
	"strings"
	"testing"

	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// TestRegionServerExample gives the example's own test the ZooKeeper that it cannot start.
func TestRegionServerExample(t *testing.T) {
	suite.In(t, suite.Compat, suite.Sample)
	zookeeper, err := peer.StartZooKeeper(t.Context(), peer.ZooKeeperOptions{})
	if err != nil {
		t.Fatal(err)
	}
	peer.Own(t, zookeeper)
	said, err := exec.CommandContext(t.Context(), "go", "-C", "../../../examples/regionserver", "test",
		"-vet=off", "-v",
		"-run", "^TestZooKeeper$", "-zookeeper", zookeeper.Addr()).CombinedOutput()
	if err != nil || !strings.Contains(string(said), "--- PASS: TestZooKeeper") {
		t.Errorf("got %v, want that TestZooKeeper passes:\n%s", err, said)
	}
}
