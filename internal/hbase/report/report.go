package report

import (
	"fmt"
	"regexp"
	"slices"
	"time"

	"github.com/hquorum/hquorum/lookout"
)

// Report is an incident as a page shows it. The times in its texts are in RFC 3339 until Local replaces them.
type Report struct {
	*lookout.Incident
	// Shown are the entries to print: the incident's condensed entries, or one for each event.
	Shown []lookout.Entry
	// Hidden counts the events that Shown has no room for.
	Hidden  int
	Remarks []Remark
	zone    *time.Location
}

// Remark is a list below the entries.
type Remark struct {
	Title string
	Lines []string
}

// New lays out an incident. With all, each event has its own entry.
func New(i *lookout.Incident, zone *time.Location, all bool) *Report {
	r := &Report{Incident: i, Shown: i.Entries, Hidden: i.Omitted, zone: zone}
	if all || i.Entries == nil { // an older server sends only rows
		r.Shown, r.Hidden = nil, 0
		for _, h := range i.Rows {
			r.Shown = append(r.Shown, h.Entry())
		}
		r.Shown = append(r.Shown, i.Members...)
		slices.SortStableFunc(r.Shown, func(a, b lookout.Entry) int { return a.Time.Compare(b.Time) })
	}
	unknown := i.Untold
	if !i.Known.IsZero() {
		unknown = append([]string{"What happened before " + i.Known.UTC().Format(time.RFC3339) + "."}, unknown...)
	}
	for _, remark := range []Remark{{"Normal", i.Normal}, {"Not known", unknown}} {
		if len(remark.Lines) > 0 {
			r.Remarks = append(r.Remarks, remark)
		}
	}
	return r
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

var stamp = regexp.MustCompile(`\b\d{4}-\d\d-\d\dT\d\d:\d\d:\d\dZ`)

// ReplaceTimes replaces each RFC 3339 time in a text from package lookout with the result of write.
func ReplaceTimes(text string, write func(time.Time) string) string {
	return stamp.ReplaceAllStringFunc(text, func(found string) string {
		t, err := time.Parse(time.RFC3339, found)
		if err != nil {
			return found
		}
		return write(t)
	})
}

// Local rewrites the times in a text in the format of Clock.
func (r *Report) Local(text string) string { return ReplaceTimes(text, r.Clock) }
