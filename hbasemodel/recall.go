package hbasemodel

import (
	"slices"

	"github.com/hquorum/hquorum/internal/hbase/znodes"
)

// This file carries knowledge over from an earlier model of the same quorum, such as one replayed from the history
// after a restart.

// tracksStateAge reports whether the views show how long znodes of a kind have had their current value.
func tracksStateAge(kind znodes.Kind) bool {
	switch kind {
	case znodes.KindMeta, znodes.KindTable:
		return true
	}
	return false
}

// keepSince copies before.since to n if the znode's value has not changed.
func (n *node) keepSince(before *node) {
	if before != nil && tracksStateAge(n.kind) && before.origin.Czxid == n.origin.Czxid &&
		valueOf(before) == valueOf(n) && before.since.Before(n.since) {
		n.since = before.since
	}
}

// Recall imports what a model of the same quorum knew at an earlier time: its events, and how long tables and
// hbase:meta have been in their states. Subscribers do not receive those events.
func (w Writer) Recall(earlier *Model) {
	m := w.model
	events := earlier.Events(0, len(m.log.ring)).Events
	known := earlier.nodesWithStateAge()
	m.recallEnds(earlier)
	m.recallSecrets(earlier)
	m.mu.Lock()
	defer m.mu.Unlock()
	for parent, c := range m.clusters {
		for rel, before := range known[parent] {
			if n := c.nodes[rel]; n != nil {
				next := *n
				next.keepSince(before)
				c.set(rel, &next)
			}
		}
	}
	slices.SortStableFunc(events, func(a, b Event) int { return a.Time.Compare(b.Time) })
	m.log.prepend(events)
}

// nodesWithStateAge returns the znodes for whose kinds tracksStateAge is true, by cluster and path.
func (m *Model) nodesWithStateAge() map[string]map[string]*node {
	m.mu.Lock()
	defer m.mu.Unlock()
	all := map[string]map[string]*node{}
	for parent, c := range m.clusters {
		all[parent] = map[string]*node{}
		for rel, n := range c.nodes {
			if tracksStateAge(n.kind) {
				all[parent][rel] = n
			}
		}
	}
	return all
}
