package hbasemodel

import (
	"time"

	"github.com/hquorum/hquorum/hbasemodel/payload"
)

// EventKind says what happened.
type EventKind string

// The kinds. Old and New of an Event are said with each; where nothing is said
// they are empty.
const (
	// ClusterFound: a cluster came to be; events tell what it holds.
	ClusterFound EventKind = "cluster-found"
	// ClusterLost: it is gone. Nothing tells what it held last.
	ClusterLost EventKind = "cluster-lost"
	// ClusterUp and ClusterDown: running came or went.
	ClusterUp   EventKind = "cluster-up"
	ClusterDown EventKind = "cluster-down"
	// ClusterIDChanged: another cluster under the same parent. Old, New: ids.
	ClusterIDChanged EventKind = "cluster-id-changed"

	// MasterElected: Server took office. Old: who had it before, if known.
	MasterElected EventKind = "master-elected"
	// MasterLost: Server left office.
	MasterLost   EventKind = "master-lost"
	BackupJoined EventKind = "backup-joined"
	BackupLeft   EventKind = "backup-left"

	RegionServerOnline EventKind = "region-server-online"
	// RegionServerRestarted is told instead of RegionServerOnline where an
	// earlier incarnation was seen at the same host and port. Old, New: names.
	RegionServerRestarted EventKind = "region-server-restarted"
	RegionServerOffline   EventKind = "region-server-offline"
	DrainStart            EventKind = "drain-start"
	DrainStop             EventKind = "drain-stop"

	// MetaMoved: Replica of hbase:meta is open on Server. Old: where it was open
	// before, if known, which may be the same. New: the server.
	MetaMoved EventKind = "meta-moved"
	// MetaOpening: it is being opened on Server. Old, New: states.
	MetaOpening EventKind = "meta-opening"
	// MetaState: it is in any other state. Old, New: states.
	MetaState EventKind = "meta-state"
	// MetaLost: its location is gone.
	MetaLost EventKind = "meta-lost"

	// TableState: Old, New: states; empty where there was none or is none.
	TableState       EventKind = "table-state"
	NamespaceAdded   EventKind = "namespace-added"
	NamespaceRemoved EventKind = "namespace-removed"

	PeerAdded   EventKind = "peer-added"
	PeerRemoved EventKind = "peer-removed"
	// PeerState: Old, New: states; Old is empty for the first one.
	PeerState EventKind = "peer-state"
	// QueueClaimed: Server took over a dead server's queue. Old: the dead one,
	// New: the queue.
	QueueClaimed EventKind = "queue-claimed"

	// SwitchFlip: Old, New: on or off; empty where there was or is no znode.
	SwitchFlip EventKind = "switch-flip"

	ProcedureStarted EventKind = "procedure-started"
	ProcedureEnded   EventKind = "procedure-ended"
	// ProcedureAborted: New: why.
	ProcedureAborted EventKind = "procedure-aborted"

	MaintenanceStart EventKind = "maintenance-start"
	MaintenanceStop  EventKind = "maintenance-stop"

	// DepartureExplained: the Cause of a master or a region server that left became
	// known after it was told to have left, or it turned out to have aborted.
	DepartureExplained EventKind = "departure-explained"

	// AnomalyRaised, AnomalyCleared and AnomalyDoubtful come from outside, by
	// Writer.Report. Name: the rule, New: its severity, Note: what was found. Doubtful:
	// the quorum does not tell any more whether it lasts; when it does, it is raised
	// again, or cleared.
	AnomalyRaised   EventKind = "anomaly-raised"
	AnomalyCleared  EventKind = "anomaly-cleared"
	AnomalyDoubtful EventKind = "anomaly-doubtful"

	// ViewLost: the quorum cannot be reached, as Note says, so the views show what was seen last. ViewRestored: they
	// are current again; it follows the Late events of the outage. Both concern all clusters, and have no Cluster.
	ViewLost     EventKind = "view-lost"
	ViewRestored EventKind = "view-restored"

	// OutageSeen occurs only in a view of the past: the history has a gap from then on, as Note says.
	OutageSeen EventKind = "outage"

	// QuorumTrouble and ZnodeChanged come from outside, too: what kept the quorum from serving, and a change
	// of a znode that no other kind tells. Note: what it was.
	QuorumTrouble EventKind = "quorum-trouble"
	ZnodeChanged  EventKind = "znode-changed"
	// ZnodeBroken: a znode means nothing any more. New: why.
	ZnodeBroken EventKind = "znode-broken"
)

// Event is one thing that happened, as far as znodes tell it.
type Event struct {
	// ID increases by one from event to event. The ids of a later process start
	// above those of an earlier one of the same Options.Instance.
	ID   uint64    `json:"id"`
	Kind EventKind `json:"kind"`
	// Cluster is its parent.
	Cluster string `json:"cluster"`
	// Job means that Cluster is not an HBase, but the parent of a job, whose copies appear as masters. That is any
	// parent other than /hbase that no HBase has used.
	Job bool `json:"job,omitempty" doc:"the cluster is a job's parent znode, and not an HBase"`
	// Time is when the quorum made the change; where something is gone, which
	// ZooKeeper does not date, when the model was told.
	Time time.Time `json:"time"`
	// Zxid is the transaction, 0 where it is not known.
	Zxid int64 `json:"zxid,omitempty"`
	// Late: found by comparing two snapshots. What lay between is not known.
	Late bool `json:"late,omitempty"`

	Server payload.ServerName `json:"server,omitzero"`
	// Name is that of the table, namespace, peer, queue, switch, procedure or
	// tool, of a broken znode its path.
	Name string `json:"name,omitempty"`
	// Replica is that of hbase:meta.
	Replica int    `json:"replica,omitempty"`
	Old     string `json:"old,omitempty"`
	New     string `json:"new,omitempty"`
	// Cause is why Server left, CauseUnknown where that is not known, empty for
	// what is no departure. Note is a sentence for people.
	Cause Cause  `json:"cause,omitempty"`
	Note  string `json:"note,omitempty"`
	// Crashed: the Cause is CauseExpired because the process had died.
	Crashed bool `json:"crashed,omitempty" doc:"the cause is expired because the process had died"`
	// Exit is that of the Departure.
	Exit Exit `json:"exit,omitempty" enum:"aborted,stopped"`
	// Origin is the znode; of one that is gone, as it was last. It is the zero
	// value for ClusterFound and ClusterLost.
	Origin Origin `json:"origin,omitzero"`

	protected bool // a visitor could not have seen it happen
}

// Failed reports whether the event is about a server that crashed, hung, aborted or otherwise lost its znode without
// giving it up. An unknown cause counts as a failure. An abort may first look like a stop, until DepartureExplained.
func (e Event) Failed() bool {
	d := Departure{Cause: e.Cause, Exit: e.Exit}
	return e.Cause != "" && d.Failed()
}
