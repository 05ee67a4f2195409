package lookout

import (
	"context"
	"slices"
	"time"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/doctor"
	"github.com/hquorum/hquorum/internal/hbase/condition"
	"github.com/hquorum/hquorum/internal/hbase/incident"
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
	Verdict Verdict `json:"verdict" doc:"the state at the end"`
	// Severity is that of the worst that happened, even if it is over. It is empty if nothing bad happened.
	Severity doctor.Severity `json:"severity,omitempty" enum:"critical,warning" doc:"of the worst that happened"`
	// Verdicts cover the time from From to To.
	Verdicts []Period `json:"verdicts,omitempty" doc:"the verdict over time"`
	// Open is what is wrong at To, the worst first. The next three are in chronological order.
	Open    []Entry   `json:"open,omitempty" doc:"what is wrong at the end, the worst first"`
	Outages []Episode `json:"outages,omitempty" doc:"each outage, with its length, cause and cure"`
	Unusual []Entry   `json:"unusual,omitempty" doc:"bad news that is part of no outage"`
	Routine []Entry   `json:"routine,omitempty" doc:"routine work"`
	// Summary has paragraphs for a ticket: the state at To, each outage, and the servers that failed. Its times are in
	// RFC 3339.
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
		Headline: wrong.Verdict.Headline, Members: l.memberEvents(from, i.To), Attendance: l.attendance(ctx, from),
	}
	l.collectProblems(f, i, whole)
	rights := l.survey(ctx)
	for n, p := range f.Problems {
		f.Problems[n].Anomaly = l.publicFinding(rights, p.Anomaly)
	}
	if s.Cluster.Withheld {
		i.Untold = append(i.Untold, condition.Unread(s.Cluster)+".")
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
	i.Severity, i.Summary, i.Entries, i.Omitted, i.Rows = t.Severity, t.Summary, t.Entries, t.Omitted, t.Rows
	i.Members, i.Normal, i.Untold = t.Members, t.Normal, append(i.Untold, t.Untold...)
	i.Overview = t.Overview
	return i, nil
}

type (
	// Happening is an event, worded for users. It embeds the hbasemodel.Event.
	Happening = incident.Happening
	// Entry describes one event, or several that belong together, with a Time, a Tone, a Text and Details.
	Entry = incident.Entry
	// Episode is an outage: an Entry with its length, cause and cure, its end Until, and its own Entries.
	Episode = incident.Episode
	// Period is the time between From and Until, in which the verdict had one State.
	Period = incident.Period
	// Loss is one or more servers of the same role that left together, for the same reason.
	Loss = incident.Loss
	// Topic is a group of event kinds by which users can filter.
	Topic = incident.Topic
	// Tone says whether an event is good news.
	Tone = incident.Tone
)

// The topics.
const (
	TopicMaster      = incident.TopicMaster
	TopicServer      = incident.TopicServer
	TopicMeta        = incident.TopicMeta
	TopicTable       = incident.TopicTable
	TopicReplication = incident.TopicReplication
	TopicWork        = incident.TopicWork
	TopicAnomaly     = incident.TopicAnomaly
	TopicCluster     = incident.TopicCluster
	TopicQuorum      = incident.TopicQuorum
)

// Topics lists all topics, in the order in which a filter lists them.
var Topics = slices.Clone(incident.Topics)

// The tones.
const (
	Good  = incident.Good
	Bad   = incident.Bad
	Plain = incident.Plain
)

// NewHappening puts an event into words.
func NewHappening(e hbasemodel.Event) Happening { return incident.NewHappening(e) }

// Losses groups departures. Both leavers and the result have the latest first. sessions give the addresses and members
// of the live servers, and may be nil.
func Losses(s *hbasemodel.Snapshot, leavers []*hbasemodel.Leaver, sessions []*hbasemodel.Session) []*Loss {
	return incident.Losses(s, leavers, sessions)
}
