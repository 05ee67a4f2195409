package porttest

import (
	"path/filepath"
	"strconv"
	"testing"

	"github.com/hquorum/hquorum/internal/testkit/cachetest"
)

// Test processes that run at the same time choose from different port ranges.
func TestOwnPorts(t *testing.T) {
	port, err := Free()
	if err != nil {
		t.Fatal(err)
	}
	root, err := cachetest.Dir()
	if err != nil {
		t.Fatal(err)
	}
	release, err := cachetest.TryLock(filepath.Join(root, "ports", strconv.Itoa((port-firstPort)/portsPerProcess)))
	if err != nil || release != nil {
		t.Errorf("another process may choose %d too: %v", port, err)
	}
}
