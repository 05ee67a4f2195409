package incident

import (
	"cmp"
	"sync"

	"github.com/hquorum/hquorum/api/apitypes"
	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/monitor/doctor"
	"github.com/hquorum/hquorum/internal/monitor/serverstate"
)

// Topics lists all topics.
var Topics = []apitypes.Topic{
	apitypes.TopicMaster, apitypes.TopicServer, apitypes.TopicMeta, apitypes.TopicTable, apitypes.TopicReplication, apitypes.TopicWork, apitypes.TopicAnomaly, apitypes.TopicCluster,
	apitypes.TopicQuorum,
}

// wording is how a kind of event is shown to users.
type wording struct {
	topic apitypes.Topic
	tone  apitypes.Tone
	words string
}

var wordings = map[hbasemodel.EventKind]wording{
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

	hbasemodel.OutageSeen:    {apitypes.TopicQuorum, apitypes.Bad, "Gap in the history"},
	hbasemodel.QuorumTrouble: {apitypes.TopicQuorum, apitypes.Bad, "The quorum had trouble"},
	hbasemodel.ZnodeChanged:  {apitypes.TopicCluster, apitypes.Bad, "Znode"},
}

// Describe puts an event into words.
func Describe(e hbasemodel.Event) apitypes.DescribedEvent {
	t, ok := wordings[e.Kind]
	if !ok {
		t = wording{apitypes.TopicCluster, apitypes.Plain, string(e.Kind)}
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
		h.Tone = toneOf(serverstate.LeaverOf(e))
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
