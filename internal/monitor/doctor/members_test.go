package doctor

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/hquorum/hquorum/api/membership"
)

func TestMemberRulesReportOneBadMember(t *testing.T) {
	now := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	down := membership.Member{Name: "c", Problem: "refuses connections"}
	down.Condition.State = membership.Down
	slow := membership.Member{Name: "c", Problem: "has stepped aside"}
	slow.Condition.State = membership.Slow
	for _, c := range []struct {
		third    membership.Member
		survives int
		want     string
	}{
		{membership.Member{Name: "c", Up: true, DiskFree: 1 << 31, CertificateEnds: now.AddDate(1, 0, 0)}, 1, ""},
		{down, -1, "Q1 critical The quorum has lost its majority. c refuses connections."},
		{down, 0, "Q2 warning Member c is down. c refuses connections. That leaves 2 of 3 members. " +
			"The quorum survives no further failure."},
		{slow, 1, "Q2 warning Member c is out of service. c has stepped aside. That leaves 2 of 3 members."},
		{membership.Member{Name: "c", Up: true, CutFrom: "a"}, 1, "Q2 warning Member c cannot reach a."},
		{
			membership.Member{Name: "c", Up: true, Settings: map[string]string{"guard": "false", "new": "1"}}, 1,
			`Q3 warning --guard differs: "true" on a, "false" on c.`,
		},
		{membership.Member{Name: "c", Up: true, Version: "2"}, 1, `Q4 info The versions differ: "1" on a, "2" on c.`},
		{membership.Member{Name: "c", Up: true, DiskFree: 1 << 20}, 1,
			"Q5 warning On c, the disk has only 1 MiB free."},
		{membership.Member{Name: "c", Up: true, DiskProblem: "the disk is slow"}, 1,
			"Q5 warning On c, the disk is slow."},
		{
			membership.Member{Name: "c", Up: true, DiskFree: 1 << 20, DiskProblem: "the disk is slow"}, 1,
			"Q5 warning On c, the disk has only 1 MiB free, and the disk is slow.",
		},
		{
			membership.Member{Name: "c", Up: true, CertificateEnds: now.AddDate(0, 0, 9)}, 1,
			"Q6 warning On c, a certificate is valid only until 2026-01-10.",
		},
		{membership.Member{Name: "c", Up: true, PortProblem: ":2181 is in use"}, 1,
			"Q7 critical On c, :2181 is in use."},
	} {
		first := membership.Member{Name: "a", Up: true, Version: "1", Settings: map[string]string{"guard": "true"}}
		m := &membership.Membership{Members: []membership.Member{first, {Name: "b", Up: true}, c.third},
			Survives: c.survives}
		var got []string
		for _, a := range EvaluateMembers(m, now) {
			got = append(got, a.Rule+" "+string(a.Severity)+" "+a.Message)
		}
		if strings.Join(got, "\n") != c.want {
			t.Errorf("with %+v: got %q, want %q", c.third, got, c.want)
		}
	}
}

func TestAdviceForAnExternalEtcd(t *testing.T) {
	for _, survives := range []int{-1, 0} {
		m := &membership.Membership{
			Members: []membership.Member{{Name: "a", Up: true}}, Survives: survives,
			Etcd: []membership.EtcdMember{{Endpoint: "pd1:2379", Problem: "does not answer"}},
		}
		if got := EvaluateMembers(m, start); len(got) != 1 || got[0].Advice != startEtcd {
			t.Errorf("%s: got %+v; want one problem with the advice %q", m, got, startEtcd)
		}
	}
}

func TestRulesOfTheWholeQuorum(t *testing.T) {
	now := time.Date(2026, 1, 1, 12, 0, 0, 0, time.UTC)
	lost := func(ago time.Duration) membership.Membership {
		from := now.Add(-30 * time.Hour)
		e := membership.MemberEvent{Time: now.Add(-ago), From: from, To: from.Add(time.Hour)}
		return membership.Membership{Losses: []membership.MemberEvent{e}}
	}
	with := func(b membership.Member) membership.Membership {
		b.Name, b.Up, b.Version = "b", true, "1"
		return membership.Membership{Members: []membership.Member{{Name: "a", Up: true, Version: "1"}, b}}
	}
	for _, c := range []struct {
		m    membership.Membership
		want string
	}{
		{lost(23 * time.Hour), "Q10 critical The quorum went back in time: the writes between " +
			"2025-12-31 06:00:00 UTC and 2025-12-31 07:00:00 UTC are lost."},
		{lost(25 * time.Hour), ""},
		{
			membership.Membership{
				Losses: []membership.MemberEvent{{Time: now, From: now, To: now, Command: "survive"}},
			},
			"Q10 critical The quorum has gone on from one member: writes between 2026-01-01 12:00:00 UTC and " +
				"2026-01-01 12:00:00 UTC may be lost.",
		},
		{with(membership.Member{ClockAheadMs: 1500}), ""},
		{with(membership.Member{ClockAheadMs: -40_000}), "Q11 warning The clock of a is 40 s ahead of the clock of b."},
		{with(membership.Member{Unlisted: true}), "Q12 warning b is a member, but no other member has it in its list."},
		{membership.Membership{Apart: [][]string{{"a", "b"}}}, ""},
		{
			membership.Membership{Apart: [][]string{{"a", "b"}, {"c"}}},
			"Q13 critical The servers belong to 2 different quorums: a, b; c.",
		},
	} {
		var got []string
		for _, a := range EvaluateMembers(&c.m, now) {
			got = append(got, a.Rule+" "+string(a.Severity)+" "+a.Message)
		}
		if strings.Join(got, "\n") != c.want {
			t.Errorf("with %+v: got %q, want %q", c.m, got, c.want)
		}
	}
}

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

func TestOrderOfAListIsNoDifference(t *testing.T) {
	for other, want := range map[string]int{"L3,P6": 0, "P6": 1} {
		m := &membership.Membership{Members: []membership.Member{
			{Settings: map[string]string{"silence": "P6,L3"}}, {Settings: map[string]string{"silence": other}},
		}}
		if got := settingsDiffer(m, time.Time{}); len(got) != want {
			t.Errorf("P6,L3 and %s: got %v; want %d findings", other, got, want)
		}
	}
}

func TestSlowDiskIsOneFinding(t *testing.T) {
	const slow = "the disk is slow"
	away := membership.Condition{State: membership.Away}
	for _, c := range []struct {
		member membership.Member
		want   []string
	}{
		{membership.Member{DiskProblem: slow}, []string{"Q5"}},
		{membership.Member{DiskProblem: slow, Condition: away}, []string{"Q16", "Q5"}},
		{membership.Member{}, []string{"Q16"}},
	} {
		c.member.Name, c.member.Up, c.member.Unready = "zk1", true, "not serving: etcd is slow"
		c.member.Condition.Causes = membership.Unready | membership.Unexplained
		c.member.Condition.Causes |= membership.BadDisk.If(c.member.DiskProblem != "")
		var got []string
		for _, a := range EvaluateMembers(&membership.Membership{Members: []membership.Member{c.member}}, time.Now()) {
			got = append(got, a.Rule)
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%+v: got the rules %q; want %q", c.member, got, c.want)
		}
	}
}
