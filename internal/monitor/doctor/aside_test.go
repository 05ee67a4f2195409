package doctor

import (
	"strings"
	"testing"
	"time"

	"github.com/hquorum/hquorum/internal/memberstatus"
)

func TestAdviceForOneBadMember(t *testing.T) {
	const unready = memberstatus.Unready | memberstatus.Unexplained
	for name, c := range map[string]struct {
		state        memberstatus.State
		causes       memberstatus.Causes
		free         int64
		rule, advice string
	}{
		"aside":            {memberstatus.Slow, memberstatus.Aside | unready, 0, "Q2", "The other members serve"},
		"cut off":          {memberstatus.Away, memberstatus.Suspended | unready, 0, "Q2", "The member runs"},
		"locked":           {memberstatus.Hung, memberstatus.DatabaseHangs | unready, 0, "Q2", "Restart this member"},
		"hung disk":        {memberstatus.Hung, memberstatus.DiskHangs | unready, 0, "Q2", "The member runs"},
		"dead":             {memberstatus.Down, 0, 0, "Q2", "Start the member"},
		"slow disk":        {memberstatus.Serving, memberstatus.BadDisk, 70 << 30, "Q5", "Keep"},
		"nearly full disk": {memberstatus.Serving, 0, 1 << 20, "Q5", "Free some space"},
		"full disk":        {memberstatus.Serving, memberstatus.BadDisk | memberstatus.DiskFull, 0, "Q5", "Free"},
	} {
		bad := memberstatus.Member{Name: "zk3", Up: c.state == memberstatus.Serving, DiskFree: c.free}
		if bad.Condition = (memberstatus.Condition{State: c.state, Causes: c.causes}); c.causes.Has(memberstatus.BadDisk) {
			bad.DiskProblem = "the disk is bad"
		}
		all := []memberstatus.Member{{Name: "zk1", Up: true}, {Name: "zk2", Up: true}, bad}
		got := ExamineMembers(&memberstatus.Membership{Members: all}, time.Now())
		if len(got) != 1 || got[0].Rule != c.rule || got[0].Severity != Warning ||
			!strings.HasPrefix(got[0].Advice, c.advice) {
			t.Errorf("%s: got %+v; want one warning of %s, whose advice begins with %q", name, got, c.rule, c.advice)
		}
	}
}

func TestOnlyVotersAreAdvisedToBeRemoved(t *testing.T) {
	m := memberstatus.Membership{Members: []memberstatus.Member{{Name: "zk1", Up: true}, {Name: "zk2"}}}
	for _, want := range []bool{true, false} {
		got := ExamineMembers(&m, time.Now())
		if len(got) != 1 || strings.Contains(got[0].Advice, "`hquorum member remove`") != want {
			t.Errorf("with etcd %v: got %+v; want one problem, which names `member remove`: %t", m.Etcd, got, want)
		}
		m.Etcd = []memberstatus.EtcdMember{{Up: true}}
	}
}

func TestAdviceWithoutMajority(t *testing.T) {
	for hangs, want := range map[memberstatus.Causes]string{
		0: "Start the missing members", memberstatus.DiskHangs: "Repair the disks that hang, on zk2 and zk3",
		memberstatus.DatabaseHangs: "Restart zk2 and zk3",
	} {
		all := []memberstatus.Member{{Name: "zk1", Up: true}, {Name: "zk2"}, {Name: "zk3"}}
		all[1].Condition.Causes, all[2].Condition.Causes = hangs, hangs
		got := ExamineMembers(&memberstatus.Membership{Members: all, Survives: -1}, time.Now())
		survive := hangs != memberstatus.DatabaseHangs // their data is intact
		if len(got) != 1 || !strings.HasPrefix(got[0].Advice, want) ||
			strings.Contains(got[0].Advice, "member survive") != survive {
			t.Errorf("causes %b: got %+v; want the advice %q, with `member survive`: %t", hangs, got, want, survive)
		}
	}
}
