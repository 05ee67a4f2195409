package monitor

import (
	"context"
	"time"

	"github.com/hquorum/hquorum/api/apitypes"
	"github.com/hquorum/hquorum/internal/monitor/incident"
	"github.com/hquorum/hquorum/internal/monitor/serverstate"
)

// LongestIncident is the longest span of an Incident: a week, from any time of its first day.
const LongestIncident = 8 * 24 * time.Hour

// Incident returns what happened to the cluster under parent between from and Now. An error is hbasemodel.ErrNoCluster,
// or says why the quorum could not answer.
func (l *Monitor) Incident(ctx context.Context, parent string, from time.Time) (*apitypes.Incident, error) {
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
	i := &apitypes.Incident{Cluster: parent, From: from, To: l.Now(), Verdict: wrong.Verdict}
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
