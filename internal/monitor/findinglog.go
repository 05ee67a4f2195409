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

// This file connects the Monitor to the finding log (incident.FindingLog). A live Monitor writes each evaluation to it.
// A view of the past reads it back, and merges it with the findings from the replayed znodes.

// verdictDetails are what the finding log stores with a verdict.
type verdictDetails struct {
	Verdict doctor.Verdict `json:"verdict"`
	Outline outline        `json:"outline"`
}

// outline summarizes a cluster's znodes. Comparing two outlines shows whether the doctor had seen the latest changes.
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

// findingLogOf returns the finding log that a Monitor writes, or reads if it shows the past. It returns nil if there is
// none.
func findingLogOf(o Options) *incident.FindingLog {
	switch holder, holds := o.Quorum.(incident.LogHolder); {
	case o.Present != nil:
		return o.Present.findingLog
	case !holds, o.Past != nil && len(o.Silence) > 0: // the caller wants a new evaluation, not the recorded one
		return nil
	default:
		return holder.FindingLog()
	}
}

// recordCluster writes an evaluation of a cluster to the finding log.
func (l *Monitor) recordCluster(c *doctor.Input, v doctor.Verdict, r *doctor.Report) {
	v.LeftAlone = nil // it can have thousands of tables, and Omitted sums them up
	d := verdictDetails{Verdict: v, Outline: outlineOf(c.Snapshot)}
	x := incident.Evaluation{Cluster: c.Snapshot.Cluster.Parent, At: c.Now}
	if m := c.Snapshot.Masters.Active; m != nil && m.Readiness != nil {
		x.Masters = map[int64]*hbasemodel.Readiness{m.Origin.Czxid: m.Readiness}
	}
	x.State, x.Fingerprint = string(v.State), fmt.Sprint(d.Outline, v.Text, v.Regions)
	x.Details, _ = json.Marshal(d) // cannot fail for this type
	l.record(x, r)
}

func (l *Monitor) record(x incident.Evaluation, r *doctor.Report) {
	if l.findingLog == nil {
		return
	}
	x.Found, x.Silenced, x.Skipped, x.Resolved = r.Anomalies, r.Silenced, r.NotExamined, r.Cleared
	x.Expires = l.Now().Add(2 * (l.evaluationPause() + evaluateTimeout))
	l.findingLog.Record(x)
}

// logChanges writes a log message for each finding that has begun or ended. open lists the findings whose start has
// been logged, but not their end. The result is the new value of that list.
func (l *Monitor) logChanges(open, found []doctor.Anomaly, now time.Time) (still []doctor.Anomaly) {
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
		if !containsFinding(still, a) {
			about(l.o.Log.Warn(), a).Str("finding", a.Message).Msg("a problem has begun")
			still = append(still, a)
		}
	}
	return still
}

// containsFinding reports whether all contains a. All findings must be from one cluster.
func containsFinding(all []doctor.Anomaly, a doctor.Anomaly) bool {
	return slices.ContainsFunc(all, func(b doctor.Anomaly) bool { return sameFinding(a, b) })
}

// records reads the finding log from the given time up to the moment that a view of the past shows. It returns nil for
// a live Monitor, and during the replay.
func (l *Monitor) records(from time.Time) map[string]incident.LogRecord {
	switch {
	case l.findingLog == nil || !l.IsPast() || !l.o.Past.ReachedPoint():
		return nil
	case l.Now().Sub(from) > maxEndedAge:
		return l.findingLog.Read(from, l.Now())
	}
	return l.lastDay()
}

// addRecord completes the assessment of a past moment. For the time that the doctor was running, its record replaces
// what the replay of the znodes has found.
func (a *assessment) addRecord(r incident.LogRecord) {
	var d verdictDetails
	if json.Unmarshal(r.Details, &d) == nil && d.Outline == a.outline {
		d.Verdict.Missing = a.Verdict.Missing
		a.Verdict, a.Rows, a.Silenced = d.Verdict, append([]doctor.Anomaly{}, r.Found...), r.Silenced
		a.NotExamined = append([]doctor.NotExamined{}, r.Skipped...)
	} else { // the doctor was not running, or had not seen the latest change yet
		unrefuted := slices.DeleteFunc(slices.Clone(r.Found), a.refutes)
		a.Rows = append(without(a.Rows, unrefuted), unrefuted...)
		slices.SortStableFunc(a.Rows, worstFirst)
		a.Verdict = decide(a.evidence, a.Rows)
	}
	a.Pending, a.Ended, a.EndedCut = without(a.Pending, a.Rows), []doctor.Ended{}, time.Time{}
	for _, p := range slices.Backward(a.endedFindings(r)) {
		if p.Unseen && a.Examined.Sub(p.Over) <= incident.MaxBreak {
			a.undecided = append(a.undecided, p.Anomaly)
		} else {
			a.Ended = append(a.Ended, doctor.Ended{Anomaly: p.Anomaly, Over: p.Over})
		}
	}
	a.trimEnded()
}

// refutes reports whether the assessment has fully evaluated the rule of an earlier finding, and has not found it
// again.
func (a *assessment) refutes(found doctor.Anomaly) bool {
	skipped := slices.ContainsFunc(a.NotExamined, func(n doctor.NotExamined) bool { return n.Rule == found.Rule })
	return !skipped && !containsFinding(a.Rows, found) && !containsFinding(a.Pending, found)
}

func without(all, some []doctor.Anomaly) []doctor.Anomaly {
	return slices.DeleteFunc(slices.Clone(all), func(a doctor.Anomaly) bool { return containsFinding(some, a) })
}

// endedFindings returns the findings that had ended by the moment of a view of the past, ordered by their end. The
// replay supplies those that the doctor missed, and the end times that it did not see.
func (a *assessment) endedFindings(r incident.LogRecord) []incident.Problem {
	lasts := func(p incident.Problem) bool {
		return slices.ContainsFunc(a.Rows, func(b doctor.Anomaly) bool {
			return sameFinding(p.Anomaly, b) && b.Since.Before(p.Over)
		})
	}
	all := slices.DeleteFunc(slices.Clone(r.Ended), func(p incident.Problem) bool { return p.Unseen && lasts(p) })
	recorded := len(all)
	for _, p := range a.replayed {
		if r.Watched(p.Since, p.Over) {
			continue
		}
		match := slices.IndexFunc(all[:recorded], func(q incident.Problem) bool {
			return sameFinding(p.Anomaly, q.Anomaly) && p.Since.Before(q.Over) && q.Since.Before(p.Over)
		})
		switch {
		case match < 0 && (!containsFinding(r.Found, p.Anomaly) || !lasts(p)):
			all = append(all, p)
		case match >= 0 && all[match].Unseen:
			all[match].Over, all[match].Unseen = later(p.Over, all[match].Over), false
		}
	}
	slices.SortStableFunc(all, func(p, q incident.Problem) int { return p.Over.Compare(q.Over) })
	return all
}

// reportRecorded adds events for the recorded findings that a replay of the znodes cannot reproduce.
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
				during := !e.Time.Before(p.Since.Add(-tickInterval)) && !e.Time.After(p.Over.Add(tickInterval))
				return during && e.Cluster == cluster && e.Name == p.Rule
			})
			if replayed || p.Early {
				continue
			}
			l.addEvents(hbasemodel.AnomalyRaised, []doctor.Anomaly{p.Anomaly}, p.Since)
			if !p.Unseen {
				l.addEvents(hbasemodel.AnomalyCleared, []doctor.Anomaly{p.Anomaly}, p.Over)
			}
		}
	}
}
