package dashboard

import (
	"slices"
	"time"

	"github.com/hquorum/hquorum/internal/base/textfmt"
	"github.com/hquorum/hquorum/internal/monitor/doctor"
)

// minProblemWidth keeps a short problem visible in a long chart. It is in the units of laneWidth.
const minProblemWidth = 4

// problemSpan is the period in which a problem lasted.
type problemSpan struct {
	stretch
	Severity doctor.Severity
	id       string
}

// addProblems adds the warnings and critical problems that the chart does not have yet. An open problem lasts to the
// end of the chart if found is the latest examination, and otherwise until that examination.
func (c *chart) addProblems(found *doctor.Anomalies, latest bool) {
	add := func(a doctor.Anomaly, until time.Time) {
		id := a.Rule + " " + a.Subject
		same := func(p problemSpan) bool { return p.id == id && p.From.Before(until) && a.Since.Before(p.Until) }
		outside := until.Before(c.From) || a.Since.After(c.To)
		if a.Severity == doctor.Info || outside || slices.ContainsFunc(c.Problems, same) {
			return
		}
		s := c.stretch(a.Since, until, textfmt.Capitalize(string(a.Severity))+": "+a.Message)
		s.Width = max(s.Width, minProblemWidth)
		s.X = min(s.X, laneWidth-s.Width)
		c.Problems = append(c.Problems, problemSpan{s, a.Severity, id})
	}
	end := found.Examined
	if latest {
		end = c.To
	}
	for _, a := range found.Rows {
		add(a, end)
	}
	for _, e := range found.Ended {
		add(e.Anomaly, e.Over)
	}
}
