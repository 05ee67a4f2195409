package condition

import (
	"fmt"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/payload"
)

// A server is missed for this long after a failure, and after a normal stop.
const maxFailedAge, maxStoppedAge = 24 * time.Hour, time.Hour

// place is where a server runs, whichever process that is.
type place struct {
	host   string
	port   int
	master bool
}

func placeOf(s payload.ServerName, role hbasemodel.Role) place {
	return place{strings.ToLower(s.Host), int(s.Port), role != hbasemodel.RoleRegionServer}
}

// Down returns the last departure of each server that is neither back nor replaced. A server at a new address replaces
// one that left before it started, preferably one on its own host. A master replaces only one on its own host.
func Down(s *hbasemodel.Snapshot) map[*hbasemodel.Leaver]bool {
	if len(s.Departures.Rows) == 0 {
		return nil
	}
	arrived := map[place]time.Time{} // when the first process started there
	for _, r := range s.RegionServers.Rows {
		arrived[placeOf(r.Server, hbasemodel.RoleRegionServer)] = r.Since
	}
	for _, m := range append([]*hbasemodel.Master{s.Masters.Active}, s.Masters.Backups...) {
		if m != nil {
			arrived[placeOf(m.Server, hbasemodel.RoleMaster)] = m.Server.StartTime()
		}
	}
	var absent []*hbasemodel.Leaver
	for _, l := range s.Departures.Rows { // the latest first
		if l.Server.Host == "" || l.Session == 0 && l.Cause == hbasemodel.CauseDeleted { // not a server's znode
			continue
		}
		at := placeOf(l.Server, l.Role)
		if _, back := arrived[at]; !back {
			absent = append(absent, l)
		}
		// A master may have waited as a backup. Whatever the clocks say, no server arrives after it has left.
		arrived[at] = slices.MinFunc([]time.Time{l.Since, l.Left}, time.Time.Compare)
		if at.master && l.Server.StartTime().Before(arrived[at]) {
			arrived[at] = l.Server.StartTime()
		}
	}
	absent = unreplaced(absent, arrived, func(p place) place { return place{host: p.host, master: p.master} })
	maps.DeleteFunc(arrived, func(p place, _ time.Time) bool { return p.master })
	absent = unreplaced(absent, arrived, func(p place) place { return place{master: p.master} })
	down := make(map[*hbasemodel.Leaver]bool, len(absent))
	for _, l := range absent {
		down[l] = true
	}
	return down
}

// unreplaced pairs absent servers, the latest first, with later arrivals in the same area. It deletes those arrivals,
// and returns the servers for which there is none.
func unreplaced(
	absent []*hbasemodel.Leaver, arrived map[place]time.Time, area func(place) place,
) (rest []*hbasemodel.Leaver) {
	latestFirst := func(a, b place) int { return arrived[b].Compare(arrived[a]) }
	areas := map[place][]place{}
	for at, since := range arrived {
		if at.host != "" && len(absent) > 0 && since.After(absent[len(absent)-1].Left) {
			areas[area(at)] = append(areas[area(at)], at)
		}
	}
	for _, newcomers := range areas {
		slices.SortFunc(newcomers, latestFirst)
	}
	for _, l := range absent {
		in := area(placeOf(l.Server, l.Role))
		if newcomers := areas[in]; len(newcomers) > 0 && arrived[newcomers[0]].After(l.Left) {
			delete(arrived, newcomers[0])
			areas[in] = newcomers[1:]
		} else {
			rest = append(rest, l)
		}
	}
	return rest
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

// expected returns the servers that are down, and should come back. A server is not expected if it was drained or
// cleared, or left long ago or before HBase's last start, or if HBase is shut down.
func expected(s *hbasemodel.Snapshot, now time.Time) (all []*hbasemodel.Leaver) {
	if s.Cluster.HasHBase() && !s.Cluster.Up {
		return nil
	}
	var cleared []payload.ServerName
	if s.Probes != nil && s.Probes.Master != nil {
		cleared = s.Probes.Master.Cleared
	}
	down := Down(s)
	for _, l := range s.Departures.Rows {
		age := now.Sub(l.Left)
		recent := (age < maxStoppedAge || age < maxFailedAge && l.Failed()) && !l.Left.Before(s.Cluster.UpSince)
		if down[l] && recent && !l.Drained && !slices.Contains(cleared, l.Server) {
			all = append(all, l)
		}
	}
	return all
}

// Unplanned reports whether a departure cannot have been a normal stop. A master's normal stop can look like a crash.
func Unplanned(l *hbasemodel.Leaver) bool { return l.Failed() && (!l.Crashed || !isMaster(l)) }

// EndOf returns how a master left at the end of its term.
func EndOf(t *hbasemodel.Term) *hbasemodel.Leaver {
	return &hbasemodel.Leaver{
		Role: hbasemodel.RoleMaster, Server: t.Server, Explanation: t.Explanation,
		Departure: hbasemodel.Departure{Left: t.Until, Cause: t.Cause, Crashed: t.Crashed},
	}
}

// LeaverOf returns how a server left, from the event of its departure.
func LeaverOf(e hbasemodel.Event) *hbasemodel.Leaver {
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

// particulars matches the words that differ between servers that abort for one reason, such as names of regions.
var particulars = regexp.MustCompile(`\S*\d\S*`)

// Fate returns a key that is equal for servers of one role that left for the same reason.
func Fate(l *hbasemodel.Leaver) string {
	reason, _, _ := strings.Cut(l.AbortReason, ";") // the cause that follows names the server's own files
	return fmt.Sprint(l.Role, l.Words(), l.Paused, l.MachineLost.IsZero(), particulars.ReplaceAllString(reason, ""))
}
