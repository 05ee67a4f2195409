package members

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/hquorum/hquorum/internal/testkit/poll"
	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// TestDamagedMemberReplacesItself flips a bit under a running member, which has no supervisor.
func TestDamagedMemberReplacesItself(t *testing.T) {
	suite.In(t, suite.Faults, suite.Sample, suite.LongRace)
	members := peer.Serve(t, 3, peer.HquorumOptions{})
	leader, followers := leaderOf(t, members)
	victim, want := followers[0], []byte("a value that is easy to find")
	_, err := peer.Client(t, leader.Addr(), 10*time.Second).Create("/precious", want, 0, zk.WorldACL(zk.PermAll))
	check(t, err)

	earlier := func(i int) string { return filepath.Join(victim.DataDir(), fmt.Sprint("damaged-", i)) }
	check(t, os.Mkdir(earlier(1), 0o700), os.Mkdir(earlier(2), 0o700), os.Mkdir(earlier(3), 0o700))
	database := filepath.Join(victim.DataDir(), "etcd", "member", "snap", "db")
	poll.Until(t, time.Minute, "the member to find the damage", func() bool {
		check(t, victim.FlipBits(database, string(want), 0, 1))
		_ = victim.Command(t.Context(), "check", "--data-dir", victim.DataDir()) // the log reports the result
		return victim.Said("damaged")
	})
	counter := startCounters(t, leader)
	poll.Until(t, time.Minute, "the member to distrust its disk", func() bool {
		return victim.Said("has replaced itself 3 times")
	})
	check(t, os.Remove(earlier(1)))
	poll.Until(t, time.Minute, "the member to replace itself", func() bool {
		return victim.Said("keeps its old data in")
	})
	check(t, victim.Ready(t.Context(), time.Minute))
	leaderOf(t, members)
	counter.Await(0)
	counter.Check(victim.Addr())
	if got, _, err := peer.Client(t, victim.Addr(), 10*time.Second).Get("/precious"); err != nil || !bytes.Equal(got, want) {
		t.Errorf("the member serves %q, %v; want %q", got, err, want)
	}
	if aside, _ := filepath.Glob(filepath.Join(victim.DataDir(), "damaged-*", "member")); len(aside) != 1 {
		t.Errorf("it has kept %v, want its old directory", aside)
	}
}
