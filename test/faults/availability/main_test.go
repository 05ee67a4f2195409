//go:build linux

package availability

import (
	"flag"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/hquorum/hquorum/test/harness/lab"
)

var compare = flag.Bool("compare", false, "run every cell of TestTroubles, and on ZooKeeper too")

// TestMain also lets the test binary act as two small programs on the lab's machines.
func TestMain(m *testing.M) {
	lab.EnterDisk()
	flag.Parse()
	if flag.Arg(0) == asProgram {
		printRoster(flag.Arg(1))
		return
	}
	m.Run()
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// waitLimit bounds every wait for something that must happen eventually.
const waitLimit = 2 * time.Minute

// each calls do for all items concurrently.
func each[T any](items []T, do func(T) error) error {
	var group errgroup.Group
	for _, item := range items {
		group.Go(func() error { return do(item) })
	}
	return group.Wait()
}
