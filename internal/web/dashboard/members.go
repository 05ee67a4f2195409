package dashboard

import (
	"cmp"
	"net/netip"
	"slices"
	"time"

	"github.com/hquorum/hquorum/api/apitypes"
	"github.com/hquorum/hquorum/internal/monitor/doctor"
)

// Members returns the quorum's own servers, or nil if they are not known. All cards of a page get the same.
func (v *pageView) Members() *apitypes.Members {
	if v.members == nil {
		v.members = v.board.l.Members()
	}
	return v.members
}

// allFindings returns the cluster's findings together with the quorum's own, as `hquorum doctor` lists them.
func (v *pageView) allFindings() *doctor.Anomalies {
	all := *v.assessment()
	if m := v.Members(); m != nil {
		all.Rows, all.Silenced = slices.Concat(m.Problems, all.Rows), slices.Concat(m.Silenced, all.Silenced)
		slices.SortStableFunc(all.Rows, func(a, b doctor.Anomaly) int { return a.Severity.Rank() - b.Severity.Rank() })
	}
	return &all
}

// MemberAlarm returns the worst finding about the quorum itself, or nil. Pages without a card about the quorum show
// it in a banner.
func (v *pageView) MemberAlarm() *doctor.Anomaly {
	m := v.Members()
	if m == nil || len(m.Problems) == 0 || m.Problems[0].Severity == doctor.Info {
		return nil
	}
	return &m.Problems[0]
}

// ShowsQuorum reports whether one of the page's cards is about the quorum.
func (v *pageView) ShowsQuorum() bool {
	return slices.Contains(v.cards(), "quorum-brief") || slices.Contains(v.cards(), "members")
}

// dashboardLink is where a member's dashboard is. Local means that it listens only on its machine's loopback.
type dashboardLink struct {
	Member, Address string
	Local           bool
}

// Dashboards returns the admin ports of the quorum's members, if there are several.
func (v *pageView) Dashboards() (all []dashboardLink) {
	if m := v.Members(); m != nil && len(m.Members) > 1 {
		for _, member := range m.Members {
			if at, err := netip.ParseAddrPort(member.AdminAddress); member.AdminAddress != "" {
				all = append(all, dashboardLink{member.Name, member.AdminAddress, err == nil && at.Addr().IsLoopback()})
			}
		}
	}
	return all
}

// KnowsMembers reports whether the quorum records its own events.
func (v *pageView) KnowsMembers() bool { return v.board.l.Latest().Members() != nil }

// QuorumAddresses returns the value for hbase.zookeeper.quorum. An address that is not known has a placeholder.
func (v *pageView) QuorumAddresses() (all []string) {
	if m := v.Members(); m != nil && len(m.Members) > 1 {
		for _, member := range m.Members {
			all = append(all, toDial(cmp.Or(member.ClientAddress, "ADDRESS-OF-"+member.Name)))
		}
		return all
	}
	for _, address := range v.About().Servers {
		all = append(all, toDial(address))
	}
	return all
}

// MemberEntries returns the events of the quorum itself, the latest first.
func (v *pageView) MemberEntries() []apitypes.Entry {
	all := v.board.l.MemberEntries(time.Time{}, v.now)
	slices.Reverse(all)
	return all
}

// memberRules returns the rows of the rules about the quorum itself. They are skipped for a ZooKeeper and in the past.
func (v *pageView) memberRules() (rows []ruleRow) {
	members, found := v.Members(), map[string]int{}
	if members != nil {
		for _, p := range slices.Concat(members.Problems, members.Silenced) {
			found[p.Rule]++
		}
	}
	for _, rule := range doctor.MemberRules() {
		rows = append(rows, ruleRow{Rule: rule, Found: found[rule.ID], Blind: members == nil})
	}
	return rows
}
