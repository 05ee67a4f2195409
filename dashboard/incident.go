package dashboard

import (
	"errors"
	"time"

	"github.com/hquorum/hquorum/internal/base/duration"
	"github.com/hquorum/hquorum/internal/hbase/report"
	"github.com/hquorum/hquorum/lookout"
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
		since = v.now.Truncate(time.Minute).Add(time.Minute - last)
	}
	switch {
	case since.After(v.now):
		return incidentView{}, unanswered{errors.New("the start is after the end")}
	case v.now.Sub(since) > lookout.LongestIncident:
		return incidentView{}, unanswered{errors.New("an incident covers 24 hours at most: choose a shorter time")}
	}
	i, err := answered(v.board.l.Incident(v.ctx, v.Cluster, since))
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

// stripe is a part of the bar of the verdict. The bar is barWidth wide.
type stripe struct {
	X, Width     float64
	Level, Title string
}

const barWidth = 1000

// Marks returns the legend of the bar.
func (incidentView) Marks() []report.Mark { return report.Marks }

// Stripes returns the bar, the most important verdicts last, so that a short outage is drawn over its neighbours.
func (n incidentView) Stripes() (all []stripe) {
	scale := barWidth / n.To.Sub(n.From).Seconds()
	for _, m := range report.Marks {
		for _, p := range n.Verdicts {
			if lasted := p.Until.Sub(p.From); p.State == string(m.State) {
				width := max(lasted.Seconds()*scale, minProblemWidth)
				x := min(p.From.Sub(n.From).Seconds()*scale, barWidth-width)
				all = append(all, stripe{x, width, m.Level, m.Name + " for " + duration.Text(lasted)})
			}
		}
	}
	return all
}
