//go:build linux

package availability

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/hquorum/hquorum/internal/testkit/poll"
	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// TestLockedMemberTakesNobodyAlong locks a follower's database for good, and fills those of the others until they must
// defragment. That takes each of them through its turn, and through a handover. Then it follows the doctor's advice.
func TestLockedMemberTakesNobodyAlong(t *testing.T) {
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
	poll.UntilNil(t, patience, "the doctor's advice", func() error {
		said := strings.Join(strings.Fields(q.leader.ask("doctor")), " ")
		if !strings.Contains(said, victim.name+" hangs") || !strings.Contains(said, "Restart this member") ||
			strings.Contains(said, "by itself") {
			return errors.Join(q.leader.write(nil), errors.New(said))
		}
		return nil
	})

	client := peer.Client(t, q.leader.addr, 40*time.Second)
	_, err = client.Create("/large", nil, 0, zk.WorldACL(zk.PermAll))
	check(t, err)
	poll.Until(t, patience, "a full database", func() bool {
		_, err := client.Set("/large", make([]byte, largeBytes), -1)
		return err != nil
	})
	stays := func() {
		if leads, _ := victim.leads(t.Context()); leads {
			t.Fatal("the locked member leads; want it never to be chosen")
		}
	}
	for _, s := range sound {
		poll.Until(t, 2*patience, s.name+" to defragment", func() bool {
			stays()
			return s.process.Load().Said("database file defragmented")
		})
	}
	check(t, each(sound, (*server).ready))
	stays()
	if said, err := victim.Command(victim.hquorum.Binary(), "health", "--alive", "--admin", victim.admin()).
		CombinedOutput(); err != nil {
		t.Errorf("hquorum health --alive: got %s; want no supervisor to restart it on a guess", said)
	}

	check(t, victim.restart(func(p *peer.Process) error {
		defer victim.disk.Heal()
		if err := terminate(p); p.Alive() { // it cannot close its files, and says so with its exit code
			return err
		}
		return nil
	}))
	check(t, each(q.servers, (*server).ready))
}
