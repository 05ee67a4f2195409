package hbasemodel

import (
	"strings"

	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/hbase/znodes"
)

// cluster holds the znodes below one parent that are HBase's, and what the views
// are made of.
type cluster struct {
	parent string
	// chosen: the parent was given, rather than found.
	chosen bool
	// found: this is an HBase cluster.
	found bool
	// deletion is the latest one.
	deletion deletion

	nodes    map[string]*node       // by path below the parent
	backlog  map[string]compactNode // the same for those beyond maxFullZnodes
	children paths[string]          // of those whose rows list them, by path
	counts   map[znodes.Kind]int
	serving  map[payload.ServerName]int // znodes of region servers that live
	versions map[string]int             // of region servers
	owned    paths[SessionID]           // that give their owner a role
	listings map[string]listing         // by path
	accesses map[Access]int
	hidden   map[string]int      // by the entry of Cluster.Hidden
	closed   map[znodes.Kind]int // znodes that a client without a login may not read
	largest  largest

	backups     *rowCache[Master]
	servers     *rowCache[RegionServer]
	draining    *rowCache[DrainingServer]
	metas       *rowCache[MetaLocation]
	tables      *rowCache[Table]
	namespaces  *rowCache[Namespace]
	peers       *rowCache[Peer]
	queues      *rowCache[Queue]
	splits      *rowCache[SplitTask]
	procedures  *rowCache[Procedure]
	maintenance *rowCache[Maintenance]
	acl         *rowCache[AccessEntry]
	tokens      *rowCache[TokenKey]
	groups      *rowCache[Group]
	transitions *rowCache[Transition]
	locks       *rowCache[TableLock]
	recovering  *rowCache[RecoveringRegion]
	// byKind are those that have a row for each znode of a kind.
	byKind map[znodes.Kind]interface{ invalidate(rel string) }

	// usedByHBase stays set while an HBase is being deleted, so that its last events are not taken for a job's.
	usedByHBase bool

	history *history
	ending  ending // set by Model.clusterOrDeleted

	// public is the latest publicCopy, or nil. Only such a copy has whole, which is its original, and secrecy.
	public, whole *cluster
	secrecy       Secrecy
}

func newCluster(parent string, chosen bool) *cluster {
	c := &cluster{
		parent: parent, chosen: chosen,
		nodes: map[string]*node{}, backlog: map[string]compactNode{}, children: paths[string]{},
		counts: map[znodes.Kind]int{}, serving: map[payload.ServerName]int{}, versions: map[string]int{},
		owned: paths[SessionID]{}, listings: map[string]listing{}, accesses: map[Access]int{},
		hidden: map[string]int{}, closed: map[znodes.Kind]int{},
		history: newHistory(), byKind: map[znodes.Kind]interface{ invalidate(rel string) }{},
	}
	c.backups = znodeRows(c, znodes.KindBackupMaster, support{}, c.backup)
	c.servers = znodeRows(c, znodes.KindRegionServer, support{absent: "no region server is up"}, c.regionServer)
	c.draining = znodeRows(c, znodes.KindDraining, support{absent: "no region server is draining"}, c.drainingServer)
	c.metas = znodeRows(c, znodes.KindMeta, support{absent: "hbase:meta has no location yet"}, c.metaLocation)
	c.metas.order = replicaOrder
	c.tables = znodeRows(c, znodes.KindTable, support{
		until: release{3, 0}, after: "table states are only in hbase:meta",
		absent: "the quorum has no table states",
	}, c.table)
	c.namespaces = znodeRows(c, znodes.KindNamespace, support{
		until: release{3, 0}, after: "namespaces are in hbase:meta",
		absent: "the quorum has no namespaces",
	}, c.namespace)
	c.peers = znodeRows(c, znodes.KindPeer, support{
		absent: "there are no peers, or they are kept in files (hbase.replication.peer.storage.impl, since 2.6)",
	}, c.peer)
	c.queues = znodeRows(c, znodes.KindQueue, support{
		until: release{3, 0}, after: "queues are in the table hbase:replication",
		absent: "no server has a queue",
	}, c.queue)
	c.splits = znodeRows(c, znodes.KindSplitTask, support{
		until:  release{2, 4},
		after:  "the master's procedures split WALs, unless hbase.split.wal.zk.coordinated is set",
		absent: "no WAL is waiting to be split",
	}, c.splitTask)
	c.byKind[znodes.KindSplitRescan] = c.splits
	c.procedures = newRowCache(c, support{
		until: release{2, 6}, after: "snapshots and flushes are procedures of the master",
		absent: "no snapshot or flush is in progress", homes: viewRoots[znodes.KindProcedure],
	}, c.procedure)
	c.maintenance = znodeRows(c, znodes.KindMaintenance, support{absent: "no maintenance tool is running"},
		c.maintaining)
	c.acl = znodeRows(c, znodes.KindACL, support{absent: "the AccessController is not in use"}, c.accessEntry)
	c.tokens = znodeRows(c, znodes.KindTokenKey, support{absent: "no tokens are in use"}, c.tokenKey)
	c.groups = znodeRows(c, znodes.KindRSGroup, support{absent: "RSGroups are not in use"}, c.group)
	c.transitions = znodeRows(c, znodes.KindTransition, support{
		until: release{2, 0}, after: "regions are assigned by procedures of the master, which knows those in transition",
		absent: "no region is in transition",
	}, c.transition)
	c.locks = znodeRows(c, znodes.KindTableLock, support{
		until: release{2, 0}, after: "tables are locked by procedures of the master",
		absent: "no table is locked",
	}, c.tableLock)
	c.recovering = znodeRows(c, znodes.KindRecovering, support{
		until: release{2, 0}, after: "edits are replayed when a region opens, from files that split WALs leave",
		absent: "no edits are replayed (hbase.master.distributed.log.replay)",
	}, c.recoveringRegion)
	return c
}

// set makes n the znode at rel, nil for none, and gives what was there before.
func (c *cluster) set(rel string, n *node) (old *node) {
	old = c.lookUp(rel)
	switch {
	case n != nil:
		n.keepSince(old)
		n.concealed = n.closed || len(c.closed) > 0 && anyOnPath(above(rel), c.isClosed)
	case old == nil:
		return nil
	}
	c.public = nil
	c.store(rel, n)
	c.index(old, -1)
	c.index(n, +1)
	c.resize(rel, old, n)
	if old != nil {
		c.invalidate(old, n == nil)
	}
	if n != nil {
		c.invalidate(n, old == nil)
	}
	c.found = c.isFound()
	c.usedByHBase = c.usedByHBase || rel == "hbaseid" || rel == "running" || rel == "splitWAL"
	return old
}

// isFound says whether this is an HBase cluster: under a parent that was given,
// anything is.
func (c *cluster) isFound() bool {
	if c.chosen {
		return len(c.nodes) > 0
	}
	// Go programs may have masters alone, and then nobody in office, or region servers alone.
	if c.nodes["hbaseid"] != nil || c.nodes["backup-masters"] != nil || len(c.serving) > 0 {
		return true
	}
	return c.nodes["rs"] != nil && (c.nodes["master"] != nil || c.nodes["running"] != nil)
}

// index adds a znode to what rows and events look up, or removes it.
func (c *cluster) index(n *node, by int) {
	if n == nil {
		return
	}
	count(c.counts, n.kind, by)
	count(c.accesses, n.access, by)
	if n.closed {
		count(c.closed, n.kind, by)
	}
	if n.origin.Hidden {
		count(c.hidden, n.hiddenAs(), by)
	}
	if n.origin.Session != 0 && roles[n.kind].role != "" {
		c.owned.update(n.origin.Session, n.rel, by)
	}
	switch n.kind {
	case znodes.KindRegionServer:
		if n.server != (payload.ServerName{}) {
			count(c.serving, n.server, by)
		}
		if v := as[payload.RegionServerInfo](n).Version; v != nil {
			count(c.versions, v.Version, by)
		}
	case znodes.KindQueue, znodes.KindQueueWAL, znodes.KindProcedureMember, znodes.KindProcedureReady,
		znodes.KindRecoveringStore:
		c.children.update(above(n.rel), n.rel, by)
	}
}

func count[K comparable](counts map[K]int, key K, by int) {
	if counts[key] += by; counts[key] == 0 {
		delete(counts, key)
	}
}

// paths are sets of paths below the parent.
type paths[K comparable] map[K]map[string]struct{}

// update adds a path to a set, or removes it if by is negative.
func (p paths[K]) update(key K, rel string, by int) {
	if by < 0 {
		if delete(p[key], rel); len(p[key]) == 0 {
			delete(p, key)
		}
		return
	}
	if p[key] == nil {
		p[key] = map[string]struct{}{}
	}
	p[key][rel] = struct{}{}
}

// invalidate finds the rows that show n. exists says whether that it is there has changed,
// which matters to rows of others.
func (c *cluster) invalidate(n *node, exists bool) {
	if own := c.byKind[n.kind]; own != nil {
		own.invalidate(n.rel)
	}
	switch n.kind {
	case znodes.KindMaster:
		c.backups.invalidateAll()
		c.splits.invalidateAll()
	case znodes.KindBackupMaster:
		c.splits.invalidateAll()
	case znodes.KindRegionServer:
		if exists {
			c.draining.invalidate("draining/" + n.name)
			c.metas.invalidateAll()
			c.splits.invalidateAll()
			c.invalidateQueues("replication/rs/" + n.name)
		}
	case znodes.KindDraining:
		c.servers.invalidate("rs/" + n.name)
	case znodes.KindMeta:
		c.servers.invalidate("rs/" + as[payload.MetaRegionServer](n).Server.String())
	case znodes.KindRecoveringStore:
		c.recovering.invalidate(above(n.rel))
	case znodes.KindPeer:
		if exists {
			c.queues.invalidateAll()
		}
	case znodes.KindPeerState, znodes.KindPeerTables, znodes.KindPeerSync:
		c.peers.invalidate(above(n.rel))
	case znodes.KindHFileRef:
		c.peers.invalidate("replication/peers/" + base(above(n.rel)))
	case znodes.KindReplicationLock:
		c.invalidateQueues(above(n.rel))
	case znodes.KindQueueWAL:
		c.queues.invalidate(above(n.rel))
	default:
		c.invalidateProcedure(n.rel)
	}
}

// invalidateQueues invalidates the queues of a server, which are a few.
func (c *cluster) invalidateQueues(server string) {
	for queue := range c.children[server] {
		c.queues.invalidate(queue)
	}
}

// above gives the path of the parent, "" at the top.
func above(rel string) string { return rel[:max(strings.LastIndexByte(rel, '/'), 0)] }

// base gives the last element of a path.
func base(rel string) string { return rel[strings.LastIndexByte(rel, '/')+1:] }
