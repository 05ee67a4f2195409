package doctor

import (
	"strings"
	"testing"
	"time"

	"github.com/hquorum/hquorum/api/membership"
)

func TestAdviceForOneBadMember(t *testing.T) {
	const unready = membership.Unready | membership.Unexplained
	for name, c := range map[string]struct {
		state        membership.State
		causes       membership.Causes
		free         int64
		rule, advice string
	}{
		"aside":            {membership.Slow, membership.Aside | unready, 0, "Q2", "The other members serve"},
		"cut off":          {membership.Away, membership.Suspended | unready, 0, "Q2", "The member runs"},
		"locked":           {membership.Hung, membership.DatabaseHangs | unready, 0, "Q2", "Restart this member"},
		"hung disk":        {membership.Hung, membership.DiskHangs | unready, 0, "Q2", "The member runs"},
		"dead":             {membership.Down, 0, 0, "Q2", "Start the member"},
		"slow disk":        {membership.Serving, membership.BadDisk, 70 << 30, "Q5", "Keep"},
		"nearly full disk": {membership.Serving, 0, 1 << 20, "Q5", "Free some space"},
		"full disk":        {membership.Serving, membership.BadDisk | membership.DiskFull, 0, "Q5", "Free"},
	} {
		bad := membership.Member{Name: "zk3", Up: c.state == membership.Serving, DiskFree: c.free}
		if bad.Condition = (membership.Condition{State: c.state, Causes: c.causes}); c.causes.Has(membership.BadDisk) {
			bad.DiskProblem = "the disk is bad"
		}
		all := []membership.Member{{Name: "zk1", Up: true}, {Name: "zk2", Up: true}, bad}
		got := EvaluateMembers(&membership.Membership{Members: all}, time.Now())
		if len(got) != 1 || got[0].Rule != c.rule || got[0].Severity != Warning ||
			!strings.HasPrefix(got[0].Advice, c.advice) {
			t.Errorf("%s: got %+v; want one warning of %s, whose advice begins with %q", name, got, c.rule, c.advice)
		}
	}
}

func TestOnlyVotersAreAdvisedToBeRemoved(t *testing.T) {
	m := membership.Membership{Members: []membership.Member{{Name: "zk1", Up: true}, {Name: "zk2"}}}
	for _, want := range []bool{true, false} {
		got := EvaluateMembers(&m, time.Now())
		if len(got) != 1 || strings.Contains(got[0].Advice, "`hquorum member remove`") != want {
			t.Errorf("with etcd %v: got %+v; want one problem, which names `member remove`: %t", m.Etcd, got, want)
		}
		m.Etcd = []membership.EtcdMember{{Up: true}}
	}
}

func TestAdviceWithoutMajority(t *testing.T) {
	for hangs, want := range map[membership.Causes]string{
		0: "Start the missing members", membership.DiskHangs: "Repair the disks that hang, on zk2 and zk3",
		membership.DatabaseHangs: "Restart zk2 and zk3",
	} {
		all := []membership.Member{{Name: "zk1", Up: true}, {Name: "zk2"}, {Name: "zk3"}}
		all[1].Condition.Causes, all[2].Condition.Causes = hangs, hangs
		got := EvaluateMembers(&membership.Membership{Members: all, Survives: -1}, time.Now())
		survive := hangs != membership.DatabaseHangs // their data is intact
		if len(got) != 1 || !strings.HasPrefix(got[0].Advice, want) ||
			strings.Contains(got[0].Advice, "member survive") != survive {
			t.Errorf("causes %b: got %+v; want the advice %q, with `member survive`: %t", hangs, got, want, survive)
		}
	}
}
