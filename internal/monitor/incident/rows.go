package incident

import (
	"cmp"
	"fmt"
	"path"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/hquorum/hquorum/api/apitypes"
	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/monitor/doctor"
	"github.com/hquorum/hquorum/internal/monitor/serverstate"
)

// This file builds the rows of an incident: one described event for each change in the model, each finding, and each
// run of changes by a client other than HBase. It also has the label of each kind of event.

// maxChangeInterval is the longest pause between two changes that share a row.
const maxChangeInterval = time.Second

// rows returns all that happened to the cluster, in chronological order.
func (f *Facts) rows() []apitypes.DescribedEvent {
	rows := append(f.eventRows(),
		slices.Concat(foreignChangeRows(f.ForeignChanges), f.findingRows(), f.troubleRows())...)
	for n := range rows {
		rows[n].Cluster = f.Snapshot.Cluster.Parent
	}
	slices.SortStableFunc(rows, func(a, b apitypes.DescribedEvent) int { return a.Time.Compare(b.Time) })
	return rows
}

func (f *Facts) eventRows() []apitypes.DescribedEvent {
	rows, tables := []apitypes.DescribedEvent{}, map[string]int{}
	for _, e := range f.Events {
		switch e.Kind {
		case hbasemodel.AnomalyRaised, hbasemodel.AnomalyCleared, hbasemodel.AnomalyDoubtful,
			hbasemodel.DepartureExplained: // the findings and the departures have more detail
		case hbasemodel.TableState:
			rows = appendTableEvent(rows, e, tables)
		default:
			if !serverstate.Elected(e) { // the election is an event too
				rows = append(rows, Describe(e))
			}
		}
	}
	for n := range rows {
		h := &rows[n]
		if h.Cause != "" {
			explainDeparture(h, f.Snapshot.Departures.Rows)
		} else if by := f.Authors[h.Zxid]; by != h.Subject {
			h.By = by
		}
		if h.Kind == hbasemodel.MasterElected {
			h.Readiness = f.Readiness[h.Origin.Czxid]
		}
	}
	return rows
}

// findingRows returns the doctor's findings, except notices and early ones.
func (f *Facts) findingRows() []apitypes.DescribedEvent {
	rows := make([]apitypes.DescribedEvent, 0, len(f.Problems))
	for _, p := range f.Problems {
		if p.Severity != doctor.Info && !p.Early && !p.Since.After(f.To) {
			rows = append(rows, *p.row())
		}
	}
	return rows
}

func (p Problem) row() *apitypes.DescribedEvent {
	h := Describe(hbasemodel.Event{
		Kind: hbasemodel.AnomalyRaised, Time: p.Since, Name: p.Rule, New: string(p.Severity), Note: p.Message,
	})
	h.Words, h.Over, h.Finding = "Doctor: "+string(p.Severity), p.Over, &p.Anomaly
	h.EndUnseen = p.Unseen
	return &h
}

// foreignChangeRows returns a row for each run of changes of the same kind that one client made in quick succession.
func foreignChangeRows(changes []Change) (rows []apitypes.DescribedEvent) {
	for len(changes) > 0 {
		first, n := changes[0], 1
		for n < len(changes) && changes[n].By == first.By && changes[n].Kind == first.Kind &&
			changes[n].Time.Sub(changes[n-1].Time) <= maxChangeInterval {
			n++
		}
		top := slices.MinFunc(changes[:n], func(a, b Change) int { return len(a.Path) - len(b.Path) })
		h := Describe(hbasemodel.Event{
			Kind: hbasemodel.ZnodeChanged, Time: first.Time, Zxid: top.Zxid, Name: top.Path, Note: top.Meaning,
			Origin: hbasemodel.Origin{Path: top.Path},
		})
		h.Words, h.By = "Znode "+changeWords[top.Kind], top.By
		h.Old, h.New = top.ACL.Old, top.ACL.New
		if top.Kind == hbasemodel.ZnodeCreated { // such as the parents, by a server that has not registered yet
			h.Tone = apitypes.Plain
		}
		if n > 1 {
			h.Change = fmt.Sprintf("and %d more below %s", n-1, path.Dir(top.Path))
		}
		rows, changes = append(rows, h), changes[n:]
	}
	return rows
}

var changeWords = map[hbasemodel.ChangeKind]string{
	hbasemodel.ZnodeCreated: "created", hbasemodel.ZnodeDeleted: "deleted", hbasemodel.DataSet: "written",
	hbasemodel.ACLSet: "ACL changed",
}

// explainDeparture updates a departure's row with what is known by now.
func explainDeparture(h *apitypes.DescribedEvent, left []*hbasemodel.Leaver) {
	at := slices.IndexFunc(left, func(d *hbasemodel.Leaver) bool {
		return d.Path == h.Origin.Path && d.Czxid == h.Origin.Czxid
	})
	if at < 0 {
		return
	}
	d := left[at]
	h.Time, h.Cause, h.Crashed, h.Exit, h.Note = d.Left, d.Cause, d.Crashed, d.Exit, d.Explanation
	h.Tone = toneOf(d)
	if sign := lastSignOfLife(d); sign.Before(d.Left) || sign.Equal(d.Heard) {
		h.Heard = sign
	}
}

// Topics lists all topics.
var Topics = []apitypes.Topic{
	apitypes.TopicMaster, apitypes.TopicServer, apitypes.TopicMeta, apitypes.TopicTable, apitypes.TopicReplication,
	apitypes.TopicWork, apitypes.TopicAnomaly, apitypes.TopicCluster,
	apitypes.TopicQuorum,
}

// label is how a kind of event is shown to users.
type label struct {
	topic apitypes.Topic
	tone  apitypes.Tone
	words string
}

var labels = map[hbasemodel.EventKind]label{
	hbasemodel.ClusterFound:     {apitypes.TopicCluster, apitypes.Good, "Cluster found"},
	hbasemodel.ClusterLost:      {apitypes.TopicCluster, apitypes.Bad, "Cluster removed"},
	hbasemodel.ClusterUp:        {apitypes.TopicCluster, apitypes.Good, "Cluster started"},
	hbasemodel.ClusterDown:      {apitypes.TopicCluster, apitypes.Plain, "Cluster shut down"},
	hbasemodel.ClusterIDChanged: {apitypes.TopicCluster, apitypes.Bad, "Cluster id changed"},

	hbasemodel.MasterElected:      {apitypes.TopicMaster, apitypes.Good, "Master became active"},
	hbasemodel.MasterLost:         {apitypes.TopicMaster, apitypes.Bad, "Active master left"},
	hbasemodel.BackupJoined:       {apitypes.TopicMaster, apitypes.Plain, "Backup master joined"},
	hbasemodel.BackupLeft:         {apitypes.TopicMaster, apitypes.Plain, "Backup master left"},
	hbasemodel.DepartureExplained: {apitypes.TopicServer, apitypes.Plain, "Cause found for"},

	hbasemodel.RegionServerOnline:    {apitypes.TopicServer, apitypes.Good, "Region server joined"},
	hbasemodel.RegionServerRestarted: {apitypes.TopicServer, apitypes.Plain, "Region server restarted"},
	hbasemodel.RegionServerOffline:   {apitypes.TopicServer, apitypes.Bad, "Region server left"},
	hbasemodel.DrainStart:            {apitypes.TopicServer, apitypes.Plain, "Draining started"},
	hbasemodel.DrainStop:             {apitypes.TopicServer, apitypes.Plain, "Draining ended"},

	hbasemodel.MetaMoved:   {apitypes.TopicMeta, apitypes.Good, "hbase:meta opened"},
	hbasemodel.MetaOpening: {apitypes.TopicMeta, apitypes.Plain, "hbase:meta opening"},
	hbasemodel.MetaState:   {apitypes.TopicMeta, apitypes.Plain, "hbase:meta changed state"},
	hbasemodel.MetaLost:    {apitypes.TopicMeta, apitypes.Bad, "hbase:meta lost its location"},

	hbasemodel.TableState:       {apitypes.TopicTable, apitypes.Plain, "Table"},
	hbasemodel.NamespaceAdded:   {apitypes.TopicTable, apitypes.Plain, "Namespace added"},
	hbasemodel.NamespaceRemoved: {apitypes.TopicTable, apitypes.Plain, "Namespace removed"},

	hbasemodel.PeerAdded:    {apitypes.TopicReplication, apitypes.Plain, "Peer added"},
	hbasemodel.PeerRemoved:  {apitypes.TopicReplication, apitypes.Plain, "Peer removed"},
	hbasemodel.PeerState:    {apitypes.TopicReplication, apitypes.Plain, "Peer"},
	hbasemodel.QueueClaimed: {apitypes.TopicReplication, apitypes.Plain, "Queue claimed"},

	hbasemodel.SwitchFlip:       {apitypes.TopicWork, apitypes.Plain, "Switch"},
	hbasemodel.ProcedureStarted: {apitypes.TopicWork, apitypes.Plain, "Procedure started"},
	hbasemodel.ProcedureEnded:   {apitypes.TopicWork, apitypes.Plain, "Procedure ended"},
	hbasemodel.ProcedureAborted: {apitypes.TopicWork, apitypes.Bad, "Procedure aborted"},
	hbasemodel.MaintenanceStart: {apitypes.TopicWork, apitypes.Plain, "Maintenance started"},
	hbasemodel.MaintenanceStop:  {apitypes.TopicWork, apitypes.Plain, "Maintenance ended"},

	hbasemodel.AnomalyRaised:   {apitypes.TopicAnomaly, apitypes.Bad, "Problem"},
	hbasemodel.AnomalyCleared:  {apitypes.TopicAnomaly, apitypes.Plain, "Resolved"},
	hbasemodel.AnomalyDoubtful: {apitypes.TopicAnomaly, apitypes.Plain, "Can no longer check"},
	hbasemodel.ZnodeBroken:     {apitypes.TopicAnomaly, apitypes.Bad, "Unreadable znode"},

	hbasemodel.ViewLost:      {apitypes.TopicQuorum, apitypes.Bad, "Lost sight of the quorum"},
	hbasemodel.ViewRestored:  {apitypes.TopicQuorum, apitypes.Good, "The quorum is in sight again"},
	hbasemodel.OutageSeen:    {apitypes.TopicQuorum, apitypes.Bad, "Gap in the history"},
	hbasemodel.QuorumTrouble: {apitypes.TopicQuorum, apitypes.Bad, "The quorum had trouble"},
	hbasemodel.ZnodeChanged:  {apitypes.TopicCluster, apitypes.Bad, "Znode"},
}

// Describe adds the topic, tone and text with which an event is shown.
func Describe(e hbasemodel.Event) apitypes.DescribedEvent {
	t, ok := labels[e.Kind]
	if !ok {
		t = label{apitypes.TopicCluster, apitypes.Plain, string(e.Kind)}
	}
	h := apitypes.DescribedEvent{Event: e, Topic: t.topic, Tone: t.tone, Words: t.words, Subject: e.Name}
	if e.Server.Host != "" {
		h.Subject = e.Server.String()
	}
	switch {
	case e.Kind == hbasemodel.AnomalyRaised, e.Kind == hbasemodel.AnomalyCleared, e.Kind == hbasemodel.AnomalyDoubtful:
		h.Subject = ruleName(e.Name)
	case serverstate.Replaces(e.Kind):
		if e.Old != "" && e.Old != h.Subject {
			h.Change = "before: " + e.Old
		}
	case e.Old != "" && e.New != "":
		h.Change = e.Old + " → " + e.New
	case e.New != "" && e.New != h.Subject:
		h.Change = e.New
	case e.Old != "":
		h.Change = e.Old + " → gone"
	}
	if h.Subject == "" && h.Topic != apitypes.TopicQuorum {
		h.Subject = e.Cluster
	}
	if e.Cause != "" {
		h.Tone = toneOf(serverstate.DepartureOfEvent(e))
	}
	if e.Kind == hbasemodel.TableState {
		h.Words = tableWords(e)
	}
	return h
}

// toneOf returns Bad unless the departure may have been a normal stop.
func toneOf(l *hbasemodel.Leaver) apitypes.Tone {
	if serverstate.Unplanned(l) {
		return apitypes.Bad
	}
	return apitypes.Plain
}

// ruleName returns a rule's ID and name.
func ruleName(id string) string {
	return cmp.Or(ruleNames()[id], id)
}

var ruleNames = sync.OnceValue(func() map[string]string {
	names := map[string]string{}
	for _, rule := range doctor.Rules() {
		names[rule.ID] = rule.ID + " " + rule.Name
	}
	return names
})

// These are the Words of a table's events that are revised or checked when a later event arrives.
const (
	tableDropped  = "Table dropped"
	znodeRemoved  = "Table's znode removed"
	znodeRestored = "Table's znode restored"
)

// maxTableStep is how long a table may be ENABLING or DISABLING before an incident lists that as an event of its own.
const maxTableStep = 10 * time.Second

// targetStates has the state in which each transitional state should end.
var targetStates = map[string]string{
	payload.TableEnabling.String():  payload.TableEnabled.String(),
	payload.TableDisabling.String(): payload.TableDisabled.String(),
}

// tableWords returns the Words for a change of a table's state. The znode only mirrors that state. So its removal does
// not count as a drop if the table was in transition, or if the Record shows that a client other than HBase removed it.
func tableWords(e hbasemodel.Event) string {
	switch {
	case e.New == "" && e.Origin.Path != "" && (targetStates[e.Old] != "" || e.Note != ""):
		return znodeRemoved
	case e.New == "":
		return tableDropped
	case e.Old == "" && e.New == payload.TableEnabling.String():
		return "Table is being created"
	case e.Old == "":
		return "Table created"
	case e.New == payload.TableDisabled.String():
		return "Table disabled"
	case e.New == payload.TableEnabled.String():
		return "Table enabled"
	}
	return "Table"
}

// appendTableEvent adds a row for a change of a table's state, or completes that of a transition that ended promptly.
// last holds the latest row of each table.
func appendTableEvent(
	rows []apitypes.DescribedEvent, e hbasemodel.Event, last map[string]int,
) []apitypes.DescribedEvent {
	h := Describe(e)
	h.TableCreated = e.Old == "" && e.New == payload.TableEnabling.String() && !strings.HasPrefix(e.Name, "hbase:")
	if at, known := last[e.Name]; known {
		switch before := &rows[at]; {
		case e.New != "" && e.New == targetStates[before.New] && e.Time.Sub(before.Time) <= maxTableStep &&
			before.Words != znodeRestored:
			e.Old = before.Old
			h = Describe(e)
			h.TableCreated = before.TableCreated
			*before = h
			return rows
		case before.New == "" && e.Origin.Path != "" && !isRecreation(before, e):
			before.Words, h.Words = znodeRemoved, znodeRestored
		}
	}
	last[e.Name] = len(rows)
	return append(rows, h)
}

// isRecreation reports whether a znode that was gone and is back belongs to a new table. HBase drops only disabled
// tables, and creates only enabled ones.
func isRecreation(gone *apitypes.DescribedEvent, back hbasemodel.Event) bool {
	disabled := payload.TableDisabled.String()
	return gone.Words == tableDropped && gone.Old == disabled && back.New != disabled
}
