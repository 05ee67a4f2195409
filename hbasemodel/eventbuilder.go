package hbasemodel

import (
	"cmp"
	"strings"
	"time"

	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/hbase/znodes"
)

// This file turns the changes of znodes into events, and names the author of a change that no HBase server made.

// eventBuilder collects the events for some changes of one cluster. It is used while Model.mu is held.
type eventBuilder struct {
	cluster *cluster // already has the changes
	at      time.Time
	zxid    int64 // of deletions
	late    bool
	states  bool // Options.States
	author  func(zxid int64) (Author, bool)
	events  []Event
}

// change adds the events for a change of one znode. old is nil for a new znode, and now is nil for a deleted one.
func (b *eventBuilder) change(old, now *node) {
	if old != nil && now != nil {
		if !b.same(old, now) { // it was deleted and created again
			b.change(old, nil)
			b.change(nil, now)
			return
		}
		if old.origin.Mzxid == now.origin.Mzxid {
			return
		}
	}
	if now != nil && now.kind != znodes.KindUnknown && now.origin.Err != nil &&
		(old == nil || old.origin.Err == nil) && !unwritten(now) {
		b.add(Event{Kind: ZnodeBroken, Name: now.origin.Path, New: now.origin.Problem}, old, now)
	}
	if e := b.event(old, now); e.Kind != "" {
		b.add(e, old, now)
	}
}

// unwritten reports whether a znode has not received its data yet. HBase creates many znodes empty, and writes them in
// a second step (ZKUtil.createAndFailSilent). It never does that with the znode of a server.
func unwritten(n *node) bool {
	return roleAt(n.rel) == "" && n.origin.Form == payload.FormEmpty && n.origin.Version == 0
}

// add completes an event from its znode, and appends it. The event of a departure already has a Time.
func (b *eventBuilder) add(e Event, old, now *node) {
	e.Cluster, e.Late, e.Origin = b.cluster.parent, b.late, cmp.Or(now, old).origin
	if now != nil {
		e.Time, e.Zxid = eventTime(old, now)
	} else {
		e.Zxid = b.zxid
	}
	if e.Time.IsZero() && (now == nil || now.origin.Hidden) {
		e.Time = b.at
	}
	if e.Cause == "" && e.Note == "" {
		e.Note = b.describeOutsider(e.Zxid, now == nil)
	}
	concealed := old != nil && old.concealed || now != nil && now.concealed
	e.protected = concealed && !(e.aboutServers() && b.cluster.isHBase())
	b.events = append(b.events, e)
}

// eventTime returns the time and zxid of a znode's event: those of its creation for a new znode whose existence is what
// matters, and otherwise those of its last write.
func eventTime(old, now *node) (time.Time, int64) {
	switch now.kind {
	case znodes.KindTable, znodes.KindSwitch, znodes.KindPeerState, znodes.KindMeta,
		znodes.KindClusterID:
	default:
		if old == nil {
			return now.origin.Ctime, now.origin.Czxid
		}
	}
	return now.origin.Mtime, now.origin.Mzxid
}

// event returns the event for a change, depending on the znode's kind. Its Kind is empty if the change is not an event.
func (b *eventBuilder) event(old, now *node) Event {
	n := cmp.Or(now, old)
	switch n.kind {
	case znodes.KindMaster:
		return b.master(old, now)
	case znodes.KindRegionServer:
		return b.regionServer(old, now)
	case znodes.KindBackupMaster:
		if now == nil {
			return b.departure(Event{Kind: BackupLeft}, old)
		}
		return existenceEvent(old, now, BackupJoined, "", Event{Server: masterServer(now)})
	case znodes.KindMeta:
		return b.meta(old, now)
	case znodes.KindClusterID:
		return b.clusterID(now)
	case znodes.KindDraining:
		return existenceEvent(old, now, DrainStart, DrainStop, Event{Server: n.server})
	case znodes.KindRunning:
		return existenceEvent(old, now, ClusterUp, ClusterDown, Event{})
	case znodes.KindNamespace:
		return existenceEvent(old, now, NamespaceAdded, NamespaceRemoved, Event{Name: n.name})
	case znodes.KindMaintenance:
		return existenceEvent(old, now, MaintenanceStart, MaintenanceStop, Event{Name: n.name})
	case znodes.KindPeer:
		return existenceEvent(old, now, PeerAdded, PeerRemoved, Event{Name: n.name})
	case znodes.KindProcedure:
		return existenceEvent(old, now, ProcedureStarted, ProcedureEnded, Event{Name: procedureName(n)})
	case znodes.KindProcedureAbort:
		if aborts(now) && !aborts(old) {
			return Event{Kind: ProcedureAborted, Name: procedureName(n),
				New: as[znodes.ForeignException](n).Summary()}
		}
	case znodes.KindTable:
		return valueEvent(old, now, Event{Kind: TableState, Name: n.name})
	case znodes.KindSwitch:
		return valueEvent(old, now, Event{Kind: SwitchFlip, Name: n.name})
	case znodes.KindPeerState:
		if now != nil { // else the peer is gone, which is an event already
			return valueEvent(old, now, Event{Kind: PeerState, Name: base(above(n.rel))})
		}
	case znodes.KindQueue:
		if id, err := znodes.ParseQueue(n.name); old == nil && err == nil && len(id.Dead) > 0 {
			owner, _ := payload.ParseServerName(base(above(n.rel))) // zero if it is not a server name
			return Event{
				Kind: QueueClaimed, Server: owner, Name: n.name, Old: id.Dead[len(id.Dead)-1].String(), New: n.name,
			}
		}
	}
	return Event{}
}

// existenceEvent returns the event for a znode whose existence is what matters.
func existenceEvent(old, now *node, created, deleted EventKind, e Event) Event {
	switch {
	case old == nil:
		e.Kind = created
	case now == nil:
		e.Kind = deleted
	}
	return e
}

// valueEvent returns the event for a znode that holds one value, if the value has changed. An unreadable znode gets a
// ZnodeBroken event instead.
func valueEvent(old, now *node, e Event) Event {
	if now != nil && now.origin.Err != nil {
		return Event{}
	}
	if e.Old, e.New = valueOf(old), valueOf(now); e.Old == e.New {
		return Event{}
	}
	return e
}

func valueOf(n *node) string {
	if n == nil || n.message == nil {
		return ""
	}
	return n.message.Summary()
}

func procedureName(n *node) string {
	head, _, _ := strings.Cut(n.rel, "/")
	return string(procedureKinds[head]) + " " + n.name
}

// departure returns the event for a master or region server that has left, with the cause.
func (b *eventBuilder) departure(e Event, n *node) Event {
	l := b.cluster.recordDeparture(n, b.at)
	e.Server, e.Time, e.Cause, e.Note = masterServer(n), l.Left, l.Cause, l.Explanation
	e.Crashed, e.Exit = l.Crashed, l.Exit
	return e
}

func (b *eventBuilder) master(old, now *node) Event {
	if now == nil {
		return b.departure(Event{Kind: MasterLost}, old)
	}
	server, h := masterServer(now), b.cluster.history
	if old != nil && masterServer(old) == server {
		return Event{}
	}
	e := Event{Kind: MasterElected, Server: server, Old: h.master.String(), New: server.String()}
	h.master = cmp.Or(server, h.master)
	return e
}

func (b *eventBuilder) regionServer(old, now *node) Event {
	if now == nil {
		return b.departure(Event{Kind: RegionServerOffline, Name: old.name}, old)
	}
	e := existenceEvent(old, now, RegionServerOnline, "", Event{Server: now.server, Name: now.name})
	if old == nil && now.server != (payload.ServerName{}) {
		if before, ok := b.cluster.history.restarted(now.server, b.cluster.counts[znodes.KindRegionServer]); ok {
			e.Kind, e.Old, e.New = RegionServerRestarted, before.String(), now.server.String()
		}
	}
	return e
}

func (b *eventBuilder) clusterID(now *node) Event {
	id, h := as[payload.ClusterID](now).ID, b.cluster.history
	if id == "" {
		return Event{}
	}
	e := Event{Old: h.id, New: id}
	if h.id = id; e.Old != "" && e.Old != id {
		e.Kind = ClusterIDChanged
	}
	return e
}

func (b *eventBuilder) meta(old, now *node) Event {
	replica, err := replicaOf(cmp.Or(now, old).name)
	if err != nil {
		return Event{}
	}
	was, is := as[payload.MetaRegionServer](old), as[payload.MetaRegionServer](now)
	known := old != nil && old.origin.Err == nil
	switch {
	case now == nil:
		return Event{Kind: MetaLost, Replica: replica, Server: was.Server}
	case now.origin.Err != nil, known && was.Server == is.Server && was.State == is.State:
		return Event{}
	}
	e := Event{Kind: MetaState, Replica: replica, Server: is.Server, New: is.State.String()}
	if known {
		e.Old = was.State.String()
	}
	switch is.State {
	case payload.RegionOpen:
		meta := b.cluster.history.meta
		e.Kind, e.Old, e.New = MetaMoved, meta[replica].String(), is.Server.String()
		meta[replica] = is.Server
	case payload.RegionOpening, payload.RegionPendingOpen:
		e.Kind = MetaOpening
	}
	return e
}

// Author is the client that requested a transaction.
type Author struct {
	Session SessionID
	// Address is the client's host:port, or empty if it is not known.
	Address string
}

// describeOutsider describes the author of a change. It returns "" if the author is unknown or one of the cluster's
// servers.
func (b *eventBuilder) describeOutsider(zxid int64, deleted bool) string {
	if b.author == nil || zxid == 0 {
		return ""
	}
	by, known := b.author(zxid)
	if !known || by.Session == 0 || b.cluster.ownerOf(by.Session) != (payload.ServerName{}) {
		return ""
	}
	text := "written by session "
	if deleted {
		text = "deleted by session "
	}
	text += by.Session.String()
	if by.Address != "" {
		text += " from " + by.Address
	}
	return text + ", which is not a server of this HBase"
}

// mayBeOutsider reports whether a change may come from a client that is not one of the cluster's servers. Unlike
// describeOutsider, it also counts an author that the source has forgotten.
func (b *eventBuilder) mayBeOutsider(zxid int64) bool {
	if b.author == nil || zxid == 0 {
		return false
	}
	by, _ := b.author(zxid)
	return b.cluster.ownerOf(by.Session) == (payload.ServerName{})
}
