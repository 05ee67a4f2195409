package copies

import (
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// race runs try on new quorums with increasing delays, once for every ten of -rounds.
func race(t *testing.T, try func(q quorum, delay time.Duration)) {
	t.Helper()
	for i := range max(*rounds/10, 1) {
		delay := time.Duration(i%20) * 10 * time.Millisecond
		t.Run(delay.String(), func(t *testing.T) {
			t.Parallel()
			try(start(t), delay)
		})
	}
}

// survive makes m the only member, and leaves all servers stopped.
func (q quorum) survive(m *peer.Hquorum) {
	q.Helper()
	q.each(kill, q.members...)
	q.check(m.Command(q.Context(), "member", "survive", "--data-dir", m.DataDir()))
	q.check(m.Restart(), m.Terminate(20*time.Second))
}

// TestCloneStartsFirst starts a survivor while a clone of its disk is starting.
func TestCloneStartsFirst(t *testing.T) {
	suite.In(t, suite.Copies)
	t.Parallel()
	race(t, func(q quorum, delay time.Duration) {
		a, b, c := q.members[0], q.members[1], q.members[2]
		q.create(a, "/precious")
		q.survive(a)
		q.restore(b, a.DataDir())
		q.restore(c, a.DataDir())
		q.each(launch, c)
		time.Sleep(delay)
		q.each(launch, b, a)
		q.awaitAll()
		q.wantZnode("/precious", true)
		for _, m := range q.members {
			if m.Said("replaces itself at its next start") {
				q.Errorf("%s gave way after it had served; want only one copy to start", m.Option("--name"))
			}
		}
	})
}

// TestSurvivorMoves starts an empty server at a survivor's former address, while another new member is replaying the
// part of the log in which the survivor still had that address.
func TestSurvivorMoves(t *testing.T) {
	suite.In(t, suite.Copies)
	t.Parallel()
	race(t, func(q quorum, delay time.Duration) {
		a, b, c := q.members[0], q.members[1], q.members[2]
		q.create(a, "/precious")
		client := peer.Client(q, a.Addr(), 10*time.Second)
		for range 30 { // so that the replay takes a while
			_, err := client.Set("/precious", make([]byte, 900_000), -1)
			q.check(err)
		}
		client.Close()
		q.survive(a)
		q.restore(c, a.DataDir())
		q.each(wipe, a, b)
		q.check(c.Restart())
		q.each(launch, b)
		time.Sleep(delay)
		q.each(launch, a)
		q.awaitAll()
		q.wantZnode("/precious", true)
	})
}

// TestRehearsedSurvivorDoesNotTakeOver runs `member survive` on one member while the others serve. It must not take
// over when they fall silent later.
func TestRehearsedSurvivorDoesNotTakeOver(t *testing.T) {
	suite.In(t, suite.Copies, suite.RareCommits)
	t.Parallel()
	q := start(t)
	a, b, c := q.members[0], q.members[1], q.members[2]
	q.check(c.Terminate(20*time.Second), c.Command(t.Context(), "member", "survive", "--data-dir", c.DataDir()))
	q.create(a, "/kept")
	q.each(launch, c)
	q.awaitLog(c, "still serves without it")
	q.each(kill, a, b)
	q.each(launch, c)
	if err := c.Ready(t.Context(), 5*time.Second); err == nil {
		t.Fatal("the survivor serves alone; want it to wait for the others")
	}
	q.each(launch, a, b)
	q.awaitAll()
	q.wantZnode("/kept", true)
	if aside, _ := filepath.Glob(filepath.Join(c.DataDir(), "damaged-*", "member")); len(aside) == 0 {
		t.Error("the survivor's data is gone; want it in damaged-*")
	}
}

// TestUnseenSurvivorWins starts a survivor while the others are frozen. Their later writes must be reported as lost,
// and must still be on their disks.
func TestUnseenSurvivorWins(t *testing.T) {
	suite.In(t, suite.Copies, suite.RareCommits)
	t.Parallel()
	q := start(t)
	a, b, c := q.members[0], q.members[1], q.members[2]
	q.create(a, "/old")
	q.check(c.Terminate(20*time.Second), c.Command(t.Context(), "member", "survive", "--data-dir", c.DataDir()))
	q.create(a, "/new")
	q.check(a.Signal(syscall.SIGSTOP), b.Signal(syscall.SIGSTOP), c.Restart())
	q.check(a.Signal(syscall.SIGCONT), b.Signal(syscall.SIGCONT))
	for _, m := range []*peer.Hquorum{a, b} {
		peer.Prints(t, time.Minute, m.Binary(), []string{"health", "--admin", m.AdminAddr()}, "only copy", "aside")
	}
	peer.Prints(t, time.Minute, c.Binary(), []string{"doctor", "--admin", c.AdminAddr()}, "CRITICAL Q10",
		"went back in time")

	q.survive(a)
	q.each(wipe, b, c)
	q.each(launch, a, b, c)
	q.awaitAll()
	q.wantZnode("/new", true)
}

// TestSurvivorKeepsLastWrite kills all members right after a write, whose commit no WAL has recorded yet.
func TestSurvivorKeepsLastWrite(t *testing.T) {
	suite.In(t, suite.Copies, suite.RareCommits)
	t.Parallel()
	q := start(t)
	leader, followers := q.awaitAll()
	_, err := peer.Client(q, leader.Addr(), time.Minute).Create("/last", nil, 0, zk.WorldACL(zk.PermAll))
	q.check(err, leader.Kill(), leader.Command(t.Context(), "check", "--data-dir", leader.DataDir()))
	q.survive(leader)
	q.each(wipe, followers...)
	q.each(launch, q.members...)
	q.awaitAll()
	q.wantZnode("/last", true)
}
