package monitor

import (
	"time"

	"github.com/hquorum/hquorum/api/apitypes"
	"github.com/hquorum/hquorum/internal/base/textfmt"
	"github.com/hquorum/hquorum/internal/hbase/sourceapi"
	"github.com/hquorum/hquorum/internal/monitor/incident"
)

// collectGaps notes in i the parts of its period whose events are missing although there is a history.
func (l *Monitor) collectGaps(f *incident.Facts, i *apitypes.Incident) error {
	type replay interface{ CompleteSince() time.Time }
	if r, is := l.o.Quorum.(replay); is && r.CompleteSince().After(f.From) {
		i.Known = later(i.Known, r.CompleteSince())
		i.Untold = append(i.Untold, "The events of the first "+textfmt.Duration(r.CompleteSince().Sub(f.From))+
			": too much was written since, or a file is damaged. Ask for a report that ends earlier.")
	}
	history, knows := l.o.Quorum.(sourceapi.Outages)
	if !knows {
		return nil
	}
	outages, err := history.Outages(f.From)
	census := l.Latest().o.PeerStatus
	alone := census == nil || len(census.Membership().Members) < 2
	var missing time.Duration
	for _, o := range outages {
		if o.Until.IsZero() || o.Until.After(f.To) {
			o.Until = f.To
		}
		if o.Unwritten || !alone { // while the only server is down, nothing changes
			missing += o.Until.Sub(later(o.From, f.From))
		}
	}
	if missing > 0 {
		i.Untold = append(i.Untold, "What changed during "+textfmt.Duration(missing)+" that this server's history lacks.")
	}
	return err
}
