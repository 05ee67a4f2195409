package dashboard

import (
	"errors"
	"sort"
	"time"

	"github.com/hquorum/hquorum/api/apitypes"
	"github.com/hquorum/hquorum/internal/base/textfmt"
	"github.com/hquorum/hquorum/internal/monitor"
	"github.com/hquorum/hquorum/internal/monitor/doctor"
	"github.com/hquorum/hquorum/internal/monitor/report"
)

// incidentView is an incident as the page shows it.
type incidentView struct {
	*report.Report
	// All means that each event has its own entry. Toggle links to the other form.
	All    bool
	Toggle string
	// Link is a permanent link to this span of time.
	Link string
}

// Incident returns the incident that begins at the parameter since, or covers the parameter last. The default is the
// last hour.
func (v *pageView) Incident() (incidentView, error) {
	since, err := time.Parse(time.RFC3339, v.Ask("since"))
	if err != nil {
		last, err := time.ParseDuration(v.Ask("last"))
		if err != nil {
			last = time.Hour
		}
		since = v.now.Truncate(time.Second).Add(-last)
	}
	switch {
	case since.After(v.now):
		return incidentView{}, cardError{errors.New("the start is after the end")}
	case v.now.Sub(since) > monitor.LongestIncident:
		return incidentView{}, cardError{errors.New("an incident covers 8 days at most: choose a shorter time")}
	}
	i, err := asCardError(v.board.l.Incident(v.ctx, v.Cluster, since))
	if err != nil {
		return incidentView{}, err
	}
	n := incidentView{All: v.Ask("all") != "", Toggle: v.with("all", "1")}
	if n.All {
		n.Toggle = v.with("all", "")
	}
	if v.board.remembers {
		n.Link = v.To("incident", "since", since.UTC().Format(time.RFC3339), "at", i.To.UTC().Format(time.RFC3339Nano))
	}
	n.Report = report.New(i, time.UTC, n.All)
	return n, nil
}

// stripe is a segment of the bar that shows the verdict over time. The whole bar is barWidth wide.
type stripe struct {
	X, Width     float64
	Level, Title string
	// Outage is the index of the outage to which the stripe links, or -1.
	Outage int
}

const barWidth = 1000

// Marks returns the legend of the bar.
func (incidentView) Marks() []report.Mark { return report.Marks }

// Stripes returns the bar, the most important verdicts last, so that a short outage is drawn over its neighbours.
func (n incidentView) Stripes() (all []stripe) {
	from := n.BarFrom()
	if !from.Before(n.To) {
		return nil
	}
	scale := barWidth / n.To.Sub(from).Seconds()
	for _, m := range report.Marks {
		drawn := 0.0 // where the last stripe of this verdict ends
		for _, p := range n.Verdicts {
			if p.State != string(m.State) || p.Until.Sub(from).Seconds()*scale <= drawn {
				continue
			}
			lasted := p.Until.Sub(p.From)
			width := max(lasted.Seconds()*scale, minFindingWidth)
			x := min(p.From.Sub(from).Seconds()*scale, barWidth-width)
			all = append(all, stripe{x, width, m.Level, m.Name + " for " + textfmt.Duration(lasted), n.outageIn(p)})
			drawn = x + width
		}
	}
	return all
}

// outageIn returns the index of the outage that explains a period, or -1. Of those that are severe enough, that is the
// last one under way at its start, or else the first one within it.
func (n incidentView) outageIn(p apitypes.Period) int {
	found := -1
	if p.State != string(monitor.Warning) && p.State != string(monitor.Critical) {
		return found
	}
	end := sort.Search(len(n.Outages), func(i int) bool { return !n.Outages[i].Time.Before(p.Until) })
	for i := end - 1; i >= 0; i-- {
		o := &n.Outages[i]
		if o.Severity.Rank() <= doctor.Severity(p.State).Rank() && (o.Until.IsZero() || o.Until.After(p.From)) {
			found = i
		}
		if found >= 0 && !o.Time.After(p.From) {
			break
		}
	}
	return found
}
