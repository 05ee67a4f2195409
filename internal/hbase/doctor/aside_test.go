package doctor

import (
	"strings"
	"testing"
	"time"

	"github.com/hquorum/hquorum/internal/hbase/membership"
)

func TestAdviceForOneBadMember(t *testing.T) {
	const aside = "the server has stepped aside, because its process keeps pausing"
	for name, c := range map[string]struct {
		member       membership.Member
		rule, advice string
	}{
		"aside": {membership.Member{Aside: true, Problem: aside, Unready: aside}, "Q2",
			"The other members serve"},
		"cut off": {membership.Member{Problem: "serves no clients", Unready: "no"}, "Q2", "The member runs"},
		"locked":  {membership.Member{Problem: "hangs", Unready: "no", Hangs: "database"}, "Q2", "Restart this member"},
		"hung disk": {membership.Member{Problem: "serves no clients", Unready: "no", Hangs: "disk"}, "Q2",
			"The member runs"},
		"dead":             {membership.Member{Problem: "does not answer"}, "Q2", "Start the member"},
		"slow disk":        {membership.Member{Up: true, DiskProblem: "slow", DiskFree: 70 << 30}, "Q5", "Keep"},
		"nearly full disk": {membership.Member{Up: true, DiskFree: 1 << 20}, "Q5", "Free some space"},
		"full disk":        {membership.Member{Up: true, DiskProblem: "no space left on device"}, "Q5", "Free"},
	} {
		c.member.Name = "zk3"
		all := []membership.Member{{Name: "zk1", Up: true}, {Name: "zk2", Up: true}, c.member}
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
	for hangs, want := range map[string]string{
		"": "Start the missing members", "disk": "Repair the disks that hang, on zk2 and zk3",
		"database": "Restart zk2 and zk3",
	} {
		all := []membership.Member{{Name: "zk1", Up: true}, {Name: "zk2", Hangs: hangs}, {Name: "zk3", Hangs: hangs}}
		got := ExamineMembers(&membership.Membership{Members: all, Survives: -1}, time.Now())
		survive := hangs != "database" // their data is intact
		if len(got) != 1 || !strings.HasPrefix(got[0].Advice, want) ||
			strings.Contains(got[0].Advice, "member survive") != survive {
			t.Errorf("hung on %q: got %+v; want the advice %q, with `member survive`: %t", hangs, got, want, survive)
		}
	}
}
