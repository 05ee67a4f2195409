package incident

import (
	"cmp"
	"strings"
	"sync"
	"time"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/monitor/doctor"
	"github.com/hquorum/hquorum/internal/monitor/serverstate"
)

// Topic is a group of event kinds by which users can filter.
type Topic string

// The topics, in the order in which a filter lists them.
const (
	TopicMaster      Topic = "masters"
	TopicServer      Topic = "region servers"
	TopicMeta        Topic = "hbase:meta"
	TopicTable       Topic = "tables"
	TopicReplication Topic = "replication"
	TopicWork        Topic = "switches and work"
	TopicAnomaly     Topic = "anomalies"
	TopicCluster     Topic = "cluster"
	TopicQuorum      Topic = "quorum"
)

// Topics lists all topics.
var Topics = []Topic{
	TopicMaster, TopicServer, TopicMeta, TopicTable, TopicReplication, TopicWork, TopicAnomaly, TopicCluster,
	TopicQuorum,
}

// Tone says whether an event is good news.
type Tone string

// The tones.
const (
	Good  Tone = "good"
	Bad   Tone = "bad"
	Plain Tone = "plain"
)

// wording is how a kind of event is shown to users.
type wording struct {
	topic Topic
	tone  Tone
	words string
}

var wordings = map[hbasemodel.EventKind]wording{
	hbasemodel.ClusterFound:     {TopicCluster, Good, "Cluster found"},
	hbasemodel.ClusterLost:      {TopicCluster, Bad, "Cluster removed"},
	hbasemodel.ClusterUp:        {TopicCluster, Good, "Cluster started"},
	hbasemodel.ClusterDown:      {TopicCluster, Plain, "Cluster shut down"},
	hbasemodel.ClusterIDChanged: {TopicCluster, Bad, "Cluster id changed"},

	hbasemodel.MasterElected:      {TopicMaster, Good, "Master became active"},
	hbasemodel.MasterLost:         {TopicMaster, Bad, "Active master left"},
	hbasemodel.BackupJoined:       {TopicMaster, Plain, "Backup master joined"},
	hbasemodel.BackupLeft:         {TopicMaster, Plain, "Backup master left"},
	hbasemodel.DepartureExplained: {TopicServer, Plain, "Cause found for"},

	hbasemodel.RegionServerOnline:    {TopicServer, Good, "Region server joined"},
	hbasemodel.RegionServerRestarted: {TopicServer, Plain, "Region server restarted"},
	hbasemodel.RegionServerOffline:   {TopicServer, Bad, "Region server left"},
	hbasemodel.DrainStart:            {TopicServer, Plain, "Draining started"},
	hbasemodel.DrainStop:             {TopicServer, Plain, "Draining ended"},

	hbasemodel.MetaMoved:   {TopicMeta, Good, "hbase:meta opened"},
	hbasemodel.MetaOpening: {TopicMeta, Plain, "hbase:meta opening"},
	hbasemodel.MetaState:   {TopicMeta, Plain, "hbase:meta changed state"},
	hbasemodel.MetaLost:    {TopicMeta, Bad, "hbase:meta lost its location"},

	hbasemodel.TableState:       {TopicTable, Plain, "Table"},
	hbasemodel.NamespaceAdded:   {TopicTable, Plain, "Namespace added"},
	hbasemodel.NamespaceRemoved: {TopicTable, Plain, "Namespace removed"},

	hbasemodel.PeerAdded:    {TopicReplication, Plain, "Peer added"},
	hbasemodel.PeerRemoved:  {TopicReplication, Plain, "Peer removed"},
	hbasemodel.PeerState:    {TopicReplication, Plain, "Peer"},
	hbasemodel.QueueClaimed: {TopicReplication, Plain, "Queue claimed"},

	hbasemodel.SwitchFlip:       {TopicWork, Plain, "Switch"},
	hbasemodel.ProcedureStarted: {TopicWork, Plain, "Procedure started"},
	hbasemodel.ProcedureEnded:   {TopicWork, Plain, "Procedure ended"},
	hbasemodel.ProcedureAborted: {TopicWork, Bad, "Procedure aborted"},
	hbasemodel.MaintenanceStart: {TopicWork, Plain, "Maintenance started"},
	hbasemodel.MaintenanceStop:  {TopicWork, Plain, "Maintenance ended"},

	hbasemodel.AnomalyRaised:   {TopicAnomaly, Bad, "Problem"},
	hbasemodel.AnomalyCleared:  {TopicAnomaly, Plain, "Resolved"},
	hbasemodel.AnomalyDoubtful: {TopicAnomaly, Plain, "Can no longer check"},
	hbasemodel.ZnodeBroken:     {TopicAnomaly, Bad, "Unreadable znode"},

	hbasemodel.OutageSeen:    {TopicQuorum, Bad, "Gap in the history"},
	hbasemodel.QuorumTrouble: {TopicQuorum, Bad, "The quorum had trouble"},
	hbasemodel.ZnodeChanged:  {TopicCluster, Bad, "Znode"},
}

// Happening is an event, worded for users.
type Happening struct {
	hbasemodel.Event
	Topic Topic `json:"topic"`
	Tone  Tone  `json:"tone" enum:"good,bad,plain"`
	// Words says what happened, and Subject names the server or object. Change is "old → new", if that adds
	// information.
	Words   string `json:"words"`
	Subject string `json:"subject"`
	Change  string `json:"change,omitempty"`
	// By is the client that made the change: the name of a server of the cluster, or else its session, address and
	// user, as far as they are known.
	By string `json:"by,omitempty"`
	// Heard is the last sign of life of a server that left. It is the time to look for in the server's log.
	Heard time.Time `json:"heard,omitzero"`
	// Over is when an anomaly was resolved. It is zero while the anomaly lasts.
	Over time.Time `json:"over,omitzero"`
	// Readiness says when a master that became active was ready. Only an Incident sets it, and only if it is known.
	Readiness *hbasemodel.Readiness `json:"readiness,omitempty" doc:"when a master that became active was ready"`

	// Only an Incident sets these. problem is the doctor's finding, and created means that a client created the table.
	problem *doctor.Anomaly
	created bool
	unseen  bool // see Problem
}

// NewHappening puts an event into words.
func NewHappening(e hbasemodel.Event) Happening {
	t, ok := wordings[e.Kind]
	if !ok {
		t = wording{TopicCluster, Plain, string(e.Kind)}
	}
	h := Happening{Event: e, Topic: t.topic, Tone: t.tone, Words: t.words, Subject: e.Name}
	if e.Server.Host != "" {
		h.Subject = e.Server.String()
	}
	switch {
	case e.Kind == hbasemodel.AnomalyRaised, e.Kind == hbasemodel.AnomalyCleared, e.Kind == hbasemodel.AnomalyDoubtful:
		h.Subject = ruleName(e.Name)
	case replaces(e.Kind):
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
	if h.Subject == "" && h.Topic != TopicQuorum {
		h.Subject = e.Cluster
	}
	if e.Cause != "" {
		h.Tone = toneOf(serverstate.LeaverOf(e))
	}
	if e.Kind == hbasemodel.TableState {
		h.Words = tableWords(e)
	}
	return h
}

// elected reports whether a backup master has left because it became active.
func elected(e hbasemodel.Event) bool {
	return e.Kind == hbasemodel.BackupLeft && e.Cause == hbasemodel.CauseWithdrawn
}

// replaces reports whether an event's Old is the server that was there before.
func replaces(kind hbasemodel.EventKind) bool {
	return kind == hbasemodel.MasterElected || kind == hbasemodel.RegionServerRestarted || kind == hbasemodel.MetaMoved
}

// toneOf returns Bad unless the departure may have been a normal stop.
func toneOf(l *hbasemodel.Leaver) Tone {
	if serverstate.Unplanned(l) {
		return Bad
	}
	return Plain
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

// Who returns the subject, with a server's name shortened to host:port.
func (h *Happening) Who() string { return short(h.Subject) }

// Why returns the cause in words, such as "crashed", or "" if no server has left.
func (h *Happening) Why() string {
	switch {
	case h.Cause == "":
		return ""
	case elected(h.Event):
		return "elected"
	}
	return serverstate.LeaverOf(h.Event).Words()
}

// Remark returns Note, without the words that Why already says.
func (h *Happening) Remark() string { return strings.TrimPrefix(h.Note, h.Why()+": ") }

// Replaces reports whether Change names the predecessor of the subject.
func (h *Happening) Replaces() bool { return replaces(h.Kind) && h.Change != "" }

// Detail returns Change, without the parts that Words already says.
func (h *Happening) Detail() string {
	switch {
	case h.Kind == hbasemodel.RegionServerRestarted, h.Kind == hbasemodel.TableState && h.Words != "Table":
		return ""
	case h.Replaces():
		return "was " + short(h.Old)
	}
	return h.Change
}

// String returns the event as one line.
func (h *Happening) String() string {
	text := h.Words
	if who := h.Who(); who != "" {
		text += ": " + who
	}
	for _, more := range []string{h.Detail(), h.Why()} {
		if more != "" {
			text += ", " + more
		}
	}
	return text
}
