package serverstate

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/payload"
)

// place is where a server runs, whichever process that is. Without a port it is a host, and without a host the cluster.
type place struct {
	host   string
	port   int
	master bool
}

func placeOf(s payload.ServerName, role hbasemodel.Role) place {
	return place{strings.ToLower(s.Host), int(s.Port), role != hbasemodel.RoleRegionServer}
}

// move is a departure that frees a place, or else an arrival at a free place.
type move struct {
	when time.Time
	at   place
	left *hbasemodel.Leaver
}

// Down returns the last departure of each server that is neither back nor replaced.
//
// A server that starts succeeds the last one that left its address, or else its host. Unless that one was still missed
// when another server left, it replaces the other one, too. A master replaces only one on its own host.
func Down(s *hbasemodel.Snapshot) map[*hbasemodel.Leaver]bool {
	if len(s.Departures.Rows) == 0 {
		return nil
	}
	a := absences{down: map[*hbasemodel.Leaver]bool{}, in: map[place][]*hbasemodel.Leaver{}}
	for _, m := range moves(s) {
		if m.left != nil {
			a.leave(m.at, m.left)
		} else {
			a.arrive(m.at)
		}
	}
	return a.down
}

// absences follows which servers are down, through moves in chronological order.
type absences struct {
	down map[*hbasemodel.Leaver]bool
	in   map[place][]*hbasemodel.Leaver // by address, by host, and all region servers; the latest last
}

func (a absences) leave(at place, l *hbasemodel.Leaver) {
	a.down[l] = true
	for _, area := range []place{at, {host: at.host, master: at.master}, {master: at.master}} {
		a.in[area] = append(a.in[area], l)
	}
}

func (a absences) arrive(at place) {
	host := place{host: at.host, master: at.master}
	var spareSince time.Time
	if before := cmp.Or(a.latest(at), a.latest(host)); before != nil {
		delete(a.down, before)
		spareSince = before.Left.Add(missedFor(before))
	}
	other := a.latest(host)
	if !at.master && (other == nil || other.Left.Before(spareSince)) {
		other = a.latest(place{})
	}
	if other != nil && !other.Left.Before(spareSince) {
		delete(a.down, other)
	}
}

// latest returns the server that left an area last and is still down, or nil.
func (a absences) latest(area place) *hbasemodel.Leaver {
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
	arrived := map[place]time.Time{} // when the earliest process so far started there
	for _, r := range s.RegionServers.Rows {
		arrived[placeOf(r.Server, hbasemodel.RoleRegionServer)] = r.Since
	}
	for _, m := range masters(s) {
		arrived[placeOf(m.Server, hbasemodel.RoleMaster)] = m.Server.StartTime()
	}
	var departures []move
	for _, l := range s.Departures.Rows { // the latest first
		if l.Server.Host == "" || l.Session == 0 && l.Cause == hbasemodel.CauseDeleted { // not a server's znode
			continue
		}
		at := placeOf(l.Server, l.Role)
		switch next, back := arrived[at]; {
		case !back:
			departures = append(departures, move{l.Left, at, l})
		case next.After(l.Left): // otherwise the place was never free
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
