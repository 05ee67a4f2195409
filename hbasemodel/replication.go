package hbasemodel

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/hbase/znodes"
)

// Replication shows what is below replication: peers, and the queues of WALs
// that wait for them.
type Replication struct {
	Observed Observed    `json:"observed"`
	Peers    View[Peer]  `json:"peers"`
	Queues   View[Queue] `json:"queues"`
	// RegionSequences counts the positions of serial peers, HFileRefs the
	// bulk-loaded files that are not shipped yet.
	RegionSequences int `json:"regionSequences"`
	HFileRefs       int `json:"hfileRefs"`
}

// Orphans gives the queues of peers that do not exist. Nothing ships them, so
// that their WALs stay for ever.
func (r *Replication) Orphans() []*Queue {
	var orphans []*Queue
	for _, q := range r.Queues.Rows {
		if q.Orphan {
			orphans = append(orphans, q)
		}
	}
	return orphans
}

// Peer is one of replication/peers (ZKReplicationPeerStorage). Of its
// configuration only the keys are shown: the values may be secret.
type Peer struct {
	ID string `json:"id"`
	// ClusterKey is quorum:port:parent of the other cluster, or a URI.
	ClusterKey string `json:"clusterKey,omitempty"`
	// Endpoint is the class that ships, empty for HBase's own.
	Endpoint string `json:"endpoint,omitempty"`
	// State means something where StateOrigin is there and has no Err. For a peer of the
	// Inventory it is the zero Origin.
	State       payload.PeerState `json:"state"`
	StateOrigin *Origin           `json:"stateOrigin,omitempty"`
	// Tables and Namespaces limit the peer, the Exclude ones limit it where it
	// replicates all. They read like table:family,family.
	Tables            []string `json:"tables,omitempty"`
	Namespaces        []string `json:"namespaces,omitempty"`
	ExcludeTables     []string `json:"excludeTables,omitempty"`
	ExcludeNamespaces []string `json:"excludeNamespaces,omitempty"`
	// Serial: in the order of the edits.
	Serial bool `json:"serial,omitempty"`
	// Bandwidth is in bytes a second for each server, 0 for no limit.
	Bandwidth int64 `json:"bandwidth,omitempty"`
	// SyncState and NextSyncState are those of synchronous replication, 3.x; nil
	// where there is none.
	SyncState         *payload.SyncState `json:"syncState,omitempty"`
	NextSyncState     *payload.SyncState `json:"nextSyncState,omitempty"`
	ConfigurationKeys []string           `json:"configurationKeys,omitempty"`
	// HFileRefs counts bulk-loaded files that are not shipped yet.
	HFileRefs int    `json:"hfileRefs,omitempty"`
	Origin    Origin `json:"origin"`
}

// NewPeer returns the row of a peer with that configuration.
func NewPeer(id string, p payload.PeerConfig) *Peer {
	row := &Peer{
		ID: id, ClusterKey: p.ClusterKey, Endpoint: p.Endpoint,
		Tables: texts(p.Tables), Namespaces: p.Namespaces,
		ExcludeTables: texts(p.ExcludeTables), ExcludeNamespaces: p.ExcludeNamespaces,
		Serial: p.Serial, Bandwidth: p.Bandwidth,
	}
	for _, pair := range p.Configuration {
		row.ConfigurationKeys = append(row.ConfigurationKeys, pair.Name)
	}
	return row
}

func (c *cluster) peer(n *node) *Peer {
	row := NewPeer(n.name, as[payload.PeerConfig](n))
	row.HFileRefs, row.Origin = c.listings["replication/hfile-refs/"+n.name].children, n.origin
	row.SyncState, row.NextSyncState = c.syncState(n.rel+"/sync-rep-state"), c.syncState(n.rel+"/new-sync-rep-state")
	if old := as[znodes.PeerTables](c.nodes[n.rel+"/tableCFs"]).Text; old != "" && row.Tables == nil {
		row.Tables = strings.FieldsFunc(old, func(r rune) bool { return r == ';' || r == '\n' })
	}
	if state := c.nodes[n.rel+"/peer-state"]; state != nil && !state.origin.Hidden {
		row.State, row.StateOrigin = as[znodes.ReplicationState](state).State, originOf(state)
	}
	return row
}

func (c *cluster) syncState(rel string) *payload.SyncState {
	n := c.nodes[rel]
	if n == nil || n.origin.Err != nil || n.origin.Hidden {
		return nil
	}
	state := as[znodes.SyncReplicationState](n).State
	return &state
}

func texts(tables []payload.TableFamilies) []string {
	var all []string
	for _, t := range tables {
		text := t.Table.String()
		if len(t.Families) > 0 {
			text += ":" + strings.Join(t.Families, ",")
		}
		all = append(all, text)
	}
	return all
}

// Queue is the WALs of one server that wait for one peer: one of
// replication/rs/SERVER (ZKReplicationQueueStorage).
type Queue struct {
	// Name is the znode's: the peer, and for a queue that was claimed the dead
	// servers that had it.
	Name string `json:"name"`
	// Owner is the server that ships it, as its znode is named, and OwnerLives
	// says whether it is up. Nothing ships the queues of a dead server until
	// another claims them.
	Owner      string `json:"owner"`
	OwnerLives bool   `json:"ownerLives"`
	Peer       string `json:"peer"`
	// Orphan: there is no such peer.
	Orphan bool `json:"orphan,omitempty"`
	// RecoveredFrom are the dead servers that had it, the first owner first.
	RecoveredFrom []payload.ServerName `json:"recoveredFrom,omitempty"`
	// ClaimedBy is who claims the owner's queues just now, 1.x.
	ClaimedBy string `json:"claimedBy,omitempty"`
	// WALs are sorted by the time of their creation, the oldest first.
	WALs   []WAL  `json:"wals"`
	Origin Origin `json:"origin"`
	// Unlisted counts later WALs that are left out, because the cluster has more than 20,000 znodes.
	Unlisted int `json:"unlisted,omitempty" doc:"later WALs that are left out, in a cluster with over 20,000 znodes"`
	// Closed counts the WALs that are no longer written to. WaitingSince is when the oldest of them was closed, if that
	// is known.
	Closed       int       `json:"closed" doc:"WALs that are no longer written to"`
	WaitingSince time.Time `json:"waitingSince,omitzero" doc:"when the oldest of those was closed, if that is known"`
	// Backlog is set instead of WALs and Origin for a queue of the Inventory.
	Backlog *Backlog `json:"backlog,omitempty"`
}

// Backlog is what a region server reports of one of its queues.
type Backlog struct {
	WALs  int   `json:"wals"`
	LagMs int64 `json:"lagMs"`
}

// Size counts the WALs in the queue.
func (q *Queue) Size() int {
	if q.Backlog != nil {
		return q.Backlog.WALs
	}
	return len(q.WALs) + q.Unlisted
}

// countClosed sets Closed and WaitingSince. With MultiWAL, each group has an open WAL.
func (q *Queue) countClosed() {
	if q.Closed = q.Size(); len(q.RecoveredFrom) > 0 || !q.OwnerLives {
		return
	}
	groups := map[string]bool{}
	for _, w := range q.WALs {
		name, _ := znodes.ParseWAL(w.Name) // names that do not parse share a group
		if groups[name.Group] && q.WaitingSince.IsZero() {
			q.WaitingSince = w.Origin.Ctime
		}
		groups[name.Group] = true
	}
	q.Closed -= len(groups)
}

// WAL is a write-ahead log in a queue.
type WAL struct {
	Name string `json:"name"`
	// Created is when it was opened, the zero time where the name does not say.
	Created time.Time `json:"created,omitzero"`
	// Position is how many bytes of it were shipped, and Shipped is when. That is zero if nothing was shipped, or if
	// the queue was claimed since then.
	Position int64     `json:"position"`
	Shipped  time.Time `json:"shipped,omitzero" doc:"when position was reached; missing if that is not known"`
	Origin   Origin    `json:"origin"`
}

func (c *cluster) queue(n *node) *Queue {
	if n.kind != znodes.KindQueue { // a lock's place is among the queues
		return nil
	}
	owner := above(n.rel)
	id, err := znodes.ParseQueue(n.name)
	q := &Queue{
		Name: n.name, Owner: base(owner), OwnerLives: c.nodes["rs/"+base(owner)] != nil,
		Peer: id.Peer, Orphan: !c.hasPeer(id.Peer), RecoveredFrom: id.Dead,
		ClaimedBy: as[znodes.ReplicationLock](c.nodes[owner+"/lock"]).Owner,
		WALs:      c.listedWALs(n.rel), Origin: n.origin,
	}
	if err != nil {
		q.Origin.Err, q.Origin.Problem = err, err.Error()
	}
	q.Unlisted = len(c.children[n.rel]) - len(q.WALs)
	slices.SortFunc(q.WALs, func(a, b WAL) int {
		return cmp.Or(a.Created.Compare(b.Created), cmp.Compare(a.Name, b.Name))
	})
	for i, w := range q.WALs {
		if w.Position > 0 && (len(id.Dead) == 0 || w.Origin.Version > 0) { // a claim copies the position
			q.WALs[i].Shipped = w.Origin.Mtime
		}
	}
	q.countClosed()
	return q
}

func walOf(n *node) WAL {
	w := WAL{Name: n.name, Position: as[znodes.Position](n).Position, Origin: n.origin}
	name, err := znodes.ParseWAL(n.name)
	switch {
	case err == nil:
		w.Created = payload.Moment(name.Created)
	case w.Origin.Err == nil:
		w.Origin.Err, w.Origin.Problem = err, err.Error()
	}
	return w
}

func (c *cluster) replication(o Observed) *Replication {
	return &Replication{
		Observed: o, Peers: *c.peerRows(o), Queues: *c.queueRows(o),
		RegionSequences: c.counts[znodes.KindRegionSequence],
		HFileRefs:       c.counts[znodes.KindHFileRef],
	}
}
