package members

import (
	"errors"
	"os"
	"testing"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// TestMembersShareOneVerdict checks that all members report the same verdict on changes made through one of them, also
// after a restart.
func TestMembersShareOneVerdict(t *testing.T) {
	suite.In(t, suite.Faults, suite.Sample, suite.LongRace)
	options := []string{"--hbase-checks=false", "--silence", "M2,R2,R3,R4,R13=rs2"}
	members := peer.Serve(t, 3, peer.HquorumOptions{Admin: true, Args: options})
	hbase := peer.Client(t, members[1].Addr(), 30*time.Second)
	operator := peer.Client(t, members[2].Addr(), 30*time.Second)
	servers := []string{"/hbase/rs/rs1,1,1", "/hbase/rs/rs2,1,1", "/hbase/rs/rs3,1,1", "/hbase/rs/rs4,1,1"}
	create(t, hbase, 0, "/hbase", "/hbase/rs", "/hbase/hbaseid", "/hbase/running", "/hbase/draining")
	create(t, hbase, zk.FlagEphemeral, servers...)
	create(t, hbase, 0, "/hbase/draining/rs1,1,1")
	expect := func(status string, code int, deleted ...string) {
		t.Helper()
		for _, path := range deleted {
			check(t, operator.Delete(path, -1))
		}
		for _, m := range members {
			awaitOutput(t, m, status, 0, "status")
			awaitOutput(t, m, "", code, "doctor")
		}
	}
	restart := func() {
		check(t, members[0].Terminate(30*time.Second))
		check(t, members[0].Restart())
	}
	expect("^UNCHECKED: 4 region servers up", 0)
	expect("^UNCHECKED: 2 of 3 region servers up", 0, servers[0], "/hbase/draining/rs1,1,1", servers[1])
	restart()
	expect("^WARNING: Region server rs3:1 left", 2, servers[2])

	const deletion = `^CRITICAL: /hbase was deleted by session 0x`
	expect(deletion, 3, servers[3], "/hbase/rs", "/hbase/draining", "/hbase/running", "/hbase/hbaseid", "/hbase")
	restart()
	expect(deletion, 3)
	awaitOutput(t, members[1], "/hbase was deleted by", 0, "incident")
	awaitOutput(t, members[1], "/hbase were deleted", 0, "tables")
}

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
		awaitOutput(t, members[0], `peer port is open, without TLS, on n0, n1`, 2, "doctor")
		awaitOutput(t, members[1], `peer port is open, without TLS, on n0, n1`, 2, "doctor")
		return members[2].Restart()
	}))
	awaitOutput(t, members[0], `On n2, everybody can read the secret`, 2, "doctor")
}
