//go:build linux

package availability

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/hquorum/hquorum/internal/testkit/poll"
	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// TestLockedMemberDoesNotBlockTheOthers locks a follower's database permanently, and fills the other members' databases
// until etcd raises an alarm. A member with an alarm then has to wait for its turn and go through a leadership
// transfer. The other one may stay just below the quota, and need not defragment then. Finally the test follows the
// doctor's advice.
func TestLockedMemberDoesNotBlockTheOthers(t *testing.T) {
	suite.In(t, suite.BadMember)
	t.Parallel()
	q := newSite(t, members.size)
	q.diskSize, q.args = largeDisk, []string{"--etcd-quota", "64MiB"}
	members.start(q)
	_, err := q.findLeader()
	check(t, err)
	victim := q.followers()[0]
	sound := without(q.servers, victim)
	victim.disk.DatabaseOnly.Store(true)
	victim.disk.Stalled.Store(true)
	defer victim.disk.Heal()
	poll.UntilNil(t, waitLimit, "the doctor's advice", func() error {
		output := strings.Join(strings.Fields(q.leader.runCommand("doctor")), " ")
		if !strings.Contains(output, victim.name+" hangs") || !strings.Contains(output, "Restart this member") ||
			strings.Contains(output, "by itself") {
			return errors.Join(q.leader.write(nil), errors.New(output))
		}
		return nil
	})

	client := peer.Client(t, q.leader.addr, 40*time.Second)
	_, err = client.Create("/large", nil, 0, zk.WorldACL(zk.PermAll))
	check(t, err)
	poll.Until(t, waitLimit, "a full database", func() bool {
		_, err := client.Set("/large", make([]byte, largeBytes), -1)
		return err != nil
	})
	stays := func() {
		if leads, _ := victim.leads(t.Context()); leads {
			t.Fatal("the locked member leads; want it never to be chosen")
		}
	}
	for _, s := range sound {
		poll.Until(t, 2*waitLimit, s.name+" to see no alarm", func() bool {
			stays()
			return s.process.Load().Said("the database has room again")
		})
	}
	defragmented := func(s *server) bool { return s.process.Load().Said("database file defragmented") }
	if !slices.ContainsFunc(sound, defragmented) {
		t.Error("no member has defragmented its database; want that to have made the room")
	}
	check(t, each(sound, (*server).ready))
	stays()
	if output, err := victim.Command(victim.hquorum.Binary(), "health", "--alive", "--admin", victim.admin()).
		CombinedOutput(); err != nil {
		t.Errorf("hquorum health --alive: got %s; want no supervisor to restart it on a guess", output)
	}

	check(t, victim.restart(func(p *peer.Process) error {
		defer victim.disk.Heal()
		if err := terminate(p); p.Alive() { // it cannot close its files, so its exit code reports a failure
			return err
		}
		return nil
	}))
	check(t, each(q.servers, (*server).ready))
}
