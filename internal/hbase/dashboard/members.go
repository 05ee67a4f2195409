package dashboard

import (
	"slices"
	"time"

	"github.com/hquorum/hquorum/internal/hbase/doctor"
	"github.com/hquorum/hquorum/internal/hbase/incident"
	"github.com/hquorum/hquorum/internal/hbase/lookout"
)

// Members returns the quorum's own servers, or nil if they are not known.
func (v *pageView) Members() *lookout.Members { return v.board.l.Members() }

// MemberAlarm returns the worst problem of the quorum itself, which the other pages show in a banner, or nil.
func (v *pageView) MemberAlarm() *doctor.Anomaly {
	m := v.Members()
	if m == nil || len(m.Problems) == 0 || m.Problems[0].Severity == doctor.Info || v.Page.path == "quorum" {
		return nil
	}
	return &m.Problems[0]
}

// KnowsMembers reports whether the quorum records its own events.
func (v *pageView) KnowsMembers() bool { return v.board.l.Latest().Members() != nil }

// MemberEntries returns the events of the quorum itself, the latest first.
func (v *pageView) MemberEntries() []incident.Entry {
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
