package serverstate

import (
	"fmt"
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
	return fmt.Sprint(l.Role, l.Words(), l.Paused, l.MachineLost.IsZero(), Restored(l),
		particulars.ReplaceAllString(reason, ""))
}
