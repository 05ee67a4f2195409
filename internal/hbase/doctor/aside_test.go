package doctor

import (
	"strings"
	"testing"
	"time"

	"github.com/hquorum/hquorum/internal/hbase/membership"
	"github.com/hquorum/hquorum/internal/member/fitness"
)

func TestAdviceForOneBadMember(t *testing.T) {
	const unready = fitness.Unready | fitness.Unexplained
	for name, c := range map[string]struct {
		state        fitness.State
		causes       fitness.Causes
		free         int64
		rule, advice string
	}{
		"aside":            {fitness.Slow, fitness.Aside | unready, 0, "Q2", "The other members serve"},
		"cut off":          {fitness.Away, fitness.Suspended | unready, 0, "Q2", "The member runs"},
		"locked":           {fitness.Hung, fitness.DatabaseHangs | unready, 0, "Q2", "Restart this member"},
		"hung disk":        {fitness.Hung, fitness.DiskHangs | unready, 0, "Q2", "The member runs"},
		"dead":             {fitness.Down, 0, 0, "Q2", "Start the member"},
		"slow disk":        {fitness.Serving, fitness.BadDisk, 70 << 30, "Q5", "Keep"},
		"nearly full disk": {fitness.Serving, 0, 1 << 20, "Q5", "Free some space"},
		"full disk":        {fitness.Serving, fitness.BadDisk | fitness.DiskFull, 0, "Q5", "Free"},
	} {
		bad := membership.Member{Name: "zk3", Up: c.state == fitness.Serving, DiskFree: c.free}
		if bad.Condition = (fitness.Condition{State: c.state, Causes: c.causes}); c.causes.Has(fitness.BadDisk) {
			bad.DiskProblem = "the disk is bad"
		}
		all := []membership.Member{{Name: "zk1", Up: true}, {Name: "zk2", Up: true}, bad}
		got := ExamineMembers(&membership.Membership{Members: all}, time.Now())
		if len(got) != 1 || got[0].Rule != c.rule || got[0].Severity != Warning ||
			!strings.HasPrefix(got[0].Advice, c.advice) {
			t.Errorf("%s: got %+v; want one warning of %s, whose advice begins with %q", name, got, c.rule, c.advice)
		}
	}
}

func TestOnlyVotersAreAdvisedToBeRemoved(t *testing.T) {
	m := membership.Membership{Members: []membership.Member{{Name: "zk1", Up: true}, {Name: "zk2"}}}
	for _, want := range []bool{true, false} {
		got := ExamineMembers(&m, time.Now())
		if len(got) != 1 || strings.Contains(got[0].Advice, "`hquorum member remove`") != want {
			t.Errorf("with etcd %v: got %+v; want one problem, which names `member remove`: %t", m.Etcd, got, want)
		}
		m.Etcd = []membership.EtcdMember{{Up: true}}
	}
}

func TestAdviceWithoutMajority(t *testing.T) {
	for hangs, want := range map[fitness.Causes]string{
		0: "Start the missing members", fitness.DiskHangs: "Repair the disks that hang, on zk2 and zk3",
		fitness.DatabaseHangs: "Restart zk2 and zk3",
	} {
		all := []membership.Member{{Name: "zk1", Up: true}, {Name: "zk2"}, {Name: "zk3"}}
		all[1].Condition.Causes, all[2].Condition.Causes = hangs, hangs
		got := ExamineMembers(&membership.Membership{Members: all, Survives: -1}, time.Now())
		survive := hangs != fitness.DatabaseHangs // their data is intact
		if len(got) != 1 || !strings.HasPrefix(got[0].Advice, want) ||
			strings.Contains(got[0].Advice, "member survive") != survive {
			t.Errorf("causes %b: got %+v; want the advice %q, with `member survive`: %t", hangs, got, want, survive)
		}
	}
}
