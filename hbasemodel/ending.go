package hbasemodel

import (
	"maps"
	"time"
)

// This file records how an HBase cluster has ended: by a shutdown, or by the deletion of its znodes.

const (
	// A deleted cluster is shown for maxDeletedAge. There are at most maxDeleted of them.
	maxDeletedAge, maxDeleted = 24 * time.Hour, 100
	// deletionTime is how long a recursive deletion may take to get from the znode running to hbaseid.
	deletionTime = 2 * time.Second
	// maxDeletionPause is the longest pause within one deletion. It leaves time to repeat a command that has failed.
	maxDeletionPause = time.Minute
)

// ending is how an HBase stopped running. See Cluster.Ended.
type ending struct {
	event      *Event
	unplanned  bool
	intactZxid int64
}

func (e ending) deleted() bool { return e.event != nil && e.event.Kind == ClusterLost }

// stage is how much of an HBase exists: nothing, the znodes of a cluster that is shut down, or a running cluster.
type stage int

const (
	noHBase stage = iota
	shutDown
	running
)

// stage returns the stage of c, which may be nil.
func (c *cluster) stage() stage {
	switch {
	case c == nil:
		return noHBase
	case c.nodes["running"] != nil:
		return running
	case c.nodes["hbaseid"] != nil && !isConsumer(&c.nodes["hbaseid"].origin, c.kinds()):
		return shutDown
	}
	return noHBase
}

// noteEnding records that a change has taken a cluster from one stage to another. e has the change's cluster and time,
// and a Note if its author is not one of the cluster's servers. m.mu is held.
func (m *Model) noteEnding(from, to stage, e Event) {
	if m.endings == nil || from == to {
		return
	}
	before := m.endings[e.Cluster]
	delete(m.endings, e.Cluster)
	maps.DeleteFunc(m.endings, func(_ string, old ending) bool { return m.expired(old) })
	switch {
	case to > from, len(m.endings) >= maxDeleted+len(m.clusters):
	case to == shutDown:
		e.Kind = ClusterDown
		m.endings[e.Cluster] = ending{event: &e, unplanned: e.Note != ""}
	default:
		e.Kind = ClusterLost
		justRan := before.event != nil && e.Time.Sub(before.event.Time) < deletionTime
		m.endings[e.Cluster] = ending{&e, from == running || before.unplanned || justRan, before.intactZxid}
	}
}

// deletion is a series of deletions of persistent znodes by clients other than HBase's servers.
type deletion struct {
	firstZxid int64
	last      time.Time
}

// noteDeletion adds a znode to the cluster's current deletion, and records in its ending the last zxid before that
// began. A recursive deletion removes the replication queues long before the znodes whose loss ends the cluster. m.mu
// is held.
func (m *Model) noteDeletion(c *cluster, zxid int64, at time.Time) {
	if at.Sub(c.deletion.last) > maxDeletionPause {
		c.deletion = deletion{zxid, at}
		return
	}
	c.deletion.last = at
	if e := m.endings[c.parent]; e.intactZxid == 0 && (e.unplanned || e.deleted()) {
		e.intactZxid = c.deletion.firstZxid - 1
		m.endings[c.parent] = e
	}
}

func (m *Model) expired(e ending) bool {
	return e.deleted() && m.now().Sub(e.event.Time) > maxDeletedAge
}

// clusterOrDeleted returns the cluster under a parent, or nil. For a recently deleted cluster it returns an empty one.
// m.mu is held.
func (m *Model) clusterOrDeleted(parent string) *cluster {
	c, e := m.clusters[parent], m.endings[parent]
	if m.expired(e) {
		e = ending{}
	}
	if c == nil || !c.found {
		if !e.deleted() {
			return nil
		}
		c = newCluster(parent, false)
	}
	c.ending = e
	return c
}

// recallEnds takes over from an earlier model what no znode shows any more: how clusters have ended, and which servers
// were drained when they left.
func (m *Model) recallEnds(earlier *Model) {
	for _, was := range earlier.Clusters() {
		if left, err := earlier.Departures(was.Parent); err == nil {
			m.recallEnd(was, left.Rows)
		}
	}
}

func (m *Model) recallEnd(was *Cluster, left []*Leaver) {
	m.mu.Lock()
	defer m.mu.Unlock()
	c, e := m.clusters[was.Parent], ending{was.Ended, was.Unplanned, was.IntactZxid}
	unchanged := c.stage() != running && e.deleted() == (c.stage() == noHBase)
	if m.endings != nil && e.event != nil && unchanged {
		m.endings[was.Parent] = e
	}
	if c == nil {
		return
	}
	for _, l := range left {
		if known := c.history.departures[l.key()]; known != nil && l.Drained {
			drained := *known
			drained.Drained = true
			c.history.put(&drained)
		}
	}
}
