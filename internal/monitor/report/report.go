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

// Report is an incident as a page shows it.
type Report struct {
	*apitypes.Incident
	Sections []Section
	// Hidden counts the events for which the sections have no room. Events counts all, unless each has its own line.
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
	// Outages means that the Items are those of the incident's Outages.
	Outages bool
	Items   []apitypes.Outage
}

// Remark is a list below the entries.
type Remark struct {
	Title string
	// Before is set if the first of the Lines says that nothing is known before that time.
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

// leadingSections returns what is wrong at the end, and the outages.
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

// endSection returns the verdict at the end, and the open problems without the words of its headline.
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

// Title says what the page is about.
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
