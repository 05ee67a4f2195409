package dashboard

import (
	"cmp"
	"fmt"
	"time"

	"github.com/hquorum/hquorum/hbasemodel"
)

// dependencies declares what the costly cards depend on: those for which HBase's servers or the history's files are
// read. All other cards depend on what the monitor has in memory, and a stream draws them whenever that changes.
//
// The hash of a costly card is that of its dependency, which is cheap to compute. A stream never draws such a card. It
// notifies the browser that the card is outdated, and the browser fetches the page again.
var dependencies = map[string]func(*pageView) string{
	"schema":         (*pageView).tableDependency,
	"regions":        (*pageView).tableDependency,
	"spread":         (*pageView).tableDependency,
	"server-regions": (*pageView).serverDependency,
	"no-table":       (*pageView).tableDependency,
	"incident":       (*pageView).incidentDependency,
	"changes":        (*pageView).changesDependency,
	"no-moment":      func(*pageView) string { return "" },
}

// Time is a dependency, too. A split, a move or a new schema changes no znode, and an outage grows without an event.
const (
	maxTableAge    = 20 * time.Second
	maxIncidentAge = time.Minute
)

// tableDependency covers the table's state, the servers, and the location of hbase:meta. Each change is an event.
func (v *pageView) tableDependency() string {
	return fmt.Sprintln(v.lastEvent, v.State.Phase, v.Troubles(), v.now.Truncate(maxTableAge).Unix())
}

// serverDependency covers the process at the server's address, and the reports. Another member may have the regions.
func (v *pageView) serverDependency() string {
	var name string
	if r := v.liveRegionServer(); r != nil {
		name = r.Name
	}
	return fmt.Sprintln(name, v.State.Hidden, cmp.Or(v.Reports(), &hbasemodel.Reports{}).At.UnixMilli())
}

// incidentDependency covers the events of HBase and of the quorum, and the verdict. It asks the present, even if the
// page is read from the history.
func (v *pageView) incidentDependency() string {
	present := v.board.l.Latest()
	for _, e := range present.Model().Events(max(v.lastEvent, 1)-1, 1).Events {
		if v.board.l.IsPast() && e.Time.After(v.now) {
			return "outdated" // it has happened while the history was read
		}
	}
	var verdict string
	if found, err := present.Anomalies(v.Cluster); err == nil {
		verdict = string(found.Verdict.State) + found.Verdict.Text // its headline may count seconds
	}
	members := len(present.MemberEntries(time.Time{}, v.now))
	return fmt.Sprintln(v.lastEvent, present.State().Phase, verdict, members, v.now.Truncate(maxIncidentAge).Unix())
}

// isCostly reports whether a card is drawn only when its page is fetched.
func isCostly(card string) bool { return dependencies[card] != nil }

// A card is deferred if it takes long to draw, and the rest of its page is useful without it. The page first has a
// placeholder, whose hash is the revision followed by deferredMark. The stream therefore reports the card as outdated,
// and the browser fetches the page again, with completeParameter.
const deferredMark, completeParameter = "-", "complete"

func (v *pageView) defers(card string) bool {
	return card == "changes" && v.readsRecent() && !v.complete
}

// revision returns the hash that a costly card has if it is drawn now.
func (v *pageView) revision(card string) string { return hash([]byte(dependencies[card](v))) }
