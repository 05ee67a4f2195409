package serverstate

import (
	"cmp"
	"fmt"
	"path"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/payload"
)

// This file decides which departed servers are still expected back. A server is down until it returns or another one
// replaces it. It is absent if it is down, has left since HBase's last start, and has not been cleared at the master.
// It is missing if it is absent, was not drained, and has left recently.

// A server is missed for this long after a failure, and after a normal stop.
const maxFailedAge, maxStoppedAge = 24 * time.Hour, time.Hour

// missedFor returns for how long a server is expected back.
func missedFor(l *hbasemodel.Leaver) time.Duration {
	if l.Failed() {
		return maxFailedAge
	}
	return maxStoppedAge
}

// Missing returns the region servers that are down and still expected, the latest first.
func Missing(s *hbasemodel.Snapshot, now time.Time) []*hbasemodel.Leaver {
	return slices.DeleteFunc(expected(s, now), isMaster)
}

// MissingMasters is like Missing, for active and backup masters.
func MissingMasters(s *hbasemodel.Snapshot, now time.Time) []*hbasemodel.Leaver {
	return slices.DeleteFunc(expected(s, now), func(l *hbasemodel.Leaver) bool { return !isMaster(l) })
}

func isMaster(l *hbasemodel.Leaver) bool {
	return l.Role == hbasemodel.RoleMaster || l.Role == hbasemodel.RoleBackupMaster
}

// expected returns the absent servers that should come back: those that were not drained, and did not leave long ago.
func expected(s *hbasemodel.Snapshot, now time.Time) []*hbasemodel.Leaver {
	return slices.DeleteFunc(Absent(s), func(l *hbasemodel.Leaver) bool {
		return l.Drained || now.Sub(l.Left) >= missedFor(l)
	})
}

// Absent returns the servers that have left since HBase's last start, and are neither back, replaced nor cleared. The
// latest is first. There are none while HBase is shut down.
func Absent(s *hbasemodel.Snapshot) (all []*hbasemodel.Leaver) {
	if s.Cluster.HasHBase() && !s.Cluster.Up {
		return nil
	}
	var cleared []payload.ServerName
	if s.Probes != nil && s.Probes.Master != nil {
		cleared = s.Probes.Master.Cleared
	}
	down := Down(s)
	for _, l := range s.Departures.Rows {
		if down[l] && !l.Left.Before(s.Cluster.UpSince) && !slices.Contains(cleared, l.Server) {
			all = append(all, l)
		}
	}
	return all
}

// Unplanned reports whether a departure cannot have been a normal stop. A master's normal stop can look like a crash.
func Unplanned(l *hbasemodel.Leaver) bool { return l.Failed() && (!l.Crashed || !isMaster(l)) }

// Restored reports whether a server's session ended because the quorum went back to older data.
func Restored(l *hbasemodel.Leaver) bool {
	return l.Cause == hbasemodel.CauseShimDied && l.EndedBy != ""
}

// DepartureOfTerm returns the departure with which a master's term ended.
func DepartureOfTerm(t *hbasemodel.Term) *hbasemodel.Leaver {
	return &hbasemodel.Leaver{
		Role: hbasemodel.RoleMaster, Server: t.Server, Explanation: t.Explanation,
		Departure: hbasemodel.Departure{Left: t.Until, Cause: t.Cause, Crashed: t.Crashed},
	}
}

// DepartureOfEvent reconstructs a departed server from the event of its departure.
func DepartureOfEvent(e hbasemodel.Event) *hbasemodel.Leaver {
	l := &hbasemodel.Leaver{Role: hbasemodel.RoleRegionServer}
	l.Cause, l.Crashed, l.Exit = e.Cause, e.Crashed, e.Exit
	switch at := e.Origin.Path; {
	case e.Kind == hbasemodel.MasterLost, path.Base(at) == "master":
		l.Role = hbasemodel.RoleMaster
	case e.Kind == hbasemodel.BackupLeft, path.Base(path.Dir(at)) == "backup-masters":
		l.Role = hbasemodel.RoleBackupMaster
	}
	return l
}

// variableWords matches the words that differ between servers that abort for one reason, such as names of regions.
var variableWords = regexp.MustCompile(`\S*\d\S*`)

// DepartureKey returns a key that is equal for servers of one role that left for the same reason.
func DepartureKey(l *hbasemodel.Leaver) string {
	reason, _, _ := strings.Cut(l.AbortReason, ";") // the cause that follows names the server's own files
	return fmt.Sprint(l.Role, l.Words(), l.Paused, l.MachineLost.IsZero(), Restored(l),
		variableWords.ReplaceAllString(reason, ""))
}

// location is where a server runs, regardless of the process. Without a port it stands for a host, and without a host
// for the whole cluster.
type location struct {
	host   string
	port   int
	master bool
}

func locationOf(s payload.ServerName, role hbasemodel.Role) location {
	return location{strings.ToLower(s.Host), int(s.Port), role != hbasemodel.RoleRegionServer}
}

// move is a departure that frees a location or, if left is nil, an arrival at a free location.
type move struct {
	when time.Time
	at   location
	left *hbasemodel.Leaver
}

// Down returns the last departure of each server that is neither back nor replaced.
//
// A server that starts is the successor of the last one that left its address, or else its host. It also replaces one
// other server that is down, unless its predecessor was still expected back when that one left. A master replaces only
// a master on its own host.
func Down(s *hbasemodel.Snapshot) map[*hbasemodel.Leaver]bool {
	if len(s.Departures.Rows) == 0 {
		return nil
	}
	a := downTracker{down: map[*hbasemodel.Leaver]bool{}, in: map[location][]*hbasemodel.Leaver{}}
	for _, m := range moves(s) {
		if m.left != nil {
			a.leave(m.at, m.left)
		} else {
			a.arrive(m.at)
		}
	}
	return a.down
}

// downTracker tracks which servers are down. It must be given the moves in chronological order.
type downTracker struct {
	down map[*hbasemodel.Leaver]bool
	in   map[location][]*hbasemodel.Leaver // by address, by host, and all region servers; the latest last
}

func (a downTracker) leave(at location, l *hbasemodel.Leaver) {
	a.down[l] = true
	for _, area := range []location{at, {host: at.host, master: at.master}, {master: at.master}} {
		a.in[area] = append(a.in[area], l)
	}
}

func (a downTracker) arrive(at location) {
	host := location{host: at.host, master: at.master}
	var spareSince time.Time
	if before := cmp.Or(a.latest(at), a.latest(host)); before != nil {
		delete(a.down, before)
		spareSince = before.Left.Add(missedFor(before))
	}
	other := a.latest(host)
	if !at.master && (other == nil || other.Left.Before(spareSince)) {
		other = a.latest(location{})
	}
	if other != nil && !other.Left.Before(spareSince) {
		delete(a.down, other)
	}
}

// latest returns the server that left an area last and is still down, or nil.
func (a downTracker) latest(area location) *hbasemodel.Leaver {
	for all := a.in[area]; len(all) > 0; all = a.in[area] {
		if last := all[len(all)-1]; a.down[last] {
			return last
		}
		a.in[area] = all[:len(all)-1]
	}
	return nil
}

// moves returns the moves in chronological order. At the same time, arrivals come first.
func moves(s *hbasemodel.Snapshot) (all []move) {
	arrived := map[location]time.Time{} // when the earliest process so far started there
	for _, r := range s.RegionServers.Rows {
		arrived[locationOf(r.Server, hbasemodel.RoleRegionServer)] = r.Since
	}
	for _, m := range masters(s) {
		arrived[locationOf(m.Server, hbasemodel.RoleMaster)] = m.Server.StartTime()
	}
	var departures []move
	for _, l := range s.Departures.Rows { // the latest first
		if l.Server.Host == "" || l.Session == 0 && l.Cause == hbasemodel.CauseDeleted { // not a server's znode
			continue
		}
		at := locationOf(l.Server, l.Role)
		switch next, back := arrived[at]; {
		case !back:
			departures = append(departures, move{l.Left, at, l})
		case next.After(l.Left): // otherwise the location was never free
			departures, all = append(departures, move{l.Left, at, l}), append(all, move{next, at, nil})
		}
		// A master may have waited as a backup. Whatever the clocks say, no server arrives after it has left.
		arrived[at] = slices.MinFunc([]time.Time{l.Since, l.Left}, time.Time.Compare)
		if at.master && l.Server.StartTime().Before(arrived[at]) {
			arrived[at] = l.Server.StartTime()
		}
	}
	for at, since := range arrived {
		if at.host != "" && len(departures) > 0 && since.After(departures[len(departures)-1].when) {
			all = append(all, move{since, at, nil})
		}
	}
	slices.SortFunc(all, func(a, b move) int { // so that all members agree
		return cmp.Or(a.when.Compare(b.when), cmp.Compare(a.at.host, b.at.host), a.at.port-b.at.port)
	})
	slices.Reverse(departures)
	all = append(all, departures...)
	slices.SortStableFunc(all, func(a, b move) int { return a.when.Compare(b.when) })
	return all
}
