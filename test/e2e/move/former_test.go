package move

import (
	"os/exec"
	"strings"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/hquorum/hquorum/internal/testkit/poll"
	"github.com/hquorum/hquorum/internal/testkit/suite"
)

// TestRestartedZooKeepersAreReported restarts two ZooKeeper servers after a move, where clients can find them.
// hquorum's log must report them, and so must `hquorum status` until they stop.
func TestRestartedZooKeepersAreReported(t *testing.T) {
	suite.In(t, suite.Move)
	z := startEnsemble(t)
	m := join(t, z)
	if err := m.Move(t.Context(), z.servers, func(line string) { t.Log(line) }); err != nil {
		t.Fatal(err)
	}
	status := func() string {
		cmd := exec.CommandContext(t.Context(), m.Binary(), "status", "--admin", "http://"+m.AdminAddr())
		out, err := cmd.CombinedOutput()
		if len(out) == 0 {
			t.Fatal(err)
		}
		return string(out)
	}
	const named = "runs again at 127.0.0.1"
	if output := status(); strings.Contains(output, named) {
		t.Errorf("none runs: %s", output)
	}
	var starting errgroup.Group
	for _, s := range z.servers[1:] { // hquorum is at the address of the first one
		starting.Go(s.Restart)
	}
	if err := starting.Wait(); err != nil {
		t.Fatal(err)
	}
	poll.Until(t, time.Minute, "status to name them", func() bool { return strings.Contains(status(), named) })
	poll.Until(t, 10*time.Second, "the log to name them", func() bool {
		return m.Said("the ZooKeeper that hquorum replaced is running again at 127.0.0.1")
	})
	for _, s := range z.servers[1:] {
		if err := s.Kill(); err != nil {
			t.Fatal(err)
		}
	}
	poll.Until(t, time.Minute, "status to name them no more", func() bool { return !strings.Contains(status(), named) })
}
