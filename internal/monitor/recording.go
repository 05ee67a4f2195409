package monitor

import (
	"encoding/json"
	"fmt"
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
