package incident

import (
	"time"

	"github.com/hquorum/hquorum/api/apitypes"
	"github.com/hquorum/hquorum/api/membership"
	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/hbase/sourceapi"
	"github.com/hquorum/hquorum/internal/monitor/doctor"
)

// Facts are all that is known about a cluster between two moments.
type Facts struct {
	From, To time.Time
	// Snapshot is the cluster at To. Sessions may be nil.
	Snapshot *hbasemodel.Snapshot
	Sessions []*hbasemodel.Session
	// Events are those between From and To. Unwatched means that nobody has recorded the first of them.
	Events    []hbasemodel.Event
	Unwatched bool
	// Authors has the clients that caused the events, by zxid. Strangers are the other changes that HBase did not make.
	Authors   map[int64]string
	Strangers []Change
	// Readiness is that of the masters, by epoch.
	Readiness map[int64]*hbasemodel.Readiness

	// Problems are open at To, the worst first, or were resolved after From.
	Problems []Problem
	// Verdicts cover the time that was watched, in chronological order.
	Verdicts []apitypes.Period
	// Forgotten means that Problems may lack some.
	Forgotten bool

	// Members are the quorum's own events, and MemberProblems its problems at To. MemberPast ended before To.
	Members        []membership.MemberEvent
	MemberProblems []doctor.Anomaly
	MemberPast     []Problem
	Attendance     Attendance
	// Loads are by member. A server that runs alone has the empty name.
	Loads map[string][]sourceapi.Load
}

// Problem is a finding of the doctor. Over is zero while it lasts.
type Problem struct {
	doctor.Anomaly
	Over time.Time
	// Unseen means that nobody saw it end. Over is then when it was last seen.
	Unseen bool
}

// Change is what a client did to a znode.
type Change struct {
	Time              time.Time
	Zxid              int64
	Kind              hbasemodel.ChangeKind
	Path, By, Meaning string
}

// EventLog has the fields of a monitor.Incident that Tell derives.
type EventLog struct {
	Overview               string
	Severity               doctor.Severity
	Verdicts               []apitypes.Period
	Outages                []apitypes.Outage
	Open, Unusual, Routine []apitypes.Entry
	Members                []apitypes.Entry
	Omitted                int
	Rows                   []apitypes.DescribedEvent
	Normal, Untold         []string
}

// Tell returns the story of the facts.
func Tell(f *Facts) *EventLog {
	f = new(*f)
	f.Members = f.membersWithOutages()
	rows := f.rows()
	events := f.events(rows)
	outages, rest := findOutages(foldRestarts(foldStarts(events)))
	s := f.story(rows, outages, rest)
	s.Overview = f.overview(outages, events)
	return s
}
