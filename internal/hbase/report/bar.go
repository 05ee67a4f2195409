package report

import (
	"slices"
	"strings"
	"time"

	"github.com/hquorum/hquorum/lookout"
)

// barWidth is the number of characters in a bar.
const barWidth = 72

// Mark is a character of the bar, with the verdict that it stands for. See Word for Level.
type Mark struct {
	State             lookout.Health
	Sign, Name, Level string
}

// Marks are in rising order of importance.
var Marks = []Mark{
	{lookout.Healthy, "_", "healthy", "good"},
	{lookout.Unchecked, "?", "not known", "unknown"},
	{lookout.Warning, "!", "warning", "warning"},
	{lookout.Critical, "#", "critical", "critical"},
}

// Bar returns the verdict over time, or nil if the server has not sent it. Each character shows the most important
// verdict of its time, so that a short outage stays visible.
func (r *Report) Bar() (bar []Mark) {
	if len(r.Verdicts) == 0 {
		return nil
	}
	at := func(n int) time.Time { return r.From.Add(r.To.Sub(r.From) * time.Duration(n) / barWidth) }
	for n := range barWidth {
		worst := 0
		for _, p := range r.Verdicts {
			if p.From.Before(at(n+1)) && p.Until.After(at(n)) {
				worst = max(worst, slices.IndexFunc(Marks, func(m Mark) bool { return string(m.State) == p.State }))
			}
		}
		bar = append(bar, Marks[worst])
	}
	return bar
}

// Legend explains the characters of the bar.
func Legend() string {
	var parts []string
	for _, m := range Marks {
		parts = append(parts, m.Sign+" "+m.Name)
	}
	return strings.Join(parts, "   ")
}
