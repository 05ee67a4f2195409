package doctor

import (
	"strings"
	"testing"
	"time"

	"github.com/hquorum/hquorum/api/membership"
)

func TestMemberRules(t *testing.T) {
	now := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	down := membership.Member{Name: "c", Problem: "refuses connections"}
	for _, c := range []struct {
		third    membership.Member
		survives int
		want     string
	}{
		{membership.Member{Name: "c", Up: true, DiskFree: 1 << 31, CertificateEnds: now.AddDate(1, 0, 0)}, 1, ""},
		{down, -1, "Q1 critical The quorum has lost its majority: c refuses connections."},
		{down, 0, "Q2 warning Member c refuses connections. The quorum survives no further failure."},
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
