package copies

import (
	"os"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/hquorum/hquorum/internal/etcd/bootstrap"
	"github.com/hquorum/hquorum/internal/etcd/datadir"
	"github.com/hquorum/hquorum/internal/testkit/poll"
	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/test/harness/peer"
)

const (
	replaced = "keeps its old data in"
	wentBack = "the quorum has gone back in time"
)

// TestTwoRestored restores two members twice. The third one's writes survive if it starts with them. If it starts
// later, it reports them as lost.
func TestTwoRestored(t *testing.T) {
	suite.In(t, suite.Copies, suite.RareCommits, suite.Sample)
	t.Parallel()
	q := start(t)
	a, b, c := q.members[0], q.members[1], q.members[2]
	q.each(kill, b, c)
	oldB, oldC := q.snapshot(b), q.snapshot(c)
	q.each(launch, b, c)
	q.whole()
	q.create(a, "/today")
	goBack := func() {
		q.each(kill, a, b, c)
		q.restore(b, oldB)
		q.restore(c, oldC)
	}

	goBack()
	q.each(launch, a)
	q.says(a, "the quorum needs 2")
	q.each(launch, b, c)
	q.whole()
	q.has("/today", true)

	goBack()
	q.each(launch, b, c)
	q.ready(b, c)
	q.create(b, "/tomorrow")
	q.each(launch, a)
	q.says(a, wentBack)
	q.whole()
	q.has("/today", false)
	q.has("/tomorrow", true)
	poll.Until(q, time.Minute, "the doctor to report the loss", func() bool {
		err := b.Command(t.Context(), "doctor", "--admin", b.AdminAddr())
		return err != nil && strings.Contains(err.Error(), "Q10")
	})
}

// TestRestoredBesideRunning restores two members so quickly that the third still believes in its leader.
func TestRestoredBesideRunning(t *testing.T) {
	suite.In(t, suite.Copies, suite.RareCommits)
	t.Parallel()
	q := start(t)
	old := map[*peer.Hquorum]string{}
	q.each(kill, q.members...)
	for _, m := range q.members {
		old[m] = q.snapshot(m)
	}
	q.each(launch, q.members...)
	leader, followers := q.whole()
	q.create(followers[0], "/today")
	restored := []*peer.Hquorum{followers[1], leader}
	q.each(kill, restored...)
	for _, m := range restored {
		q.check(wipe(m), os.Rename(old[m], m.DataDir()))
	}
	q.each(launch, restored...)
	q.whole()
	q.has("/today", true)
}

// TestOneMemberHeals gives a follower an old disk, the disk of another member, and a disk that it has missed for one
// start. It must replace itself each time, without a supervisor.
func TestOneMemberHeals(t *testing.T) {
	suite.In(t, suite.Copies, suite.RareCommits, suite.Sample)
	t.Parallel()
	q := start(t)
	leader, followers := q.whole()
	victim, other := followers[0], followers[1]
	for i, step := range []struct {
		why    string
		source *peer.Hquorum
		wipe   bool
	}{{"was rolled back", victim, false}, {"is a copy of", other, false}, {"was removed", victim, true}} {
		q.each(kill, step.source)
		old := q.snapshot(step.source)
		if step.wipe {
			q.each(wipe, victim)
		}
		q.each(launch, step.source)
		q.whole()
		path := "/" + strings.Repeat("x", i+1)
		q.create(victim, path)
		q.each(kill, victim)
		q.restore(victim, old)
		q.each(launch, victim)
		q.says(victim, step.why)
		q.says(victim, replaced)
		if now, _ := q.whole(); now != leader {
			t.Errorf("%s leads; want %s to stay the leader", now.Option("--name"), leader.Option("--name"))
		}
		q.has(path, true)
	}
}

// TestRefusedDataWaitsForAnswers starts a member whose data raft has refused, while the others are too slow to answer.
// If it tried that data again, the same leader would end its process again.
func TestRefusedDataWaitsForAnswers(t *testing.T) {
	suite.In(t, suite.Copies, suite.RareCommits)
	t.Parallel()
	q := start(t)
	leader, followers := q.whole()
	victim, other := followers[0], followers[1]
	q.each(kill, victim)
	refused := bootstrap.Retirement{Reason: "raft has refused it", Unsure: true}
	q.check(datadir.Dir{Path: victim.DataDir()}.Retire(refused))
	q.check(leader.Signal(syscall.SIGSTOP), other.Signal(syscall.SIGSTOP))
	q.each(launch, victim)
	q.says(victim, "waiting: raft has refused it")
	q.check(leader.Signal(syscall.SIGCONT), other.Signal(syscall.SIGCONT))
	q.whole()
}

// TestSurvivorAndClones follows one member's disk: it survives alone, its former peers return, and it is then cloned
// to make three again.
func TestSurvivorAndClones(t *testing.T) {
	suite.In(t, suite.Copies, suite.RareCommits)
	t.Parallel()
	q := start(t)
	a, b, c := q.members[0], q.members[1], q.members[2]
	q.create(a, "/precious")
	q.each(kill, q.members...)
	q.check(a.Command(t.Context(), "member", "survive", "--data-dir", a.DataDir()))
	q.check(a.Restart())
	q.each(launch, b, c)
	q.says(b, "was removed")
	q.says(c, "was removed")

	q.check(a.Terminate(20 * time.Second))
	q.each(launch, b, c)
	for _, m := range []*peer.Hquorum{b, c} {
		q.says(m, "waiting: this member was removed")
		if !m.Alive() || m.Serves() {
			t.Errorf("an old member runs: %t, and serves: %t; want it to run, and not to serve", m.Alive(), m.Serves())
		}
	}

	q.each(kill, b, c)
	clone := q.snapshot(a)
	q.restore(b, clone)
	q.restore(c, clone)
	q.each(launch, c, b, a)
	q.whole()
	q.create(c, "/shared")
	q.has("/precious", true)
	q.has("/shared", true)
}

// TestOtherLists runs a clone with a list of its own, an empty server in nobody's list, and then that server in place
// of a lost member.
func TestOtherLists(t *testing.T) {
	suite.In(t, suite.Copies, suite.RareCommits)
	t.Parallel()
	q := start(t)
	a, b, c := q.members[0], q.members[1], q.members[2]
	q.create(a, "/precious")
	entries := strings.Split(a.Option("--members"), ",")
	moved := "n2=" + peer.FreeAddress(t)

	q.each(kill, c)
	relist(c, moved+",s1="+peer.FreeAddress(t)+",s2="+peer.FreeAddress(t))
	q.each(launch, c)
	q.says(c, "which it does not list")

	q.each(kill, c)
	q.each(wipe, c)
	relist(c, entries[0]+","+moved)
	q.each(launch, c)
	q.says(c, "it does not list "+strings.TrimPrefix(moved, "n2="))

	relist(c, entries[0]+","+entries[1]+","+moved)
	q.each(launch, c)
	q.whole()
	q.has("/precious", true)
	q.each(kill, b)
	poll.Until(q, time.Minute, "two members to take a write", func() bool {
		return c.Command(t.Context(), "zk", "--zk", c.Addr(), "set", "/precious", "x") == nil
	})
}
