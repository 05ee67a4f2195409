package hbasemodel

import (
	"cmp"
	"slices"
	"time"

	"github.com/hquorum/hquorum/internal/hbase/znodes"
)

// found gives the events of a cluster that came to be: that, and what it holds.
func found(c *cluster, at time.Time, zxid int64, late bool) []Event {
	b := &eventBuilder{cluster: c, at: at, late: late}
	b.events = []Event{{Kind: ClusterFound, Cluster: c.parent, Time: at, Zxid: zxid, Late: late}}
	b.differences(nil, c.nodes)
	return b.events
}

// compare gives the events that led from a cluster as it was before the source was
// away to what it is. Either may be nil or not found. With states they say what differs.
func compare(before, now *cluster, at time.Time, states bool) []Event {
	was, is := before != nil && before.found, now != nil && now.found
	switch {
	case !was && !is:
		return nil
	case !was:
		return found(now, at, 0, true)
	case !is:
		return []Event{{Kind: ClusterLost, Cluster: before.parent, Time: at, Late: true}}
	}
	b := &eventBuilder{cluster: now, at: at, late: true, states: states}
	b.differences(before.nodes, now.nodes)
	return b.events
}

// differences adds the events of what is gone, then of what is new or was written, in
// the order of the transactions.
func (b *eventBuilder) differences(before, now map[string]*node) {
	var gone, here []*node
	for rel, n := range before {
		if next := now[rel]; next == nil || !b.same(n, next) {
			gone = append(gone, n)
		}
	}
	old := func(n *node) *node {
		if was := before[n.rel]; was != nil && b.same(was, n) {
			return was
		}
		return nil // there was none, or it is among those that are gone
	}
	for _, n := range now {
		if was := old(n); was == nil || was.origin.Mzxid != n.origin.Mzxid {
			here = append(here, n)
		}
	}
	slices.SortFunc(gone, func(a, b *node) int { return cmp.Compare(a.rel, b.rel) })
	for _, n := range gone {
		b.change(n, nil)
	}
	order := func(n *node) int64 {
		_, zxid := eventTime(old(n), n)
		return zxid
	}
	slices.SortFunc(here, func(a, b *node) int {
		return cmp.Or(cmp.Compare(order(a), order(b)), cmp.Compare(a.rel, b.rel))
	})
	for _, n := range here {
		b.change(old(n), n)
	}
}

// same reports whether two znodes at a path are the same one. Where states are compared it matters only what they
// say: one that was made anew is no other, unless another master made it.
func (b *eventBuilder) same(old, now *node) bool {
	if b.states && old.kind == now.kind {
		return now.kind != znodes.KindMaster || masterServer(old) == masterServer(now)
	}
	return old.origin.Czxid == now.origin.Czxid
}
