package lookout

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/doctor"
)

// Incident is a one-page account of what happened to a cluster between two moments.
type Incident struct {
	// Cluster is the cluster's parent znode.
	Cluster string    `json:"cluster"`
	From    time.Time `json:"from"`
	To      time.Time `json:"to"`
	// Known is the time from which the account is complete. It is zero if the account is complete from From on.
	Known time.Time `json:"known,omitzero"`
	// Verdict is the cluster's state at To.
	Verdict Verdict `json:"verdict" doc:"the state at the end"`
	// Severity is that of the worst that happened, even if it is over. It is empty if nothing bad happened.
	Severity doctor.Severity `json:"severity,omitempty" enum:"critical,warning" doc:"of the worst that happened"`
	// Summary has the paragraphs for a ticket: what was lost, what is still down, and for how long there was no
	// master and no hbase:meta. Its times are in RFC 3339.
	Summary []string `json:"summary" doc:"paragraphs for a ticket; their times are in RFC 3339"`
	// Entries are the Rows in condensed form, in chronological order. Omitted counts the rows that did not fit.
	Entries []Entry `json:"entries" doc:"the rows in short: events that belong together are one entry"`
	Omitted int     `json:"omitted,omitempty" doc:"rows for which the entries have no room"`
	// Rows are in chronological order. They include anomalies that began before From.
	Rows []Happening `json:"rows"`
	// Members are the events of the quorum itself, which have no Rows.
	Members []Entry `json:"members,omitempty" doc:"the events of the quorum's own servers"`
	// Untold lists what the quorum does not know, and where to look instead.
	Untold []string `json:"untold"`
	// Normal lists what was not affected, and how busy the quorum was.
	Normal []string `json:"normal"`

	readiness map[int64]*hbasemodel.Readiness // of the masters, by epoch
	// unwatched means that there is no history, and that the lookout started after From.
	unwatched bool
}

// LongestIncident is the longest span of an Incident. A view of the past replays that much history before its moment.
const LongestIncident = 24 * time.Hour

// Incident returns what happened to the cluster under parent between from and Now. An error is hbasemodel.ErrNoCluster,
// or says why the quorum could not answer.
func (l *Lookout) Incident(ctx context.Context, parent string, from time.Time) (*Incident, error) {
	s, err := l.model.Snapshot(parent)
	if err != nil {
		return nil, err
	}
	wrong, err := l.Anomalies(parent)
	if err != nil {
		return nil, err
	}
	i := &Incident{Cluster: parent, From: from, To: l.Now(), Rows: []Happening{}, Untold: []string{}, Normal: []string{}}
	limit, _ := l.model.EventLimit()
	i.addEvents(l.model.Events(0, maxDifferences).Events, limit, s)
	if historian, is := l.o.Quorum.(hbasemodel.Historian); is {
		if err := i.addChanges(ctx, l, historian, s); err != nil {
			return nil, err
		}
	} else {
		i.Untold = append(i.Untold, "Who changed which znode: "+noHistoryReason+".")
		if i.unwatched = l.began.After(from); i.unwatched && l.began.After(i.Known) {
			i.Known = l.began
		}
	}
	i.addReadiness(l.readiness(parent))
	i.addAnomalies(wrong)
	loads, err := l.loads(ctx, i)
	if err != nil {
		return nil, err
	}
	i.addLoads(loads)
	i.describeLimits(s, cmp.Or(l.Latest().checkup.latest(parent), wrong))
	i.Members = l.MemberEntries(i.From, i.To)
	slices.SortStableFunc(i.Rows, func(a, b Happening) int { return a.Time.Compare(b.Time) })

	left := slices.DeleteFunc(slices.Clone(s.Departures.Rows), func(d *hbasemodel.Leaver) bool {
		return d.Left.Before(i.From)
	})
	sessions := l.knownSessions(ctx)
	i.Verdict, i.Entries = wrong.Verdict, []Entry{}
	if !i.unwatched {
		i.describeNormal(s, left)
	}
	i.summarize(s, Losses(s, left, sessions), wrong.Rows)
	i.condense(func(gap time.Duration) []*Loss { return losses(s, left, sessions, gap) })
	i.Severity = i.worst()
	return i, nil
}

// knownSessions returns the sessions, or nil if the quorum does not list them. The history does not record which member
// kept a session, so a view of the past takes that from the sessions that still exist.
func (l *Lookout) knownSessions(ctx context.Context) []*hbasemodel.Session {
	all, _ := l.namedSessions(ctx) // without sessions, servers are grouped by their names alone
	if l.o.Present == nil {
		return all
	}
	present := map[hbasemodel.SessionID]hbasemodel.Session{}
	for _, s := range l.o.Present.knownSessions(ctx) {
		present[s.ID] = *s
	}
	for _, s := range all {
		s.Shim, s.Member = present[s.ID].Shim, present[s.ID].Member
	}
	return all
}

// addEvents adds a row for each event of the incident. most is the capacity of the event log: if the log is full,
// earlier events may be missing.
func (i *Incident) addEvents(events []hbasemodel.Event, most int, s *hbasemodel.Snapshot) {
	if len(events) >= most && events[0].Time.After(i.From) {
		i.Known = events[0].Time
	}
	estimated := false
	tables := map[string]int{}
	for _, e := range events {
		switch e.Kind {
		case hbasemodel.AnomalyRaised, hbasemodel.AnomalyCleared, hbasemodel.AnomalyDoubtful, hbasemodel.DepartureExplained:
			continue // the current anomalies and departures have more detail
		case hbasemodel.BackupLeft:
			if e.Cause == hbasemodel.CauseWithdrawn { // it was elected, which is an event too
				continue
			}
		}
		if e.Cluster != i.Cluster || e.Time.Before(i.From) || e.Time.After(i.To) {
			continue
		}
		if e.Kind == hbasemodel.TableState {
			i.addTableEvent(e, tables)
			continue
		}
		h := NewHappening(e)
		if e.Cause != "" && h.explain(s.Departures.Rows) {
			estimated = true
		}
		i.Rows = append(i.Rows, h)
	}
	if estimated {
		i.Untold = append(i.Untold, "The exact last heartbeats: ZooKeeper records only when a session expired."+
			" The times above are one session timeout earlier.")
	}
}

// worst returns the severity of the worst that happened, or "" if nothing bad did.
func (i *Incident) worst() doctor.Severity {
	worst := i.Verdict.Severity
	worsen := func(to doctor.Severity) {
		if to.Rank() < worst.Rank() {
			worst = to
		}
	}
	for _, h := range i.Rows {
		if h.Kind == hbasemodel.AnomalyRaised {
			worsen(doctor.Severity(h.New))
		} else if h.Tone == Bad && h.Exit != hbasemodel.ExitStopped {
			worsen(doctor.Warning)
		}
	}
	if slices.ContainsFunc(i.Entries, func(e Entry) bool { return e.Tone == Bad }) {
		worsen(doctor.Warning)
	}
	return worst
}

// explain updates a departure's row with what is known by now. It reports whether the last sign of life had to be
// estimated from the session timeout.
func (h *Happening) explain(left []*hbasemodel.Leaver) (estimated bool) {
	at := slices.IndexFunc(left, func(d *hbasemodel.Leaver) bool {
		return d.Path == h.Origin.Path && d.Czxid == h.Origin.Czxid
	})
	if at < 0 {
		return false
	}
	d := left[at]
	h.Time, h.Cause, h.Crashed, h.Exit, h.Note = d.Left, d.Cause, d.Crashed, d.Exit, d.Explanation
	if sign := lastSign(d); sign.Before(d.Left) || sign.Equal(d.Heard) {
		h.Heard = sign
	}
	return !h.Heard.IsZero() && d.Heard.IsZero()
}

// addAnomalies adds the doctor's findings, except notices.
func (i *Incident) addAnomalies(found *Anomalies) {
	add := func(a doctor.Anomaly, over time.Time) {
		if a.Severity == doctor.Info || a.Early || a.Since.After(i.To) {
			return
		}
		h := NewHappening(hbasemodel.Event{Kind: hbasemodel.AnomalyRaised, Cluster: i.Cluster, Time: a.Since, Name: a.Rule, New: string(a.Severity), Note: a.Message})
		h.Words, h.Over, h.problem = "Doctor: "+string(a.Severity), over, &a
		i.Rows = append(i.Rows, h)
	}
	for _, a := range found.Rows {
		add(a, time.Time{})
	}
	for _, a := range found.Ended {
		if !a.Over.Before(i.From) {
			add(a.Anomaly, a.Over)
		}
	}
	if cut := found.EndedCut; !cut.IsZero() && !cut.Before(i.From) {
		i.Untold = append(i.Untold, fmt.Sprintf("Some problems that were resolved by %s: only the latest %d are kept.",
			stamp(cut), MaxEnded))
	} else if !i.unwatched && !found.Examined.IsZero() && len(i.times(hbasemodel.AnomalyRaised)) == 0 &&
		found.Verdict.Severity == "" {
		i.Normal = append(i.Normal, "The doctor found no problems.")
	}
}
