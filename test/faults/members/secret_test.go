package members

import (
	"errors"
	"os"
	"testing"
	"time"

	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// TestDoctorFollowsSwitchToSecret asks every member about the peer ports during a switch to the secret, and about
// the secret's file after it.
func TestDoctorFollowsSwitchToSecret(t *testing.T) {
	suite.In(t, suite.Faults)
	old, current := peer.Release(t, peer.LastStatic), peer.Current(t)
	members := peer.Serve(t, 3, peer.HquorumOptions{Binary: old, Static: true, Admin: true})
	check(t, peer.SwitchToSecret(t.Context(), members, func() (err error) {
		check(t, os.Chmod(members[2].Option("--secret-file"), 0o644))
		for _, m := range members {
			m.Replace(current)
			err = errors.Join(err, m.Terminate(20*time.Second))
		}
		check(t, errors.Join(err, members[0].Launch(), members[1].Launch()))
		shows(t, members[0], `peer port is open, without TLS, on n0, n1`, 2, "doctor")
		shows(t, members[1], `peer port is open, without TLS, on n0, n1`, 2, "doctor")
		return members[2].Restart()
	}))
	shows(t, members[0], `On n2, everybody can read the secret`, 2, "doctor")
}
