package hbasemodel

import (
	"maps"
	"slices"
	"time"

	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/hbase/znodes"
)

// Flavour is a line of HBase's versions, which differ in what they keep in
// ZooKeeper.
type Flavour string

// The flavours.
const (
	Flavour1       Flavour = "1.x"
	Flavour2       Flavour = "2.x"
	Flavour3       Flavour = "3.x"
	FlavourMixed   Flavour = "mixed"
	FlavourUnknown Flavour = "unknown"
)

// Cluster is an HBase cluster: the znodes hbaseid (ZKClusterId) and running
// (ClusterStatusTracker), and what the others say together.
type Cluster struct {
	Observed Observed `json:"observed"`
	// Parent is zookeeper.znode.parent.
	Parent string `json:"parent"`
	// ID is a UUID wherever HBase made it, empty where there is none.
	ID string `json:"id,omitempty"`
	// Up says that running is there: region servers wait for it and stop with it.
	Up bool `json:"up"`
	// ClientCopy says that this is the quorum of hbase.client.zookeeper.quorum. The active master copies the id, its
	// own address and that of hbase:meta here, and no server registers.
	ClientCopy bool `json:"clientCopy,omitempty" doc:"only the copies for hbase.client.zookeeper.quorum are here"`
	// Java says that HBase's own servers use this parent, or have used it. Each of them creates the znode splitWAL when
	// it starts (ZKWatcher.createBaseZNodes), and Go programs do not.
	Java bool `json:"java,omitempty" doc:"HBase's own servers use this parent, or have used it"`
	// JavaSince is when the first of them did. It is zero if none has, or if ACLs hide that znode.
	JavaSince time.Time `json:"javaSince,omitzero" doc:"when the first of HBase's own servers used this parent"`
	// UpSince is when the master made running, zero if the cluster is down or ACLs hide that znode.
	UpSince time.Time `json:"upSince,omitzero"`
	// Ended is how HBase stopped running, if the model saw it: a ClusterDown, or a ClusterLost if its znodes were
	// deleted. Unplanned means that HBase had not shut down by itself. Both need Options.Endings.
	Ended     *Event `json:"ended,omitempty" doc:"the shutdown or the deletion, if hquorum saw it"`
	Unplanned bool   `json:"unplanned,omitempty" doc:"it was ended by a deletion while it was running"`
	// IntactZxid is the last zxid before the deletion began that has ended the cluster. It is 0 if that is not known,
	// or if only the znode running was deleted.
	IntactZxid int64 `json:"intactZxid,omitempty" doc:"the last zxid before its znodes were deleted"`
	// MasterVersion is the version of HBase that a master reported last.
	MasterVersion string `json:"masterVersion,omitempty" doc:"the version that a master reported last"`
	// Flavour is what the region servers say they run, all together. Where none
	// is up, FlavourGuessed is true and it is taken from the znodes that only
	// one flavour has.
	Flavour        Flavour `json:"flavour" enum:"1.x,2.x,3.x,mixed,unknown"`
	FlavourGuessed bool    `json:"flavourGuessed,omitempty"`
	// Versions counts region servers by the version that they run.
	Versions map[string]int `json:"versions"`
	Counts   Counts         `json:"counts"`
	// Access says who may write; where it is mixed, AccessOrigins are the znodes
	// that differ from most of them, at most 20, sorted by path.
	Access        Access   `json:"access" enum:"open,secured,mixed,unknown"`
	AccessOrigins []Origin `json:"accessOrigins,omitempty"`
	// Hidden are the paths below Parent that ACLs keep the source from reading, sorted. These znodes exist, and nothing
	// is known of their data or children. An entry such as rs/* stands for servers whose names are known.
	Hidden []string `json:"hidden,omitempty" doc:"the znodes below parent whose data and children ACLs hide"`
	// Withheld means that hquorum can read more than this, but hides it from a visitor.
	Withheld bool `json:"withheld,omitempty" doc:"hquorum can read more, but hides it from visitors"`
	// IDOrigin and RunningOrigin are nil where there is no such znode.
	IDOrigin      *Origin `json:"idOrigin,omitempty"`
	RunningOrigin *Origin `json:"runningOrigin,omitempty"`
}

// Counts is how many things of a kind there are, by their znodes or by the Inventory.
type Counts struct {
	ActiveMasters int `json:"activeMasters"` // 0 or 1
	BackupMasters int `json:"backupMasters"`
	RegionServers int `json:"regionServers"`
	Draining      int `json:"draining"`
	MetaReplicas  int `json:"metaReplicas"`
	Tables        int `json:"tables"`
	Namespaces    int `json:"namespaces"`
	Peers         int `json:"peers"`
	Queues        int `json:"queues"`
	QueueWALs     int `json:"queueWals"`
	SplitTasks    int `json:"splitTasks"`
	// Znodes counts all that this package knows the meaning of.
	Znodes int `json:"znodes"`
	// These say that a count means nothing: HBase may keep such things elsewhere, or ACLs hide them, and no master has
	// reported them. QueuesUnknown is for QueueWALs, too.
	TablesUnknown     bool `json:"tablesUnknown,omitempty"`
	NamespacesUnknown bool `json:"namespacesUnknown,omitempty"`
	PeersUnknown      bool `json:"peersUnknown,omitempty"`
	QueuesUnknown     bool `json:"queuesUnknown,omitempty"`
	// BackupMastersUnknown says that ACLs hide their list.
	BackupMastersUnknown bool `json:"backupMastersUnknown,omitempty"`
}

// HasHBase says whether an active master of HBase has ever been here: it leaves an id. Other
// programs have masters and region servers too, and then there is nothing that is up or down.
func (c *Cluster) HasHBase() bool {
	return c.Up || c.IDOrigin != nil && !isConsumer(c.IDOrigin, c.Counts)
}

// isConsumer reports whether a program only poses as a peer cluster, as the Lily HBase Indexer and HBase's Kafka proxy
// do. They write hbaseid as plain text, which no master does, and have no hbase:meta. id may be nil.
func isConsumer(id *Origin, n Counts) bool {
	return id != nil && id.Form == payload.FormLegacy && n.MetaReplicas == 0
}

// Deleted reports whether the cluster is shown only to say that its znodes were deleted.
func (c *Cluster) Deleted() bool { return ending{event: c.Ended}.deleted() }

func (c *cluster) view(o Observed) *Cluster {
	id, running := c.nodes["hbaseid"], c.nodes["running"]
	v := &Cluster{
		Observed: o,
		Parent:   c.parent, ID: as[payload.ClusterID](id).ID, Up: running != nil,
		Versions: maps.Clone(c.versions), Counts: c.countInventory(c.kinds()),
		IDOrigin: originOf(id), RunningOrigin: originOf(running),
		Ended: c.ending.event, Unplanned: c.ending.unplanned, IntactZxid: c.ending.intactZxid,
		Hidden: slices.Sorted(maps.Keys(c.hidden)),
	}
	if p := c.history.probes; p != nil && p.Master != nil {
		v.MasterVersion = p.Master.Version
	}
	if running != nil {
		v.UpSince = running.origin.Ctime
	}
	if first := c.nodes["splitWAL"]; first != nil {
		v.Java, v.JavaSince = true, first.origin.Ctime
	}
	v.ClientCopy = c.isClientCopy()
	v.Flavour, v.FlavourGuessed = c.flavour()
	v.Access, v.AccessOrigins = c.access()
	if w := c.whole; w != nil {
		v.Counts, v.Withheld = w.countInventory(w.kinds()), len(c.hidden) > 0 || c.secrecy.Answers
	}
	return v
}

// isClientCopy tells the copies of ClientZKSyncer by the znodes that they lack, which every server creates at its start
// (ZKWatcher.createBaseZNodes).
func (c *cluster) isClientCopy() bool {
	master := c.nodes["master"]
	copied := master != nil && master.origin.Session == 0 || master == nil && c.counts[znodes.KindMeta] > 0
	return copied && c.nodes["rs"] == nil && c.nodes["backup-masters"] == nil && c.nodes["running"] == nil
}

func (c *cluster) kinds() Counts {
	return Counts{
		ActiveMasters: c.counts[znodes.KindMaster],
		BackupMasters: c.counts[znodes.KindBackupMaster],
		RegionServers: c.counts[znodes.KindRegionServer],
		Draining:      c.counts[znodes.KindDraining],
		MetaReplicas:  c.counts[znodes.KindMeta],
		Tables:        c.counts[znodes.KindTable],
		Namespaces:    c.counts[znodes.KindNamespace],
		Peers:         c.counts[znodes.KindPeer],
		Queues:        c.counts[znodes.KindQueue],
		QueueWALs:     c.counts[znodes.KindQueueWAL],
		SplitTasks:    c.counts[znodes.KindSplitTask],
		Znodes:        len(c.nodes) + len(c.backlog) - c.counts[znodes.KindUnknown],
	}
}

// flavour judges by what region servers say and else by znodes that only one
// flavour has. That some are missing proves nothing: a cluster makes them one
// after the other.
func (c *cluster) flavour() (f Flavour, guessed bool) {
	low, high, known := c.releases()
	switch {
	case known && low.major != high.major:
		return FlavourMixed, false
	case known && low.major == 1:
		return Flavour1, false
	case known && low.major == 2:
		return Flavour2, false
	case known && low.major == 3:
		return Flavour3, false
	case known:
		return FlavourUnknown, false
	case c.nodes["region-in-transition"] != nil || c.nodes["table-lock"] != nil:
		return Flavour1, true
	case c.nodes["namespace"] != nil:
		return Flavour2, true
	}
	return FlavourUnknown, true
}

// originOf gives a znode's origin, nil where there is no znode.
func originOf(n *node) *Origin {
	if n == nil {
		return nil
	}
	return &n.origin
}
