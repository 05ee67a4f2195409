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
	replacedMessage = "keeps its old data in"
	rollbackMessage = "the quorum has gone back in time"
)

// TestTwoRestoredMembersKeepOrReportNewerWrites restores two members from old copies, twice. The third member's writes
// survive if it starts together with them. If it starts later, it reports its writes as lost.
func TestTwoRestoredMembersKeepOrReportNewerWrites(t *testing.T) {
	suite.In(t, suite.Copies, suite.RareCommits, suite.Sample)
	t.Parallel()
	q := start(t)
	a, b, c := q.members[0], q.members[1], q.members[2]
	q.each(kill, b, c)
	oldB, oldC := q.snapshot(b), q.snapshot(c)
	q.each(launch, b, c)
	q.awaitAll()
	q.create(a, "/today")
	goBack := func() {
		q.each(kill, a, b, c)
		q.restore(b, oldB)
		q.restore(c, oldC)
	}

	goBack()
	q.each(launch, a)
	q.awaitLog(a, "the quorum needs 2")
	q.each(launch, b, c)
	q.awaitAll()
	q.wantZnode("/today", true)

	goBack()
	q.each(launch, b, c)
	q.ready(b, c)
	q.create(b, "/tomorrow")
	q.each(launch, a)
	q.awaitLog(a, rollbackMessage)
	q.awaitAll()
	q.wantZnode("/today", false)
	q.wantZnode("/tomorrow", true)
	poll.Until(q, time.Minute, "the doctor to report the loss", func() bool {
		err := b.Command(t.Context(), "doctor", "--admin", b.AdminAddr())
		return err != nil && strings.Contains(err.Error(), "Q10")
	})
}

// TestRunningMemberKeepsWritesWhenTwoAreRestored restores two members so quickly that the third still believes in its
// leader.
func TestRunningMemberKeepsWritesWhenTwoAreRestored(t *testing.T) {
	suite.In(t, suite.Copies, suite.RareCommits)
	t.Parallel()
	q := start(t)
	old := map[*peer.Hquorum]string{}
	q.each(kill, q.members...)
	for _, m := range q.members {
		old[m] = q.snapshot(m)
	}
	q.each(launch, q.members...)
	leader, followers := q.awaitAll()
	q.create(followers[0], "/today")
	restored := []*peer.Hquorum{followers[1], leader}
	q.each(kill, restored...)
	for _, m := range restored {
		q.check(wipe(m), os.Rename(old[m], m.DataDir()))
	}
	q.each(launch, restored...)
	q.awaitAll()
	q.wantZnode("/today", true)
}

// TestOneMemberHeals gives a follower an old copy of its disk, then another member's disk, and then its own disk after
// it has started once without it. Each time it must replace itself, without a supervisor.
func TestOneMemberHeals(t *testing.T) {
	suite.In(t, suite.Copies, suite.RareCommits, suite.Sample)
	t.Parallel()
	q := start(t)
	leader, followers := q.awaitAll()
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
		q.awaitAll()
		path := "/" + strings.Repeat("x", i+1)
		q.create(victim, path)
		q.each(kill, victim)
		q.restore(victim, old)
		q.each(launch, victim)
		q.awaitLog(victim, step.why)
		q.awaitLog(victim, replacedMessage)
		if now, _ := q.awaitAll(); now != leader {
			t.Errorf("%s leads; want %s to stay the leader", now.Option("--name"), leader.Option("--name"))
		}
		q.wantZnode(path, true)
	}
}

// TestRefusedDataWaitsForAnswers starts a member whose data raft has refused, while the others are too slow to answer.
// If it tried that data again, the same leader would make it exit again.
func TestRefusedDataWaitsForAnswers(t *testing.T) {
	suite.In(t, suite.Copies, suite.RareCommits)
	t.Parallel()
	q := start(t)
	leader, followers := q.awaitAll()
	victim, other := followers[0], followers[1]
	q.each(kill, victim)
	refused := bootstrap.Retirement{Reason: "raft has refused it", Unsure: true}
	q.check(datadir.Dir{Path: victim.DataDir()}.Retire(refused))
	q.check(leader.Signal(syscall.SIGSTOP), other.Signal(syscall.SIGSTOP))
	q.each(launch, victim)
	q.awaitLog(victim, "waiting: raft has refused it")
	q.check(leader.Signal(syscall.SIGCONT), other.Signal(syscall.SIGCONT))
	q.awaitAll()
}

// TestSurvivorRejectsOldPeersAndCanBeCloned follows one member's disk: it survives alone, its former peers return, and
// it is then cloned to make three again.
func TestSurvivorRejectsOldPeersAndCanBeCloned(t *testing.T) {
	suite.In(t, suite.Copies, suite.RareCommits)
	t.Parallel()
	q := start(t)
	a, b, c := q.members[0], q.members[1], q.members[2]
	q.create(a, "/precious")
	q.each(kill, q.members...)
	q.check(a.Command(t.Context(), "member", "survive", "--data-dir", a.DataDir()))
	q.check(a.Restart())
	q.each(launch, b, c)
	q.awaitLog(b, "was removed")
	q.awaitLog(c, "was removed")

	q.check(a.Terminate(20 * time.Second))
	q.each(launch, b, c)
	for _, m := range []*peer.Hquorum{b, c} {
		q.awaitLog(m, "waiting: this member was removed")
		if !m.Alive() || m.Serves() {
			t.Errorf("an old member runs: %t, and serves: %t; want it to run, and not to serve", m.Alive(), m.Serves())
		}
	}

	q.each(kill, b, c)
	clone := q.snapshot(a)
	q.restore(b, clone)
	q.restore(c, clone)
	q.each(launch, c, b, a)
	q.awaitAll()
	q.create(c, "/shared")
	q.wantZnode("/precious", true)
	q.wantZnode("/shared", true)
}

// TestMemberWithAnotherListWaitsUntilItIsCorrected starts a member's data with a different --members list, then an
// empty server that no member lists, and finally that server as the replacement of a lost member.
func TestMemberWithAnotherListWaitsUntilItIsCorrected(t *testing.T) {
	suite.In(t, suite.Copies, suite.RareCommits)
	t.Parallel()
	q := start(t)
	a, b, c := q.members[0], q.members[1], q.members[2]
	q.create(a, "/precious")
	entries := strings.Split(a.Option("--members"), ",")
	moved := "n2=" + peer.FreeAddress(t)

	q.each(kill, c)
	setMembers(c, moved+",s1="+peer.FreeAddress(t)+",s2="+peer.FreeAddress(t))
	q.each(launch, c)
	q.awaitLog(c, "which it does not list")

	q.each(kill, c)
	q.each(wipe, c)
	setMembers(c, entries[0]+","+moved)
	q.each(launch, c)
	q.awaitLog(c, "it does not list "+strings.TrimPrefix(moved, "n2="))

	setMembers(c, entries[0]+","+entries[1]+","+moved)
	q.each(launch, c)
	q.awaitAll()
	q.wantZnode("/precious", true)
	q.each(kill, b)
	poll.Until(q, time.Minute, "two members to take a write", func() bool {
		return c.Command(t.Context(), "zk", "--zk", c.Addr(), "set", "/precious", "x") == nil
	})
}
