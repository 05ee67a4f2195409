package monitor

import (
	"context"
	"time"

	"github.com/hquorum/hquorum/internal/monitor/doctor"
	"github.com/hquorum/hquorum/internal/monitor/incident"
	"github.com/hquorum/hquorum/internal/monitor/serverstate"
)

// Incident is a one-page account of what happened to a cluster between two moments.
type Incident struct {
	// Cluster is the cluster's parent znode.
	Cluster string    `json:"cluster"`
	From    time.Time `json:"from"`
	To      time.Time `json:"to"`
	// Known is the time from which the account is complete. It is zero if the account is complete from From on.
	Known time.Time `json:"known,omitzero"`
	// Overview sums the period up, such as "2 outages, 3 min 7 s in all; watched for 17 of 60 min".
	Overview string `json:"overview,omitempty" doc:"the period in one line"`
	// Verdict is the cluster's state at To.
	Verdict doctor.Verdict `json:"verdict" doc:"the state at the end"`
	// Severity is that of the worst that happened, even if it is over. It is empty if nothing bad happened.
	Severity doctor.Severity `json:"severity,omitempty" enum:"critical,warning" doc:"of the worst that happened"`
	// Verdicts cover the time from From to To.
	Verdicts []incident.Period `json:"verdicts,omitempty" doc:"the verdict over time"`
	// Open is what is wrong at To, the worst first. The next three are in chronological order.
	Open    []incident.Entry   `json:"open,omitempty" doc:"what is wrong at the end, the worst first"`
	Outages []incident.Episode `json:"outages,omitempty" doc:"each outage, with its length, cause and cure"`
	Unusual []incident.Entry   `json:"unusual,omitempty" doc:"bad news that is part of no outage"`
	Routine []incident.Entry   `json:"routine,omitempty" doc:"routine work"`
	// Omitted counts the rows that did not fit into Unusual and Routine.
	Omitted int `json:"omitted,omitempty" doc:"rows for which unusual and routine have no room"`
	// Rows are in chronological order. They include anomalies that began before From.
	Rows []incident.Happening `json:"rows"`
	// Members are the events of the quorum itself, which have no Rows.
	Members []incident.Entry `json:"members,omitempty" doc:"the events of the quorum's own servers"`
	// Untold lists what the quorum does not know, and where to look instead.
	Untold []string `json:"untold"`
	// Normal lists what was not affected, and how busy the quorum was.
	Normal []string `json:"normal"`
}

// LongestIncident is the longest span of an Incident: a week, from any time of its first day.
const LongestIncident = 8 * 24 * time.Hour

// Incident returns what happened to the cluster under parent between from and Now. An error is hbasemodel.ErrNoCluster,
// or says why the quorum could not answer.
func (l *Lookout) Incident(ctx context.Context, parent string, from time.Time) (*Incident, error) {
	s, err := l.model.Snapshot(parent)
	if err != nil {
		return nil, err
	}
	whole, err := l.assess(parent)
	if err != nil {
		return nil, err
	}
	wrong := *whole
	if l.visitor {
		l.publicAssessment(&wrong)
	}
	i := &Incident{Cluster: parent, From: from, To: l.Now(), Verdict: wrong.Verdict}
	f := &incident.Facts{
		From: from, To: i.To, Snapshot: s, Sessions: l.knownSessions(ctx),
		Members: l.memberEvents(from, i.To), Attendance: l.attendance(ctx, from),
	}
	l.collectProblems(f, i, whole)
	rights := l.survey(ctx)
	for n, p := range f.Problems {
		f.Problems[n].Anomaly = l.publicFinding(rights, p.Anomaly)
	}
	if s.Cluster.Withheld {
		i.Untold = append(i.Untold, serverstate.Unread(s.Cluster)+".")
	}
	err = l.collectEvents(ctx, f, i)
	if err != nil {
		return nil, err
	}
	f.Loads, err = l.loads(ctx, i)
	if err != nil {
		return nil, err
	}
	t := incident.Tell(f)
	i.Verdicts, i.Open, i.Outages, i.Unusual, i.Routine = t.Verdicts, t.Open, t.Outages, t.Unusual, t.Routine
	i.Overview, i.Severity, i.Omitted, i.Rows = t.Overview, t.Severity, t.Omitted, t.Rows
	i.Members, i.Normal, i.Untold = t.Members, t.Normal, append(i.Untold, t.Untold...)
	return i, nil
}
