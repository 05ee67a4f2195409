package incident

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/hquorum/hquorum/api/apitypes"
	"github.com/hquorum/hquorum/api/membership"
	"github.com/hquorum/hquorum/internal/base/textfmt"
)

// minAbsence is the shortest absence that counts, and the shortest return between two. Their ends are known to a
// second or two.
const minAbsence = 3 * time.Second

// Absence is a time in which one server of the quorum served no client. Down means that it did not run, or was still
// starting.
type Absence struct {
	From, Until time.Time
	Down        bool
}

// Attendance has what each server of the quorum has recorded about itself.
type Attendance struct {
	// Self is the server that tells the story.
	Self string
	// Absences has an entry for each server that has answered, by name, in the time of Self's clock.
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
	return slices.DeleteFunc(all, func(a Absence) bool { return f.moving(a) || f.strangerAfter(a.From) })
}

// moving reports whether the clients belonged to a ZooKeeper during an absence, or were on their way.
func (f *Facts) moving(a Absence) bool {
	return slices.ContainsFunc(f.Members, func(e membership.MemberEvent) bool {
		afterStart, beforeEnd := a.Until.After(e.Time), a.From.Before(endOf(e, nil))
		return e.Command == "move" && beforeEnd || e.Command == "leave" && afterStart ||
			e.Command == "stay" && afterStart && beforeEnd
	})
}

// strangerAfter reports whether a server that has not answered may have served an external etcd at a time.
func (f *Facts) strangerAfter(at time.Time) bool {
	return f.Attendance.External && slices.ContainsFunc(f.Members, func(e membership.MemberEvent) bool {
		_, answered := f.Attendance.Absences[e.Member]
		return e.Member != "" && !answered && e.Time.After(at)
	})
}

// membersWithOutages returns the quorum's events, completed by the outages that the servers' absences prove. A leader
// records only those that it has lived through.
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
			Reason: f.blame(p),
		})
	}
	return all
}

// blame says which servers were down in the middle of an outage, or returns "".
func (f *Facts) blame(p apitypes.Period) string {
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

// ownAbsence says for how long this server served no client, apart from clean stops and the quorum's outages. alone
// means that the others have recorded each of those times as this server's own failure.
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
	for _, p := range f.merged(slices.DeleteFunc(own, f.moving)) {
		missed, told := false, false
		for _, e := range f.Members {
			during := !e.Time.After(p.Until) && !endOf(e, nil).Before(p.From)
			down := e.Kind == membership.MemberDown && e.Member == f.Attendance.Self &&
				within(e.Time, p.From.Add(-slack), p.From.Add(slack))
			missed, told = missed || down, told || down && e.Stopped || during && e.Kind == membership.MemberOutage
		}
		if length := p.Until.Sub(p.From); !told && length >= minAbsence {
			total, alone = total+length, alone && missed
		}
	}
	if total == 0 {
		return "", true
	}
	return "this server served no client for " + textfmt.Duration(total) + why, alone
}
