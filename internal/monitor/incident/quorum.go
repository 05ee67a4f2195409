package incident

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/hquorum/hquorum/api/apitypes"
	"github.com/hquorum/hquorum/api/membership"
	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/base/textfmt"
	"github.com/hquorum/hquorum/internal/hbase/sourceapi"
	"github.com/hquorum/hquorum/internal/memberstatus"
	"github.com/hquorum/hquorum/internal/monitor/doctor"
)

// This file covers the quorum's own part in an incident: its members' events, the periods in which it served no client,
// and its load.

// coveredByEvents are the rules about lost majorities, members and writes. The quorum's events carry the same
// information, and also distinguish a planned stop from a failure.
var coveredByEvents = []string{"Q1", "Q2", "Q10"}

// memberFindings returns the findings about the quorum that have ended. They form no outage, because most harm no
// client.
func (f *Facts) memberFindings() (all []event) {
	for _, p := range f.EndedMemberProblems {
		if p.Severity != doctor.Info && !p.Over.Before(f.From) && !slices.Contains(coveredByEvents, p.Rule) {
			all = append(all, event{from: p.Since, until: p.Over, row: p.row()})
		}
	}
	return all
}

// memberEntries describes each of the quorum's events and ended findings, in chronological order.
func (f *Facts) memberEntries() (all []apitypes.Entry) {
	events := f.memberFindings()
	for _, m := range f.Members {
		events = append(events, event{from: m.Time, member: &m})
	}
	for _, e := range sorted(events) {
		all = append(all, f.entry(e))
	}
	return all
}

// describeMove describes an outage that the operator has planned, as a clause about the quorum. It returns "" for
// other events.
func describeMove(e membership.MemberEvent) string {
	lasted := textfmt.Duration(time.Duration(e.LastedMs) * time.Millisecond)
	switch e.Command {
	case "move":
		return "moved from ZooKeeper to hquorum, and clients waited " + lasted + " for it"
	case "leave":
		return "went back to ZooKeeper (hquorum leave)"
	case "stay":
		return "stopped to go back to ZooKeeper, and served again after " + lasted + " (hquorum stay)"
	}
	return ""
}

func memberTone(e membership.MemberEvent) apitypes.Tone {
	switch {
	case describeMove(e) != "", e.Stopped, e.Kind == membership.MemberLeads:
		return apitypes.Plain
	case e.Kind == membership.MemberUp && !e.Replaced:
		return apitypes.Good
	}
	return apitypes.Bad
}

// MemberEntry describes an event of the quorum itself.
func MemberEntry(e membership.MemberEvent) apitypes.Entry {
	lasted := textfmt.Duration(time.Duration(e.LastedMs) * time.Millisecond)
	entry := apitypes.Entry{Time: e.Time, Tone: memberTone(e), Count: 1}
	switch e.Kind {
	case membership.MemberDown:
		entry.Text = "Quorum member " + e.Member + " went down"
		switch {
		case e.Stopped:
			entry.Text = "Quorum member " + e.Member + " was stopped cleanly"
		case memberstatus.SaysAside(e.Reason):
			entry.Text = "Quorum member " + e.Member + " left its clients to the others"
		}
	case membership.MemberUp:
		entry.Text = "Quorum member " + e.Member + " joined"
		if e.LastedMs > 0 {
			entry.Text = fmt.Sprintf("Quorum member %s came back after %s", e.Member, lasted)
		}
		if e.Replaced {
			entry.Text += ", and was replaced with a new copy of the data"
		}
	case membership.MemberLost:
		entry.Text = "The quorum went back in time"
		if e.Command == "survive" {
			entry.Text = "The quorum may have lost writes between " + stamp(e.From) + " and " + stamp(e.To)
		} else if !e.To.IsZero() {
			entry.Text += ", and lost the writes between " + stamp(e.From) + " and " + stamp(e.To)
		}
	case membership.MemberRestored:
		entry.Text = "The quorum was restored from a snapshot that was " +
			textfmt.Duration(max(e.Time.Sub(e.From), 0)) + " old"
	case membership.MemberLeads:
		entry.Text = "Quorum member " + e.Member + " became the leader"
		if e.LastedMs > 0 {
			entry.Text += "; the election took " + lasted
		}
	case membership.MemberOutage:
		entry.Text = "The quorum took no writes for " + lasted
	}
	if e.Reason != "" {
		entry.Text += ": " + e.Reason
	}
	if move := describeMove(e); move != "" {
		entry.Text = "The quorum " + move
	}
	return entry
}

// minAbsence is the shortest absence that counts, and the shortest time that separates two absences. Their times are
// accurate to a second or two.
const minAbsence = 3 * time.Second

// Absence is a time in which one server of the quorum served no client. Down means that it did not run, or was still
// starting.
type Absence struct {
	From, Until time.Time
	Down        bool
}

// Attendance has the absences that each server of the quorum has recorded about itself.
type Attendance struct {
	// Self is the server that builds the report.
	Self string
	// Absences has an entry for each server that has answered, by name. The times are converted to Self's clock.
	Absences map[string][]Absence
	// Size is the number of servers, or 0 if that is not known. External means that one of them is enough to serve.
	Size     int
	External bool
}

// merged returns the times that some absences cover within the incident, in chronological order.
func (f *Facts) merged(absences []Absence) (all []apitypes.Period) {
	byStart := func(a, b Absence) int { return a.From.Compare(b.From) }
	for _, a := range slices.SortedFunc(slices.Values(absences), byStart) {
		from, until := later(a.From, f.From), earlier(a.Until, f.To)
		switch last := len(all) - 1; {
		case until.Before(from):
		case last >= 0 && from.Sub(all[last].Until) < minAbsence:
			all[last].Until = later(all[last].Until, until)
		default:
			all = append(all, apitypes.Period{From: from, Until: until})
		}
	}
	return all
}

// jointAbsences returns the times in which too many servers were absent for any client to be served.
func (f *Facts) jointAbsences() (all []Absence) {
	type step struct {
		at time.Time
		by int
	}
	var steps []step
	for _, own := range f.Attendance.Absences {
		for _, p := range f.merged(own) {
			steps = append(steps, step{p.From, 1}, step{p.Until, -1})
		}
	}
	slices.SortStableFunc(steps, func(a, b step) int { return a.at.Compare(b.at) })
	tooMany := f.Attendance.Size
	if !f.Attendance.External && tooMany > 0 {
		tooMany = tooMany/2 + 1
	}
	absent, from := 0, time.Time{}
	for _, s := range steps {
		absent += s.by
		switch {
		case s.by > 0 && absent == tooMany:
			from = s.at
		case s.by < 0 && absent == tooMany-1 && s.at.Sub(from) >= minAbsence:
			all = append(all, Absence{From: from, Until: s.at})
		}
	}
	return slices.DeleteFunc(all, func(a Absence) bool { return f.duringMove(a) || f.unknownServerAfter(a.From) })
}

// duringMove reports whether the clients were on a ZooKeeper during an absence, or were being moved to or from it.
func (f *Facts) duringMove(a Absence) bool {
	return slices.ContainsFunc(f.Members, func(e membership.MemberEvent) bool {
		afterStart, beforeEnd := a.Until.After(e.Time), a.From.Before(endOf(e, nil))
		return e.Command == "move" && beforeEnd || e.Command == "leave" && afterStart ||
			e.Command == "stay" && afterStart && beforeEnd
	})
}

// unknownServerAfter reports whether, on an external etcd, a server that has not answered may have served clients at
// the given time.
func (f *Facts) unknownServerAfter(at time.Time) bool {
	return f.Attendance.External && slices.ContainsFunc(f.Members, func(e membership.MemberEvent) bool {
		_, answered := f.Attendance.Absences[e.Member]
		return e.Member != "" && !answered && e.Time.After(at)
	})
}

// membersWithOutages returns the quorum's events, plus the outages that the servers' absences prove. A leader records
// only the outages during which it was running.
func (f *Facts) membersWithOutages() (all []membership.MemberEvent) {
	outages := f.jointAbsences()
	if len(outages) == 0 {
		return f.Members
	}
	for _, e := range f.Members {
		if e.Kind == membership.MemberOutage && e.Command == "" {
			outages = append(outages, Absence{From: e.Time, Until: endOf(e, nil)})
		} else {
			all = append(all, e)
		}
	}
	for _, p := range f.merged(outages) {
		all = append(all, membership.MemberEvent{
			Time: p.From, Kind: membership.MemberOutage, LastedMs: p.Until.Sub(p.From).Milliseconds(),
			Reason: f.describeDown(p),
		})
	}
	return all
}

// describeDown names the servers that were down in the middle of an outage, or returns "".
func (f *Facts) describeDown(p apitypes.Period) string {
	middle := p.From.Add(p.Until.Sub(p.From) / 2)
	covers := func(a Absence) bool { return a.Down && within(middle, a.From, a.Until) }
	down := slices.DeleteFunc(slices.Sorted(maps.Keys(f.Attendance.Absences)), func(name string) bool {
		return !slices.ContainsFunc(f.Attendance.Absences[name], covers)
	})
	switch size := f.Attendance.Size; {
	case len(down) == 1 && size == 1:
		return "its only server was down"
	case len(down) == size:
		return "all its servers were down"
	case 2*len(down) > size && !f.Attendance.External:
		return "it had no majority, because " + list(down) + " were down"
	}
	return ""
}

// ownAbsence describes for how long this server served no client, apart from clean stops and the quorum's outages.
// alone means that the others have recorded each of those times as this server's own failure.
func (f *Facts) ownAbsence() (text string, alone bool) {
	own := slices.Clone(f.Attendance.Absences[f.Attendance.Self])
	why := ""
	for _, a := range f.MemberProblems {
		if a.Rule == "Q1" { // an absence is recorded only after a minute, or at its end
			own, why = append(own, Absence{From: cmp.Or(a.Since, f.To), Until: f.To}), ", and reaches no majority"
		}
	}
	var total time.Duration
	alone = true
	for _, p := range f.merged(slices.DeleteFunc(own, f.duringMove)) {
		missed, explained := false, false
		for _, e := range f.Members {
			during := !e.Time.After(p.Until) && !endOf(e, nil).Before(p.From)
			down := e.Kind == membership.MemberDown && e.Member == f.Attendance.Self &&
				within(e.Time, p.From.Add(-slack), p.From.Add(slack))
			missed = missed || down
			explained = explained || down && e.Stopped || during && e.Kind == membership.MemberOutage
		}
		if length := p.Until.Sub(p.From); !explained && length >= minAbsence {
			total, alone = total+length, alone && missed
		}
	}
	if total == 0 {
		return "", true
	}
	return "this server served no client for " + textfmt.Duration(total) + why, alone
}

// describeLoad describes how busy the quorum was. It returns "" if that is not known.
func (f *Facts) describeLoad() string {
	var mean, slow float64
	minutes := map[int64]float64{} // requests a second, of all members
	for _, member := range slices.Sorted(maps.Keys(f.Loads)) {
		peaks := map[int64]float64{}
		for _, l := range f.Loads[member] {
			minute := l.At.Unix() / 60
			mean, slow = mean+l.Requests/float64(len(f.Loads[member])), slow+l.Slow
			peaks[minute] = max(peaks[minute], l.Requests)
		}
		for minute, peak := range peaks {
			minutes[minute] += peak
		}
	}
	if len(minutes) == 0 {
		return ""
	}
	peak := max(mean, slices.Max(slices.Collect(maps.Values(minutes))))
	text := fmt.Sprintf("The quorum served %s (peak %s)",
		count(int(math.Round(mean)), "request/s", "requests/s"), textfmt.Number(int(math.Round(peak))))
	if slow == 0 {
		text += ", and none was slow"
	}
	return text + "."
}

// troubleRows returns one row for each disruption of a member, however many minutes it lasted.
func (f *Facts) troubleRows() (rows []apitypes.DescribedEvent) {
	for _, member := range slices.Sorted(maps.Keys(f.Loads)) {
		open := -1 // the row of the current disruption
		for _, l := range f.Loads[member] {
			note := troubleOf(f.unexplained(member, l))
			if note != "" && member != "" {
				note = "at " + member + ", " + note
			}
			if open >= 0 && note != rows[open].Note {
				rows[open].Over, open = l.At, -1
			}
			if open < 0 && note != "" {
				open = len(rows)
				trouble := hbasemodel.Event{Kind: hbasemodel.QuorumTrouble, Time: l.At, Note: note}
				rows = append(rows, Describe(trouble))
			}
		}
	}
	return rows
}

// unexplained returns a load without the disruptions that are already explained: elections that have rows of their own,
// and the leader change and absence that are normal when a member starts or stops cleanly.
func (f *Facts) unexplained(member string, l sourceapi.Load) sourceapi.Load {
	for _, e := range f.Members {
		during := within(e.Time, l.At.Add(-slack), l.At.Add(time.Minute+slack))
		own := e.Member == member && (e.Stopped || e.Kind == membership.MemberUp)
		if during && (own || e.Stopped) {
			l.Leaders = 0
		}
		if during && e.Kind == membership.MemberLeads && l.Leaders > 0 {
			l.Leaders--
		}
		if during && own {
			l.Away = 0
		}
	}
	return l
}

// troubleOf describes what disrupted a member during a Load. It returns "" if nothing did.
func troubleOf(l sourceapi.Load) string {
	var parts []string
	if l.Away > 0 {
		parts = append(parts, "no client was served for "+textfmt.Duration(l.Away))
	}
	if l.Leaders > 0 {
		parts = append(parts, "etcd changed its leader "+textfmt.Times(int(l.Leaders)))
	}
	if l.SlowWrites > 0 {
		parts = append(parts, count(int(l.SlowWrites), "write", "writes")+" took etcd half a second or longer")
	}
	if l.Refused > 0 {
		parts = append(parts,
			count(int(l.Refused), "connection was", "connections were")+" refused by a connection limit")
	}
	return strings.Join(parts, "; ")
}
