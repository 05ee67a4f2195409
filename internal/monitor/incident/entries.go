package incident

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/hquorum/hquorum/api/apitypes"
	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/doctor"
	"github.com/hquorum/hquorum/internal/base/textfmt"
	"github.com/hquorum/hquorum/internal/monitor/serverstate"
)

// This file turns groups of similar events into the entries that users read.

// describeReadiness describes when a master that became active was ready. It returns "" if that is not known. r may be
// nil.
func describeReadiness(r *hbasemodel.Readiness) string {
	switch {
	case r != nil && r.State != hbasemodel.MasterReady:
		return "not ready when it last answered"
	case r == nil, r.AfterMs == 0:
		return ""
	}
	return r.String()
}

// groupKey returns a key that is equal for events that can share an entry, or "" if the event needs its own.
func (e event) groupKey() string {
	switch {
	case e.left != nil:
		return serverstate.DepartureKey(e.left)
	case e.finding() != nil:
		return e.row.Words + e.finding().Rule + e.finding().Subject
	case e.row != nil:
		return e.row.Words
	}
	return string(e.gap)
}

// fold groups similar events that are at most pause apart.
func fold(events []event, pause time.Duration) (groups [][]event) {
	open := map[string]int{}
	for _, e := range events {
		key := e.groupKey()
		at, known := open[key]
		if !known || key == "" || e.from.Sub(groups[at][len(groups[at])-1].from) > pause {
			at, groups = len(groups), append(groups, nil)
		}
		open[key], groups[at] = at, append(groups[at], e)
	}
	return groups
}

// entry describes a group of similar events.
func (f *Facts) entry(group ...event) apitypes.Entry {
	switch e := group[0]; {
	case e.left != nil:
		return f.lossEntry(group)
	case e.member != nil:
		return MemberEntry(*e.member)
	case e.gap != "":
		return apitypes.Entry{Time: e.from, Tone: apitypes.Plain, Text: e.gap.sentence() + f.lengths(group)}
	case e.start != nil:
		return startEntry(e.start)
	case e.restart != nil:
		return f.restartEntry(e)
	}
	return rowsEntry(group)
}

// repeats returns a text such as " (3 times in 5 min)". It returns "" if each subject had one event, and all fall
// within burstInterval.
func repeats(group []event, subjects int) string {
	span := group[len(group)-1].from.Sub(group[0].from)
	if subjects == len(group) && span <= burstInterval {
		return ""
	}
	return " (" + textfmt.Times(len(group)) + " in " + textfmt.Duration(span) + ")"
}

// distinct returns the names of events without repeats and empty ones.
func distinct(events []event, name func(event) string) (names []string) {
	seen := map[string]bool{"": true}
	for _, e := range events {
		if n := name(e); !seen[n] {
			seen[n], names = true, append(names, n)
		}
	}
	return names
}

func rowsEntry(group []event) apitypes.Entry {
	first := *group[0].row
	if group[0].consequence() {
		first.Note = first.Finding.Summary + "."
	}
	e := EntryOf(&first)
	if len(group) == 1 {
		return e
	}
	subjects := distinct(group, func(e event) string { return e.row.Who() })
	if first.Finding == nil && len(subjects) > 0 {
		e.Text, e.Details = first.Words+": "+list(subjects), nil
	}
	e.Text, e.Count = e.Text+repeats(group, len(subjects)), len(group)
	return e
}

func (f *Facts) lossEntry(group []event) apitypes.Entry {
	first, last := group[0], group[len(group)-1].left
	why := last.Words()
	if last.Paused && last.Exit == "" {
		why = "paused"
	}
	e := apitypes.Entry{Time: first.from, Tone: toneOf(last), Count: len(group)}
	e.Text = f.who(group) + ": " + why +
		repeats(group, len(addresses(group)))
	if last.Failed() {
		e.Details = []string{strings.TrimPrefix(last.Explanation, last.Words()+": ")}
	}
	if !last.Crashed && first.from.Before(first.left.Left) {
		e.Details = append(e.Details, "this is the time of the last heartbeat: check the log there")
	}
	return e
}

// sentence returns the gap for the start of a line. The name hbase:meta keeps its case.
func (g gap) sentence() string {
	if g == noMeta {
		return string(g)
	}
	return textfmt.Capitalize(string(g))
}

// length formats how long something lasted within the incident.
func (f *Facts) length(from, until time.Time) string {
	if until.Equal(forever) {
		return textfmt.Duration(max(f.To.Sub(from), 0)) + " so far"
	}
	return textfmt.Duration(max(until.Sub(from), 0))
}

// lengths returns a text such as " for 2 s and 3 s".
func (f *Facts) lengths(gaps []event) string {
	var all []string
	var total time.Duration
	for _, g := range gaps {
		all, total = append(all, f.length(g.from, g.until)), total+max(earlier(g.until, f.To).Sub(g.from), 0)
	}
	if len(all) > maxNames {
		return " " + textfmt.Times(len(all)) + ", for " + textfmt.Duration(total) + " in all"
	}
	return " for " + list(all)
}

func startEntry(steps []event) apitypes.Entry {
	n := map[hbasemodel.EventKind]int{}
	var parts, details []string
	for _, e := range steps {
		n[e.row.Kind]++
		if e.is(hbasemodel.MasterElected) && n[e.row.Kind] == 1 {
			parts = append(parts, "master "+e.row.Who())
			if ready := describeReadiness(e.row.Readiness); ready != "" {
				details = append(details, "the master was "+ready)
			}
		}
	}
	if servers := n[hbasemodel.RegionServerOnline] + n[hbasemodel.RegionServerRestarted]; servers > 0 {
		parts = append(parts, count(servers, "region server", "region servers"))
	}
	if tables := n[hbasemodel.TableState]; tables > 0 {
		parts = append(parts, count(tables, "table", "tables"))
	}
	text := strings.TrimSuffix("Cluster started: "+list(parts), ": ")
	return apitypes.Entry{Time: steps[0].from, Tone: apitypes.Good, Text: text, Details: details, Count: len(steps)}
}

func (f *Facts) restartEntry(series event) apitypes.Entry {
	gaps, steps := split(series.restart, func(e event) bool { return e.gap != "" })
	stops, _ := split(steps, func(e event) bool { return e.stopped() != "" })
	members, servers := split(stops, func(e event) bool { return e.member != nil })
	workers, masters := split(servers, func(e event) bool { return e.left.Role == hbasemodel.RoleRegionServer })
	var parts []string
	add := func(stops []event, noun string) {
		if n := len(distinct(stops, event.stopped)); n > 0 {
			parts = append(parts, count(n, noun, noun+"s"))
		}
	}
	add(members, "quorum member")
	add(workers, "region server")
	add(masters, "master")
	text := "Restart of "
	firstBack := steps[slices.IndexFunc(steps, func(e event) bool { return e.arrived() != "" })]
	if !firstBack.from.After(stops[len(stops)-1].from) {
		text = "Rolling restart of "
	}
	text += list(parts) + " in " + f.length(series.from, series.until)
	if len(distinct(stops, event.stopped)) < len(stops) {
		text += " (" + textfmt.Number(len(stops)) + " restarts)"
	}
	for _, group := range fold(gaps, anyPause) {
		text += "; " + string(group[0].gap) + f.lengths(group)
	}
	return apitypes.Entry{Time: series.from, Tone: apitypes.Plain, Text: text, Count: len(steps)}
}

// EntryOf returns an entry for the event h alone.
func EntryOf(h *apitypes.DescribedEvent) apitypes.Entry {
	e := apitypes.Entry{Time: h.Time, Tone: h.Tone, Text: h.String(), Count: 1}
	note := h.Remark()
	if h.Kind == hbasemodel.AnomalyRaised {
		e.Text, note = textfmt.Capitalize(h.New)+" ("+h.Name+"): "+h.Note, ""
		e.Severity = doctor.Severity(h.New)
	}
	switch length := textfmt.Duration(h.Over.Sub(h.Time)); {
	case h.Over.IsZero():
	case h.EndUnseen:
		e.Text += " (last seen after " + length + ")"
	case h.Kind == hbasemodel.QuorumTrouble: // the counters show neither when it began nor how long it took
		e.Text += " (at some point in the next " + length + ")"
	default:
		e.Text += " (resolved after " + length + ")"
	}
	if h.Kind == hbasemodel.ZnodeChanged && h.New != "" {
		e.Details = []string{fmt.Sprintf("before: %.300s", h.Old), fmt.Sprintf("after: %.300s", h.New)}
	} else if note != "" {
		e.Details = append(e.Details, note)
	}
	if !h.Heard.IsZero() && !h.Crashed {
		e.Details = append(e.Details,
			"check its log at its last heartbeat, "+textfmt.Duration(h.Time.Sub(h.Heard))+" earlier")
	}
	if ready := describeReadiness(h.Readiness); ready != "" {
		e.Details = append(e.Details, ready)
	}
	if h.By != "" {
		e.Details = append(e.Details, "by "+serverstate.ShortName(h.By))
	}
	return e
}
