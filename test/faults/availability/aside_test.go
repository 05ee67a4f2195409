//go:build linux

package availability

import (
	"errors"
	"strings"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/hquorum/hquorum/internal/testkit/poll"
	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// TestSlowMemberReportsItsStateAndServesWhenNeeded runs an operator's commands on a member that has stepped aside, and
// then needs it.
func TestSlowMemberReportsItsStateAndServesWhenNeeded(t *testing.T) {
	suite.In(t, suite.BadMember)
	t.Parallel()
	q := members.open(t).connect()
	_, err := q.findLeader()
	check(t, err)
	slow, other := q.followers()[0], q.followers()[1:]
	run := func(command string) (string, error) {
		words := append([]string{slow.hquorum.Binary()}, strings.Fields(command)...)
		output, err := slow.Command(words...).CombinedOutput()
		return strings.Join(strings.Fields(string(output)), " "), err
	}
	admin := " --admin " + slow.admin()
	slow.disk.Slow(500*ms, 1500*ms)
	defer slow.disk.Heal()
	poll.Until(t, waitLimit, "the member to step aside", func() bool {
		return slow.process.Load().Said("stepped aside")
	})
	time.Sleep(2 * time.Second) // until the commands report it
	for command, want := range map[string]string{
		"health" + admin: "stepped aside", "status" + admin: slow.name + " is slow",
		"doctor" + admin: "The other members serve", "quorum" + admin: "follower slow",
		"zk --zk " + slow.addr + " create /new": "Created /new",
	} {
		output, _ := run(command) // findings set the exit code
		if !strings.Contains(output, want) || alarms.MatchString(output) {
			t.Errorf("hquorum %s: got %q; want %q, and none of %s", command, output, want, alarms)
		}
	}

	var failing errgroup.Group
	failing.Go(func() error { return killed(q.site, other, defaultLength) })
	back := defaultLength
	for began := time.Now(); time.Since(began) < defaultLength; time.Sleep(500 * ms) {
		output, _ := run("quorum" + admin)
		if strings.Contains(output, "no majority") || !strings.Contains(output, " of 3 members") {
			t.Errorf("hquorum quorum: got %q; want a majority, because the leader serves", output)
		}
		_, err := run("health" + admin)
		if err == nil {
			back = min(back, time.Since(began))
		}
	}
	check(t, failing.Wait())
	atMost(t, "time until the slow member is ready", back, 10*time.Second)
	t.Logf("the slow member was ready after %v", back)
}

// TestRestartsBesideDistantMember does the rolling restart of docs/operations.md in a quorum that never reports "3 of
// 3", because one member is far away.
func TestRestartsBesideDistantMember(t *testing.T) {
	suite.In(t, suite.BadMember)
	t.Parallel()
	q := members.open(t).connect()
	_, err := q.findLeader()
	check(t, err)
	remote, near := q.followers()[0], q.followers()[1]
	stop, err := q.lab.Delay(400*ms, remote.Machine)
	check(t, err)
	peer.EndWith(t, stop)
	poll.Until(t, waitLimit, "a slow member", func() bool {
		return strings.Contains(near.runCommand("quorum"), " slow for ")
	})
	w := newWorld(q.site, suite.Seed())
	defer w.close()
	w.startLightLoad()
	for _, s := range []*server{remote, near, q.leader} {
		check(t, s.restart(terminate))
		poll.Until(t, waitLimit, "no member to be down", func() bool {
			_, table, found := strings.Cut(s.runCommand("quorum"), "\nNAME ")
			return found && !strings.Contains(table, " down")
		})
	}
	var got outcome
	check(t, errors.Join(q.awaitServed(&got), w.checkLightLoad()))
	all(noSessionLost, waitsAtMost(defaultLength))(t, &got)
	t.Logf("the longest write took %v", got.write)
}
