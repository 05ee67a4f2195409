//go:build linux

package availability

import (
	"strings"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/hquorum/hquorum/internal/testkit/poll"
	"github.com/hquorum/hquorum/internal/testkit/suite"
)

// TestSlowMemberTellsTheTruth runs an operator's commands on a member that has stepped aside, and then needs it.
func TestSlowMemberTellsTheTruth(t *testing.T) {
	suite.In(t, suite.BadMember)
	t.Parallel()
	q := members.open(t).connect()
	_, err := q.findLeader()
	check(t, err)
	slow, other := q.followers()[0], q.followers()[1:]
	run := func(command string) (string, error) {
		said, err := slow.Command(append([]string{slow.hquorum.Binary()}, strings.Fields(command)...)...).CombinedOutput()
		if alarms.Match(said) {
			t.Errorf("hquorum %s: got\n%s\nwant none of %s", command, said, alarms)
		}
		return strings.Join(strings.Fields(string(said)), " "), err
	}
	admin := " --admin " + slow.admin()
	slow.disk.Slow(300*ms, 900*ms)
	defer slow.disk.Heal()
	poll.Until(t, patience, "the member to step aside", func() bool {
		return slow.process.Load().Said("stepped aside")
	})
	for command, want := range map[string]string{
		"health" + admin: "stepped aside", "status" + admin: slow.name + " is slow",
		"doctor" + admin: "The other members serve", "quorum" + admin: "follower slow",
		"zk --zk " + slow.addr + " create /new": "Created /new",
	} {
		said, _ := run(command) // findings set the exit code
		if !strings.Contains(said, want) {
			t.Errorf("hquorum %s: got %q; want %q", command, said, want)
		}
	}

	var failing errgroup.Group
	failing.Go(func() error { return killed(q.site, other, spell) })
	back := spell
	for began := time.Now(); time.Since(began) < spell; time.Sleep(500 * ms) {
		_, _ = run("quorum" + admin)
		_, err := run("health" + admin)
		if err == nil {
			back = min(back, time.Since(began))
		}
	}
	check(t, failing.Wait())
	atMost(t, "time until the slow member is ready", back, 10*time.Second)
	t.Logf("the slow member was ready after %v", back)
}
