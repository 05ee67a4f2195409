package replica

import (
	"bytes"
	"cmp"
	"slices"
	"strings"

	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/shim/znode"
)

// This file infers watch events from the difference between two trees, for a replica that has missed compacted records.

// difference lists the changes that must have happened between two trees.
type difference struct {
	old, next       *View
	deleted         []znode.Path // deepest first
	created         []znode.Path // parents first
	changed         []znode.Path // the data has changed
	aclChanged      []znode.Path // only the ACL has changed
	childrenChanged []znode.Path // children were created and deleted again
	sessions        []sessionChange
	departed        []record.Ephemeral
}

func compare(old, next *View) *difference {
	d := &difference{old: old, next: next}
	implied := map[znode.Path]bool{} // parents of created and deleted znodes, whose children event is implied
	for p, was := range old.nodes {
		is := next.nodes[p]
		if is == nil || was.Czxid != is.Czxid {
			d.deleted = append(d.deleted, p)
			implied[p.Parent()] = true
		}
	}
	for p, is := range next.nodes {
		was := old.nodes[p]
		switch {
		case was == nil || was.Czxid != is.Czxid:
			d.created = append(d.created, p)
			implied[p.Parent()] = true
		case dataChanged(was, is):
			d.changed = append(d.changed, p)
		case !slices.Equal(was.ACL, is.ACL):
			d.aclChanged = append(d.aclChanged, p)
		}
	}
	for p, is := range next.nodes {
		was := old.nodes[p]
		if was != nil && was.Czxid == is.Czxid && is.Creates != was.Creates && !implied[p] {
			d.childrenChanged = append(d.childrenChanged, p)
		}
	}
	slices.SortFunc(d.deleted, func(a, b znode.Path) int { return cmp.Or(depth(b)-depth(a), cmp.Compare(a, b)) })
	slices.Sort(d.created)
	slices.Sort(d.changed)
	slices.Sort(d.aclChanged)
	slices.Sort(d.childrenChanged)
	d.compareSessions()
	d.compareDepartures()
	return d
}

// dataChanged compares more than the mzxid, because a store that was restored from a backup may reuse zxids.
func dataChanged(was, is *node) bool {
	return was.Mzxid != is.Mzxid || was.Version != is.Version || !bytes.Equal(was.Data, is.Data)
}

func depth(p znode.Path) int { return strings.Count(string(p), "/") }

func (d *difference) compareSessions() {
	for id := range d.old.sessions {
		if d.next.sessions[id] == nil {
			d.sessions = append(d.sessions, sessionChange{id, nil})
		}
	}
	for id, is := range d.next.sessions {
		if was := d.old.sessions[id]; was == nil || *was != *is {
			d.sessions = append(d.sessions, sessionChange{id, is})
		}
	}
	slices.SortFunc(d.sessions, func(a, b sessionChange) int { return cmp.Compare(a.id, b.id) })
}

func (d *difference) compareDepartures() {
	for s, is := range d.next.departures {
		if was := d.old.departures[s]; was == nil || *was != *is {
			d.departed = append(d.departed, s)
		}
	}
	slices.SortFunc(d.departed, func(a, b record.Ephemeral) int {
		return cmp.Or(
			cmp.Compare(d.next.departures[a].Left, d.next.departures[b].Left),
			cmp.Compare(a.Path, b.Path), cmp.Compare(a.Since, b.Since),
		)
	})
}

// fire calls event for each difference.
func (d *difference) fire(event func(znode.EventType, znode.Path, znode.Zxid, []znode.ACL, []znode.ACL)) {
	z := d.next.head.Zxid
	for _, p := range d.deleted {
		event(znode.EventDeleted, p, z, d.old.nodes[p].ACL, d.parentACL(p))
	}
	for _, p := range d.created {
		event(znode.EventCreated, p, z, d.next.nodes[p].ACL, d.parentACL(p))
	}
	for _, p := range d.changed {
		event(znode.EventDataChanged, p, z, d.next.nodes[p].ACL, nil)
	}
	for _, p := range d.childrenChanged {
		event(znode.EventChildrenChanged, p, z, d.next.nodes[p].ACL, nil)
	}
}

func (d *difference) parentACL(p znode.Path) []znode.ACL {
	n := d.next.Node(p.Parent())
	if n == nil {
		n = d.old.Node(p.Parent())
	}
	return n.ACL
}
