package former_test

import (
	"errors"
	"testing"
	"time"

	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// TestUpgradeStraightToSecret changes the release and the configuration of three members in one rolling restart, as
// the new manifests for Kubernetes do.
func TestUpgradeStraightToSecret(t *testing.T) {
	suite.In(t, suite.Upgrade)
	_, current := peer.FirstAndCurrent(t)
	old, err := peer.ReleasedHquorum(t.Context(), lastWithoutChecksums, func(line string) { t.Log(line) })
	if err != nil {
		t.Fatal(err)
	}
	t.Parallel()
	servers := start(t, old)
	counters := startCounters(t, servers)
	err = peer.SwitchToSecret(t.Context(), servers, func() error {
		for _, s := range servers {
			s.Replace(current)
			if err := errors.Join(s.Terminate(20*time.Second), s.Restart()); err != nil {
				return err
			}
			counters.Await(0)
		}
		return nil
	})
	if err != nil {
		t.Error(err)
	}
	stopCounters(t, counters, servers[0])
}
