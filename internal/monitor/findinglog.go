package monitor

import (
	"encoding/json"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/rs/zerolog"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/base/textfmt"
	"github.com/hquorum/hquorum/internal/monitor/doctor"
	"github.com/hquorum/hquorum/internal/monitor/incident"
	"github.com/hquorum/hquorum/internal/monitor/serverstate"
)

// details are what the logbook stores with a verdict.
type details struct {
	Verdict doctor.Verdict `json:"verdict"`
	Outline outline        `json:"outline"`
}

// outline is enough of a cluster's znodes to tell whether the doctor had seen the latest changes.
type outline struct {
	Up      bool  `json:"up"`
	Epoch   int64 `json:"epoch"`
	Servers int   `json:"servers"`
	Meta    bool  `json:"meta"`
}

func outlineOf(s *hbasemodel.Snapshot) outline {
	meta := serverstate.Meta(s)
	o := outline{Up: s.Cluster.Up, Servers: len(s.RegionServers.Rows), Meta: meta != nil && serverstate.Serves(meta)}
	if m := s.Masters.Active; m != nil {
		o.Epoch = m.Origin.Czxid
	}
	return o
}

// logbookOf returns the logbook that a Monitor writes, or reads if it shows the past. It returns nil if there is none.
func logbookOf(o Options) *incident.FindingLog {
	switch holder, holds := o.Quorum.(incident.LogHolder); {
	case o.Present != nil:
		return o.Present.book
	case !holds, o.Past != nil && len(o.Silence) > 0: // the caller wants another judgement than the recorded one
		return nil
	default:
		return holder.Logbook()
	}
}

// recordCluster gives the logbook an examination of a cluster.
func (l *Monitor) recordCluster(c *doctor.Input, v doctor.Verdict, r *doctor.Report) {
	v.LeftAlone = nil // it can have thousands of tables, and Omitted sums them up
	d := details{Verdict: v, Outline: outlineOf(c.Snapshot)}
	x := incident.Evaluation{Cluster: c.Snapshot.Cluster.Parent, At: c.Now}
	if m := c.Snapshot.Masters.Active; m != nil && m.Readiness != nil {
		x.Masters = map[int64]*hbasemodel.Readiness{m.Origin.Czxid: m.Readiness}
	}
	x.State, x.Gist = string(v.State), fmt.Sprint(d.Outline, v.Text, v.Regions)
	x.Details, _ = json.Marshal(d) // cannot fail for this type
	l.record(x, r)
}

func (l *Monitor) record(x incident.Evaluation, r *doctor.Report) {
	if l.book == nil {
		return
	}
	x.Found, x.Silenced, x.Skipped, x.Resolved = r.Anomalies, r.Silenced, r.NotExamined, r.Cleared
	x.Expires = l.Now().Add(2 * (l.rest() + examineTimeout))
	l.book.Note(x)
}

// announce logs the problems that have begun or ended. It takes and returns those whose end is still to be logged.
func (l *Monitor) announce(open, found []doctor.Anomaly, now time.Time) (still []doctor.Anomaly) {
	about := func(e *zerolog.Event, a doctor.Anomaly) *zerolog.Event {
		if a.Cluster != "" {
			e = e.Str("cluster", a.Cluster)
		}
		return e.Str("rule", a.Rule).Str("subject", a.Subject).Str("severity", string(a.Severity))
	}
	found = slices.DeleteFunc(slices.Clone(found), func(a doctor.Anomaly) bool {
		return a.Early || a.Severity == doctor.Info
	})
	for _, a := range open {
		at := slices.IndexFunc(found, func(b doctor.Anomaly) bool {
			return a.Rule == b.Rule && incident.Covers(b, a.Subject)
		})
		if at < 0 {
			about(l.o.Log.Info(), a).Str("lasted", textfmt.Duration(now.Sub(a.Since))).Msg("a problem has ended")
			continue
		}
		a.Severity = slices.MinFunc([]doctor.Anomaly{a, found[at]}, worstFirst).Severity
		still = append(still, a)
	}
	for _, a := range found {
		if !has(still, a) {
			about(l.o.Log.Warn(), a).Str("finding", a.Message).Msg("a problem has begun")
			still = append(still, a)
		}
	}
	return still
}

// has reports whether an anomaly is among some findings of its cluster.
func has(all []doctor.Anomaly, a doctor.Anomaly) bool {
	return slices.ContainsFunc(all, func(b doctor.Anomaly) bool { return isSame(a, b) })
}

// records returns what the logbook knows from a time until the moment that a view of the past shows.
func (l *Monitor) records(from time.Time) map[string]incident.LogRecord {
	switch {
	case l.book == nil || !l.IsPast() || !l.o.Past.There():
		return nil
	case l.Now().Sub(from) > maxEndedAge:
		return l.book.Read(from, l.Now())
	}
	return l.lastDay()
}

// addRecord completes the assessment of a past moment. For the time that the doctor watched, its record replaces what
// the replay of the znodes has found.
func (a *assessment) addRecord(r incident.LogRecord) {
	var d details
	if json.Unmarshal(r.Details, &d) == nil && d.Outline == a.outline {
		d.Verdict.Missing = a.Verdict.Missing
		a.Verdict, a.Rows, a.Silenced = d.Verdict, append([]doctor.Anomaly{}, r.Found...), r.Silenced
		a.NotExamined = append([]doctor.NotExamined{}, r.Skipped...)
	} else { // nobody watched, or the doctor had yet to see the latest change
		standing := slices.DeleteFunc(slices.Clone(r.Found), a.refutes)
		a.Rows = append(without(a.Rows, standing), standing...)
		slices.SortStableFunc(a.Rows, worstFirst)
		a.Verdict = decide(a.evidence, a.Rows)
	}
	a.Pending, a.Ended, a.EndedCut = without(a.Pending, a.Rows), []doctor.Ended{}, time.Time{}
	for _, p := range slices.Backward(a.over(r)) {
		if p.Unseen && a.Examined.Sub(p.Over) <= incident.MaxBreak {
			a.undecided = append(a.undecided, p.Anomaly)
		} else {
			a.Ended = append(a.Ended, doctor.Ended{Anomaly: p.Anomaly, Over: p.Over})
		}
	}
	a.trimEnded()
}

// refutes reports whether the assessment has applied the whole rule of an earlier finding, and has not found it.
func (a *assessment) refutes(found doctor.Anomaly) bool {
	skipped := slices.ContainsFunc(a.NotExamined, func(n doctor.NotExamined) bool { return n.Rule == found.Rule })
	return !skipped && !has(a.Rows, found) && !has(a.Pending, found)
}

func without(all, some []doctor.Anomaly) []doctor.Anomaly {
	return slices.DeleteFunc(slices.Clone(all), func(a doctor.Anomaly) bool { return has(some, a) })
}

// over returns the problems that a view of the past knows to have ended, in the order of their ends. The replay adds
// those that the doctor missed, and the ends that it did not see.
func (a *assessment) over(r incident.LogRecord) []incident.Problem {
	lasts := func(p incident.Problem) bool {
		return slices.ContainsFunc(a.Rows, func(b doctor.Anomaly) bool {
			return isSame(p.Anomaly, b) && b.Since.Before(p.Over)
		})
	}
	all := slices.DeleteFunc(slices.Clone(r.Ended), func(p incident.Problem) bool { return p.Unseen && lasts(p) })
	recorded := len(all)
	for _, p := range a.replayed {
		if r.Watched(p.Since, p.Over) {
			continue
		}
		twin := slices.IndexFunc(all[:recorded], func(q incident.Problem) bool {
			return isSame(p.Anomaly, q.Anomaly) && p.Since.Before(q.Over) && q.Since.Before(p.Over)
		})
		switch {
		case twin < 0 && (!has(r.Found, p.Anomaly) || !lasts(p)):
			all = append(all, p)
		case twin >= 0 && all[twin].Unseen:
			all[twin].Over, all[twin].Unseen = later(p.Over, all[twin].Over), false
		}
	}
	slices.SortStableFunc(all, func(p, q incident.Problem) int { return p.Over.Compare(q.Over) })
	return all
}

// reportRecorded adds events for the recorded problems that a replay of the znodes cannot find.
func (l *Monitor) reportRecorded() {
	events := l.model.Events(0, math.MaxInt).Events
	events = slices.DeleteFunc(events, func(e hbasemodel.Event) bool { return e.Kind != hbasemodel.AnomalyRaised })
	for cluster, r := range l.records(l.Now()) {
		if cluster == "" {
			continue
		}
		problems := slices.Clone(r.Ended)
		for _, a := range r.Found {
			problems = append(problems, incident.Problem{Anomaly: a, Over: l.Now(), Unseen: true})
		}
		for _, p := range problems {
			replayed := slices.ContainsFunc(events, func(e hbasemodel.Event) bool {
				during := !e.Time.Before(p.Since.Add(-period)) && !e.Time.After(p.Over.Add(period))
				return during && e.Cluster == cluster && e.Name == p.Rule
			})
			if replayed || p.Early {
				continue
			}
			l.report(hbasemodel.AnomalyRaised, []doctor.Anomaly{p.Anomaly}, p.Since)
			if !p.Unseen {
				l.report(hbasemodel.AnomalyCleared, []doctor.Anomaly{p.Anomaly}, p.Over)
			}
		}
	}
}
