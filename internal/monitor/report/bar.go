package report

import (
	"slices"
	"strings"
	"time"

	"github.com/hquorum/hquorum/internal/monitor"
	"github.com/hquorum/hquorum/internal/monitor/doctor"
)

// barWidth is the number of characters in a bar.
const barWidth = 72

// Mark is a character of the bar, with the verdict that it stands for. See Word for Level.
type Mark struct {
	State             doctor.Health
	Sign, Name, Level string
}

// Marks are in rising order of importance.
var Marks = []Mark{
	{monitor.Healthy, "_", "healthy", "good"},
	{monitor.Unchecked, "?", "not known", "unknown"},
	{monitor.Warning, "!", "warning", "warning"},
	{monitor.Critical, "#", "critical", "critical"},
}

// BarFrom returns the start of the bar, which is that of the first known verdict. It is To if there is none.
func (r *Report) BarFrom() time.Time {
	for _, p := range r.Verdicts {
		if p.State != string(monitor.Unchecked) {
			return p.From
		}
	}
	return r.To
}

// Bar returns the verdict over time, or nil if none is known. Each character shows the most important verdict of its
// time, so that a short outage stays visible.
func (r *Report) Bar() (bar []Mark) {
	from := r.BarFrom()
	if !from.Before(r.To) {
		return nil
	}
	at := func(n int) time.Time { return from.Add(r.To.Sub(from) * time.Duration(n) / barWidth) }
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

// Legend says where the bar starts, and explains its characters.
func (r *Report) Legend() string {
	parts := []string{"from " + r.Clock(r.BarFrom())}
	for _, m := range Marks {
		parts = append(parts, m.Sign+" "+m.Name)
	}
	return strings.Join(parts, "   ")
}
