package incident

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/hquorum/hquorum/api/apitypes"
	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/base/textfmt"
	"github.com/hquorum/hquorum/internal/monitor/serverstate"
)

// This file groups the servers that left at about the same time, and for the same reason, into losses.

// burstInterval is the longest pause between events that belong together. The sessions of servers that fall silent at
// the same moment expire within a third of their timeout.
const burstInterval = time.Minute

// Losses groups departures. Both departed and the result have the latest first. sessions supply the addresses and
// members of the live servers, and may be nil.
func Losses(s *hbasemodel.Snapshot, departed []*hbasemodel.Leaver, sessions []*hbasemodel.Session) []*apitypes.Loss {
	all, open, down := []*apitypes.Loss{}, map[string]*apitypes.Loss{}, serverstate.Down(s)
	for _, l := range departed {
		why, key := l.Words(), serverstate.DepartureKey(l)
		loss := open[key]
		if loss == nil || loss.Time.Sub(l.Left) > burstInterval {
			loss = &apitypes.Loss{Until: l.Left, Role: l.Role, Why: why}
			loss.Explanation = strings.TrimPrefix(l.Explanation, why+": ")
			open[key], all = loss, append(all, loss)
		}
		loss.Time, loss.Count, loss.Leavers = l.Left, loss.Count+1, append(loss.Leavers, l)
		if down[l] {
			loss.Down++
		}
	}
	absent := map[string]bool{}
	for l := range down {
		absent[address(l)] = true
	}
	for _, loss := range all {
		loss.Who = who(s, loss.Leavers, sessions)
		setStatus(loss, absent)
	}
	return all
}

// When describes when the servers left, and formats times with stamp. The text ends with the time of the last
// departure.
func When(l *apitypes.Loss, stamp func(time.Time) string) string {
	switch {
	case l.Repeated:
		return textfmt.Times(l.Count) + ", last at " + stamp(l.Until)
	case stamp(l.Time) != stamp(l.Until):
		return "between " + stamp(l.Time) + " and " + stamp(l.Until)
	}
	return "at " + stamp(l.Until)
}

// nameless reports whether l is a master whose name is not known, as after a restart of hquorum.
func nameless(l *hbasemodel.Leaver) bool {
	return l.Role == hbasemodel.RoleMaster && l.Server.Host == ""
}

var roleNames = map[hbasemodel.Role]string{
	hbasemodel.RoleMaster: "master", hbasemodel.RoleBackupMaster: "backup master",
	hbasemodel.RoleRegionServer: "region server",
}

// who names departed servers of one role or, if there are many, the failure domain that they share.
func who(s *hbasemodel.Snapshot, departed []*hbasemodel.Leaver, sessions []*hbasemodel.Session) string {
	var names []string
	var affected, others []serverstate.Placement
	seen := map[string]bool{}
	for _, l := range slices.Backward(departed) {
		if name := address(l); !seen[name] {
			seen[name], names = true, append(names, name)
			affected = append(affected, serverstate.Placement{
				Host: l.Server.Host, Address: l.Address, Member: l.Keeper(),
			})
		}
	}
	role, isRegionServer := roleNames[departed[0].Role], departed[0].Role == hbasemodel.RoleRegionServer
	switch {
	case len(names) == 1:
		return role + " " + names[0]
	case len(names) <= maxNames:
		return role + "s " + list(names)
	case !isRegionServer:
		return fmt.Sprintf("%d %ss", len(names), role)
	}
	byID := map[hbasemodel.SessionID]hbasemodel.Session{}
	for _, session := range sessions {
		byID[session.ID] = *session
	}
	for _, r := range s.RegionServers.Rows {
		if session := byID[r.Session]; !seen[r.Server.Address()] {
			other := serverstate.Placement{Host: r.Server.Host, Address: session.Address, Member: session.Keeper()}
			others = append(others, other)
		}
	}
	return serverstate.FindSharedDomains(affected, others).Describe(len(names), "region servers")
}

// lastSignOfLife returns when a server that has left was last known to work. ZooKeeper does not record that, so it is
// estimated from the session timeout.
func lastSignOfLife(l *hbasemodel.Leaver) time.Time {
	switch {
	case l.Cause != hbasemodel.CauseExpired && l.Cause != hbasemodel.CauseShimDied:
		return l.Left
	case !l.Heard.IsZero():
		return l.Heard
	case l.Cause == hbasemodel.CauseShimDied: // its timeout began when its member was missed, not when it was heard
		return l.Left
	}
	return l.Left.Add(-time.Duration(l.TimeoutMs) * time.Millisecond)
}

// setStatus sets Status and Repeated. absent has the addresses of all servers that are down now.
func setStatus(l *apitypes.Loss, absent map[string]bool) {
	servers, again := map[string]bool{}, 0
	for _, server := range l.Leavers {
		name := address(server)
		if !servers[name] && absent[name] {
			again++
		}
		servers[name] = true
	}
	l.Repeated = len(servers) < l.Count
	switch {
	case l.Down > 0 && !slices.ContainsFunc(l.Leavers, func(l *hbasemodel.Leaver) bool { return !l.Drained }):
		l.Status = "drained before"
	case l.Down == len(servers):
		l.Status = "still down"
	case l.Down > 0:
		l.Status = textfmt.Number(l.Down) + " still down"
	case again == len(servers):
		l.Status = "came back, and left again"
	case again > 0:
		l.Status = "came back, and " + textfmt.Number(again) + " left again"
	case !slices.ContainsFunc(l.Leavers, nameless):
		l.Status = "back"
	}
}
