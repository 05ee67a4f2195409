package report

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/hquorum/hquorum/api/apitypes"
	"github.com/hquorum/hquorum/internal/monitor"
	"github.com/hquorum/hquorum/internal/monitor/doctor"
	"github.com/hquorum/hquorum/internal/monitor/incident"
)

// This file lays out an incident as a page: sections of entries, remarks below them, and a bar that shows the verdict
// over time.

// Report is an incident as a page shows it.
type Report struct {
	*apitypes.Incident
	Sections []Section
	// Hidden counts the events that did not fit into the sections, and Events counts all events. Both are 0 if each
	// event has its own entry.
	Hidden, Events int
	Remarks        []Remark
	zone           *time.Location
}

// Section is a heading, with paragraphs and entries below it.
type Section struct {
	Title      string
	Paragraphs []string
	// Level is set if the paragraphs state the verdict. See Word.
	Level string
	// Outages means that the Items are the incident's outages.
	Outages bool
	Items   []apitypes.Outage
}

// Remark is a list below the entries.
type Remark struct {
	Title string
	// Before is set if the first line states that nothing is known before that time.
	Before time.Time
	Lines  []string
}

// New lays out an incident. With all, each event has its own entry.
func New(i *apitypes.Incident, zone *time.Location, all bool) *Report {
	r := &Report{Incident: i, Sections: leadingSections(i), zone: zone}
	list := func(title string, entries []apitypes.Entry) {
		if len(entries) > 0 {
			r.Sections = append(r.Sections, Section{Title: title, Items: items(entries)})
		}
	}
	if all {
		var entries []apitypes.Entry
		for _, h := range i.Rows {
			entries = append(entries, incident.EntryOf(&h))
		}
		entries = append(entries, i.Members...)
		slices.SortStableFunc(entries, func(a, b apitypes.Entry) int { return a.Time.Compare(b.Time) })
		list("Events", entries)
	} else {
		list("Unusual events", i.Unusual)
		list("Routine work", i.Routine)
		r.Hidden, r.Events = i.Omitted, len(i.Rows)+len(i.Members)
	}
	unknown := i.Untold
	if !i.Known.IsZero() {
		known := r.Clock(i.Known) + i.Known.In(zone).Format(" MST")
		unknown = append([]string{"What happened before " + known + "."}, unknown...)
	}
	for _, remark := range []Remark{{Title: "Normal", Lines: i.Normal}, {"Not known", i.Known, unknown}} {
		if len(remark.Lines) > 0 {
			r.Remarks = append(r.Remarks, remark)
		}
	}
	return r
}

// leadingSections returns the section on what is wrong at the end of the period, and the section on outages.
func leadingSections(i *apitypes.Incident) []Section {
	outages := Section{Title: "Outages", Outages: true}
	for _, o := range i.Outages {
		o.Entries = slices.DeleteFunc(slices.Clone(o.Entries), func(e apitypes.Entry) bool { return e.Told })
		outages.Items = append(outages.Items, o)
		if o.Severity == doctor.Warning {
			outages.Title = "Outages and warnings"
		}
	}
	if len(i.Outages) == 0 {
		outages.Paragraphs = []string{"None."}
		if len(i.Verdicts) != 1 || i.Verdicts[0].State != string(monitor.Healthy) {
			outages.Paragraphs = []string{"None is on record here."}
		}
	}
	return []Section{endSection(i), outages}
}

// endSection returns the verdict at the end of the period, and the open findings. It avoids repeating the verdict's
// headline.
func endSection(i *apitypes.Incident) Section {
	word, level := Word(i.Verdict, nil)
	end, headline := Section{Title: "At the end", Level: level, Items: items(i.Open)}, i.Verdict.Headline
	for n, item := range end.Items {
		label, message, _ := strings.Cut(item.Text, ": ")
		if start, clipped := strings.CutSuffix(headline, "…"); clipped && strings.HasPrefix(message, start) {
			headline, _, _ = strings.Cut(headline, ": ")
		} else if rest, repeated := strings.CutPrefix(message, headline+"."); repeated && rest != "" {
			end.Items[n].Text = label + ":" + rest
		}
	}
	end.Paragraphs = []string{strings.ToUpper(word) + ": " + headline}
	return end
}

func items(entries []apitypes.Entry) (all []apitypes.Outage) {
	for _, e := range entries {
		all = append(all, apitypes.Outage{Entry: e})
	}
	return all
}

// Title names the cluster and the period.
func (r *Report) Title() string {
	const form = "2006-01-02 15:04:05 MST"
	return fmt.Sprintf("%s from %s to %s", r.Cluster, r.From.In(r.zone).Format(form), r.To.In(r.zone).Format(form))
}

// Clock returns the time of day, with the date unless the incident ends on that day.
func (r *Report) Clock(t time.Time) string {
	if t = t.In(r.zone); t.Format(time.DateOnly) == r.To.In(r.zone).Format(time.DateOnly) {
		return t.Format(time.TimeOnly)
	}
	return t.Format(time.DateTime)
}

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

// BarFrom returns the start of the bar, which is the start of the first known verdict. It returns To if there is none.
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

// Legend states where the bar starts, and explains its characters.
func (r *Report) Legend() string {
	parts := []string{"from " + r.Clock(r.BarFrom())}
	for _, m := range Marks {
		parts = append(parts, m.Sign+" "+m.Name)
	}
	return strings.Join(parts, "   ")
}
