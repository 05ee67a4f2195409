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
	return expected(absent(s, regionServers), now)
}

// MissingMasters is like Missing, for active and backup masters.
func MissingMasters(s *hbasemodel.Snapshot, now time.Time) []*hbasemodel.Leaver {
	return expected(absent(s, allMasters), now)
}

func isMaster(l *hbasemodel.Leaver) bool {
	return l.Role == hbasemodel.RoleMaster || l.Role == hbasemodel.RoleBackupMaster
}

// expected returns the absent servers that should come back: those that were not drained, and did not leave long ago.
func expected(absent []*hbasemodel.Leaver, now time.Time) []*hbasemodel.Leaver {
	return slices.DeleteFunc(absent, func(l *hbasemodel.Leaver) bool {
		return l.Drained || now.Sub(l.Left) >= missedFor(l)
	})
}

// Absent returns the servers that have left since HBase's last start, and are neither back, replaced nor cleared. The
// latest is first. There are none while HBase is shut down.
func Absent(s *hbasemodel.Snapshot) []*hbasemodel.Leaver { return absent(s, regionServers|allMasters) }

func absent(s *hbasemodel.Snapshot, of roles) (all []*hbasemodel.Leaver) {
	if s.Cluster.HasHBase() && !s.Cluster.Up {
		return nil
	}
	var cleared []payload.ServerName
	if s.Probes != nil && s.Probes.Master != nil {
		cleared = s.Probes.Master.Cleared
	}
	for _, l := range down(s, of) {
		if !l.Left.Before(s.Cluster.UpSince) && !slices.Contains(cleared, l.Server) {
			all = append(all, l)
		}
	}
	return all
}

// Unplanned reports whether a departure cannot have been a normal stop. A master's normal stop can look like a crash,
// after which hbase-daemon.sh may delete its znode.
func Unplanned(l *hbasemodel.Leaver) bool {
	died := l.Crashed || l.Cause == hbasemodel.CauseDeleted && l.Connection == hbasemodel.ConnectionEnded
	return l.Failed() && (!died || !isMaster(l))
}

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
	return fmt.Sprint(l.Role, l.Words(), l.Paused, l.MachineLost.IsZero(), Restored(l), l.EndedBy,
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

// roles selects masters, region servers or both. One kind never replaces the other.
type roles uint8

const (
	regionServers roles = 1 << iota
	allMasters
)

func (r roles) has(role hbasemodel.Role) bool {
	if role == hbasemodel.RoleRegionServer {
		return r&regionServers != 0
	}
	return r&allMasters != 0
}

// Down returns the last departure of each server that is neither back nor replaced.
//
// A server that starts is the successor of the last one that left its address, or else its host. It also replaces one
// other server that is down, unless its predecessor was still expected back when that one left. A master replaces only
// a master on its own host.
func Down(s *hbasemodel.Snapshot) map[*hbasemodel.Leaver]bool {
	all := map[*hbasemodel.Leaver]bool{}
	for _, l := range down(s, regionServers|allMasters) {
		all[l] = true
	}
	return all
}

// down is Down for some roles, the latest first. A replay of the history calls it a thousand times.
func down(s *hbasemodel.Snapshot, of roles) (all []*hbasemodel.Leaver) {
	if !slices.ContainsFunc(s.Departures.Rows, func(l *hbasemodel.Leaver) bool { return of.has(l.Role) }) {
		return nil
	}
	departures, arrivals := moves(s, of)
	if !slices.ContainsFunc(departures, func(d departure) bool { return !d.back }) {
		return nil
	}
	slices.SortFunc(arrivals, func(a, b arrival) int {
		if order := a.when.Compare(b.when); order != 0 {
			return order
		}
		return cmp.Or(cmp.Compare(a.at.host, b.at.host), a.at.port-b.at.port) // so that all members agree
	})
	t := downTracker{hosts: map[location]*stack{}}
	for i := len(departures) - 1; i >= 0; i-- {
		for ; len(arrivals) > 0 && !arrivals[0].when.After(departures[i].Left); arrivals = arrivals[1:] {
			t.arrive(arrivals[0].at)
		}
		t.leave(&departures[i])
	}
	for _, a := range arrivals {
		t.arrive(a.at)
	}
	for _, d := range departures {
		if d.down {
			all = append(all, d.Leaver)
		}
	}
	return all
}

// address is the state of a location with a port.
type address struct {
	location
	arrived      time.Time // when the earliest process so far started there, if used is set
	used         bool
	left, onHost *stack // see downTracker.stacks
}

// departure frees an address. back means that another process has started there since.
type departure struct {
	*hbasemodel.Leaver
	at         *address
	back, down bool
}

// arrival takes a free address.
type arrival struct {
	when time.Time
	at   *address
}

// moves returns the departures, the latest first, and the arrivals after the first of them, in any order.
func moves(s *hbasemodel.Snapshot, of roles) (departures []departure, arrivals []arrival) {
	addresses := make(map[location]*address, len(s.RegionServers.Rows))
	addressOf := func(server payload.ServerName, role hbasemodel.Role) *address {
		at := locationOf(server, role)
		a := addresses[at]
		if a == nil {
			a = &address{location: at}
			addresses[at] = a
		}
		return a
	}
	if of.has(hbasemodel.RoleRegionServer) {
		for _, r := range s.RegionServers.Rows {
			a := addressOf(r.Server, hbasemodel.RoleRegionServer)
			a.arrived, a.used = r.Since, true
		}
	}
	if of.has(hbasemodel.RoleMaster) {
		for _, m := range masters(s) {
			a := addressOf(m.Server, hbasemodel.RoleMaster)
			a.arrived, a.used = m.Server.StartTime(), true
		}
	}
	departures, arrivals = make([]departure, 0, len(s.Departures.Rows)), make([]arrival, 0, len(s.Departures.Rows))
	for _, l := range s.Departures.Rows {
		notAServer := l.Server.Host == "" || l.Session == 0 && l.Cause == hbasemodel.CauseDeleted
		if notAServer || !of.has(l.Role) {
			continue
		}
		at := addressOf(l.Server, l.Role)
		switch {
		case !at.used:
			departures = append(departures, departure{Leaver: l, at: at})
		case at.arrived.After(l.Left): // otherwise the address was never free
			departures = append(departures, departure{Leaver: l, at: at, back: true})
			arrivals = append(arrivals, arrival{at.arrived, at})
		}
		// A master may have waited as a backup. Whatever the clocks say, no server arrives after it has left.
		if at.arrived, at.used = l.Since, true; l.Left.Before(l.Since) {
			at.arrived = l.Left
		}
		if at.master && l.Server.StartTime().Before(at.arrived) {
			at.arrived = l.Server.StartTime()
		}
	}
	for _, at := range addresses {
		if at.host != "" && len(departures) > 0 && at.arrived.After(departures[len(departures)-1].Left) {
			arrivals = append(arrivals, arrival{at.arrived, at})
		}
	}
	return departures, arrivals
}

// stack holds the departures from an address, a host or the cluster, the latest last.
type stack []*departure

// latest returns the last departure whose server is still down, or nil.
func (s *stack) latest() *departure {
	for ; len(*s) > 0; *s = (*s)[:len(*s)-1] {
		if last := (*s)[len(*s)-1]; last.down {
			return last
		}
	}
	return nil
}

func (s *stack) push(d *departure) {
	s.latest() // it drops those that are back
	*s = append(*s, d)
}

// downTracker tracks which servers are down. It must be given the moves in chronological order.
type downTracker struct {
	hosts         map[location]*stack
	regionServers stack
}

// stacks returns the departures from an address, and from its host.
func (t *downTracker) stacks(at *address) (left, onHost *stack) {
	if at.left == nil {
		host := location{host: at.host, master: at.master}
		if t.hosts[host] == nil {
			t.hosts[host] = new(stack)
		}
		at.left, at.onHost = new(stack), t.hosts[host]
	}
	return at.left, at.onHost
}

func (t *downTracker) leave(d *departure) {
	left, onHost := t.stacks(d.at)
	left.push(d)
	onHost.push(d)
	if !d.at.master {
		t.regionServers.push(d)
	}
	d.down = true
}

func (t *downTracker) arrive(at *address) {
	left, onHost := t.stacks(at)
	var spareSince time.Time
	if before := cmp.Or(left.latest(), onHost.latest()); before != nil {
		before.down, spareSince = false, before.Left.Add(missedFor(before.Leaver))
	}
	other := onHost.latest()
	if !at.master && (other == nil || other.Left.Before(spareSince)) {
		other = t.regionServers.latest()
	}
	if other != nil && !other.Left.Before(spareSince) {
		other.down = false
	}
}
