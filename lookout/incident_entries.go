package lookout

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/doctor"
	"github.com/hquorum/hquorum/internal/base/duration"
	"github.com/hquorum/hquorum/internal/base/english"
)

// Entry describes one event, or several that belong together. The times in its texts are in RFC 3339.
type Entry struct {
	// Time is the time of the first event.
	Time time.Time `json:"time"`
	Tone Tone      `json:"tone" enum:"good,bad,plain"`
	Text string    `json:"text"`
	// Severity is set if the entry is a problem that the doctor found.
	Severity doctor.Severity `json:"severity,omitempty" enum:"critical,warning"`
	// Details are further lines.
	Details []string `json:"details,omitempty"`
	// Count is how many events it stands for.
	Count int `json:"count" doc:"how many events it stands for"`

	weight int // if there are too many entries, the heaviest stay
	// move is set for a move between ZooKeeper and hquorum. See describeMove.
	move string
}

// Entry returns an entry for this event alone.
func (h *Happening) Entry() Entry {
	e := Entry{Time: h.Time, Tone: h.Tone, Text: h.String(), Count: 1, weight: weightOf(h)}
	note := h.Remark()
	if h.Kind == hbasemodel.AnomalyRaised {
		e.Text, note = english.Capital(h.New)+" ("+h.Name+"): "+h.Note, ""
		e.Severity = doctor.Severity(h.New)
	}
	if !h.Over.IsZero() {
		e.Text += " (resolved after " + duration.Text(h.Over.Sub(h.Time)) + ")"
	}
	if note != "" {
		e.Details = append(e.Details, note)
	}
	if !h.Heard.IsZero() && !h.Crashed {
		e.Details = append(e.Details, "last heartbeat at "+stamp(h.Heard)+": check its log at that time")
	}
	if ready := describeReadiness(h.Readiness, h.Origin.Ctime); ready != "" {
		e.Details = append(e.Details, ready)
	}
	if h.By != "" {
		e.Details = append(e.Details, "by "+short(h.By))
	}
	return e
}

func weightOf(h *Happening) int {
	switch {
	case h.Kind == hbasemodel.AnomalyRaised && (!h.Over.IsZero() || h.New != string(doctor.Critical)):
		return 2
	case h.Tone == Bad:
		return 4
	case h.Topic == TopicMaster, h.Kind == hbasemodel.TableState && (h.New == "" || h.Old == ""):
		return 3
	case h.Kind == hbasemodel.MetaMoved, h.Topic == TopicServer, h.Topic == TopicWork:
		return 1
	}
	return 0
}

const (
	// maxLines bounds the lines of all entries, so that the whole page fits on two screens of 40 lines.
	maxLines = 44
	// maxLineBytes is how much text fits in a line of 100 columns.
	maxLineBytes = 80
)

func (e *Entry) lines() int {
	n := 1 + len(e.Text)/maxLineBytes
	for _, d := range e.Details {
		n += 1 + len(d)/maxLineBytes
	}
	return n
}

// condense builds the entries. If there are too many, it first merges events that are further apart, and then omits the
// least important entries. lost groups the departures that are at most gap apart.
func (i *Incident) condense(lost func(gap time.Duration) []*Loss) {
	starts, rest := foldStarts(i.Rows)
	var all []Entry
	for _, gap := range []time.Duration{burstInterval, 10 * time.Minute, time.Hour} {
		all = slices.Concat(starts, i.Members, foldRows(rest, gap))
		for _, loss := range lost(gap) {
			all = append(all, loss.entry())
		}
		lines := 0
		for _, e := range all {
			lines += e.lines()
		}
		if lines <= maxLines {
			break
		}
	}
	slices.SortStableFunc(all, func(a, b Entry) int { return cmp.Or(b.weight-a.weight, b.Count-a.Count) })
	room := maxLines
	for _, e := range all {
		if e.lines() > room {
			i.Omitted += e.Count
			continue
		}
		room -= e.lines()
		i.Entries = append(i.Entries, e)
	}
	slices.SortStableFunc(i.Entries, func(a, b Entry) int { return a.Time.Compare(b.Time) })
}

func (l *Loss) entry() Entry {
	e := Entry{Time: l.Time, Tone: Plain, Text: english.Capital(l.Who) + ": " + l.Why, Count: l.Count, weight: 3}
	if l.Repeated || l.Until.Sub(l.Time) > burstInterval {
		e.Text += fmt.Sprintf(" (%s, last at %s)", english.Times(l.Count), stamp(l.Until))
	}
	if !l.Failed() {
		return e
	}
	e.Tone, e.weight, e.Details = Bad, 5, []string{l.Explanation}
	if first := l.Leavers[len(l.Leavers)-1]; !first.Crashed && lastSign(first).Before(first.Left) {
		e.Details = append(e.Details, "last heartbeat at "+stamp(lastSign(first))+": check the log at that time")
	}
	return e
}

// startKinds are the events of a cluster that starts.
var startKinds = []hbasemodel.EventKind{
	hbasemodel.ClusterFound, hbasemodel.ClusterUp, hbasemodel.MasterElected, hbasemodel.BackupJoined,
	hbasemodel.RegionServerOnline, hbasemodel.RegionServerRestarted, hbasemodel.MetaMoved, hbasemodel.MetaOpening,
	hbasemodel.MetaState, hbasemodel.TableState, hbasemodel.NamespaceAdded, hbasemodel.PeerAdded,
	hbasemodel.PeerState, hbasemodel.SwitchFlip, hbasemodel.QueueClaimed,
}

// foldStarts returns one entry for each start of the cluster, and the remaining rows. A start ends at the first long
// pause, or when a server leaves.
func foldStarts(rows []Happening) (starts []Entry, rest []Happening) {
	var run []Happening // rows that may form a start
	end := func() {
		if slices.ContainsFunc(run, func(h Happening) bool { return h.Kind == hbasemodel.ClusterUp }) {
			starts = append(starts, startOf(run))
		} else {
			rest = append(rest, run...)
		}
		run = nil
	}
	for _, h := range rows {
		if h.Cause != "" || len(run) > 0 && h.Time.Sub(run[len(run)-1].Time) > burstInterval {
			end()
		}
		if belongsToStart(h) {
			run = append(run, h)
		} else {
			rest = append(rest, h)
		}
	}
	end()
	slices.SortStableFunc(rest, func(a, b Happening) int { return a.Time.Compare(b.Time) })
	return starts, rest
}

// belongsToStart reports whether HBase causes such an event when it starts.
func belongsToStart(h Happening) bool {
	switch h.Kind {
	case hbasemodel.TableState, hbasemodel.SwitchFlip, hbasemodel.PeerState:
		return h.Old == "" && !h.created
	default:
		return slices.Contains(startKinds, h.Kind)
	}
}

// isConsequence reports whether the row is a problem that another one explains.
func (h *Happening) isConsequence() bool { return h.problem != nil && h.problem.Cause != "" }

// suspects returns, for each row, the time of a failure that followed so soon that the row may have caused it, or zero.
func suspects(rows []Happening) []time.Time {
	all := make([]time.Time, len(rows))
	var failure time.Time
	for n, h := range slices.Backward(rows) {
		change := h.Topic == TopicTable || h.Topic == TopicWork
		if h.Tone == Bad {
			failure = h.Time
		} else if change && failure.Sub(h.Time) <= 2*burstInterval {
			all[n] = failure
		}
	}
	return all
}

func startOf(run []Happening) Entry {
	n := map[hbasemodel.EventKind]int{}
	var parts, details []string
	for _, h := range run {
		if n[h.Kind]++; h.Kind == hbasemodel.MasterElected && n[h.Kind] == 1 {
			parts = append(parts, "master "+short(h.Subject))
			if ready := describeReadiness(h.Readiness, h.Origin.Ctime); ready != "" {
				details = append(details, "the master was active at "+stamp(h.Origin.Ctime)+" and "+ready)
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
	return Entry{Time: run[0].Time, Tone: Good, Text: text, Details: details, Count: len(run), weight: 4}
}

// foldRows merges similar events that are at most gap apart into one entry. It skips consequences of other problems,
// servers that left, which appear as losses, and the steps by which hbase:meta opens, whose duration is in the summary.
func foldRows(rows []Happening, gap time.Duration) (entries []Entry) {
	var groups [][]Happening
	open, failures := map[string]int{}, suspects(rows)
	for n, h := range rows {
		if h.Cause != "" || h.Kind == hbasemodel.MetaOpening || h.Kind == hbasemodel.MetaState || h.isConsequence() ||
			h.problem != nil && h.problem.Rule == "R13" {
			continue
		}
		key := fmt.Sprint(h.Words, failures[n].Unix())
		if h.problem != nil {
			key += fmt.Sprint(h.Name, h.problem.Subject, h.Over.IsZero())
		}
		at, is := open[key]
		if !is || h.Time.Sub(groups[at][len(groups[at])-1].Time) > gap {
			at, groups = len(groups), append(groups, nil)
		}
		open[key], groups[at] = at, append(groups[at], h)
	}
	for _, group := range groups {
		if len(group) == 2 && gap == burstInterval {
			entries = append(entries, group[0].Entry(), group[1].Entry())
		} else {
			entries = append(entries, entryOf(group))
		}
	}
	return entries
}

// entryOf returns one entry for a group of similar events.
func entryOf(group []Happening) Entry {
	first, last := group[0], group[len(group)-1]
	e := first.Entry()
	if e.Count = len(group); e.Count == 1 {
		return e
	}
	var subjects []string
	seen := map[string]bool{"": true}
	for _, h := range group {
		if name := short(h.Subject); !seen[name] {
			seen[name], subjects = true, append(subjects, name)
		}
	}
	if first.Kind != hbasemodel.AnomalyRaised && len(subjects) > 0 {
		e.Text, e.Details = first.Words+": "+list(subjects), nil
	}
	if len(subjects) < e.Count || last.Time.Sub(first.Time) > burstInterval {
		e.Text += fmt.Sprintf(" (%s, last at %s)", english.Times(e.Count), stamp(last.Time))
	}
	return e
}
