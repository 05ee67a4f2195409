package zksource

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/hquorum/hquorum/internal/hbase/znodepaths"
	"github.com/hquorum/hquorum/internal/zk/proto"
	"github.com/hquorum/hquorum/internal/zkclient"
	"github.com/hquorum/hquorum/shim/znode"
)

// Each candidate costs the quorum a read and a watch, so the search for clusters is bounded.
const (
	// deepestRoot is how many names the path of a cluster's root may have.
	deepestRoot = 3
	// mostCandidates is how many children a znode other than / may have for them to be looked at.
	mostCandidates = 32
)

// plant adds a znode of which need has to be read.
func (f *follower) plant(parent *node, path string, k kind, need need) {
	n := &node{path: path, kind: k, parent: parent, children: map[string]*node{}}
	f.nodes[path] = n
	if parent != nil {
		parent.children[n.name()] = n
		if parent.kind == shown {
			n.depth = parent.depth + 1
		}
	}
	if k == shown && need != 0 {
		f.await(n)
	}
	f.want(n, need)
}

// grow adds a child.
func (f *follower) grow(parent *node, name string) {
	switch {
	case f.noQueues && isQueues(parent, name):
	case parent.kind == shown && f.namesOnly:
		f.plant(parent, parent.child(name), shown, 0)
		f.show(visit{n: parent.children[name], denied: true})
	case parent.kind == shown:
		f.plant(parent, parent.child(name), shown, needAll)
	case parent.kind != top || name != znodepaths.Reserved:
		f.plant(parent, parent.child(name), candidate, needAll)
	}
}

// await counts n among the znodes that the sink has yet to be told.
func (f *follower) await(n *node) {
	n.awaited = true
	f.awaited++
}

func (f *follower) arrived(n *node) {
	if n.awaited {
		n.awaited = false
		f.awaited--
	}
}

// drop removes a znode and all below it, and tells that, children first. zxid is
// the transaction that deleted it, 0 if that is not known.
func (f *follower) drop(n *node, zxid znode.Zxid) {
	for _, child := range n.children {
		f.drop(child, 0)
	}
	n.dropped = true
	delete(f.nodes, n.path)
	delete(f.inquiries, n)
	if n.parent != nil {
		delete(n.parent.children, n.name())
	}
	f.arrived(n)
	if n.told {
		f.sink.Delete(n.path, int64(zxid))
		f.news = true
	}
}

// replant drops a znode that was deleted and is there again.
func (f *follower) replant(n *node) {
	f.drop(n, 0)
	if n.parent == nil {
		f.plant(nil, n.path, n.kind, needAll)
		return
	}
	f.grow(n.parent, n.name())
}

// received notes what a visit has found, after what came before its answer.
func (f *follower) received(ctx context.Context, v visit) error {
	f.absorb()
	n := v.n
	n.busy = false
	if n.kind == shown {
		f.reading--
	} else {
		f.looking--
	}
	if v.showsDeparture() && !n.dropped { // a departure is recorded with the deletion, so the server knows it by now
		if err := f.pollDepartures(ctx, n.root()); err != nil {
			return err
		}
	}
	switch {
	case v.denied && n.parent == nil && n.kind == shown && n.told: // what was read before must not stay on show
		f.show(visit{n: n, denied: true, listed: true})
		return cmp.Or(f.tell(ctx), readError(n.path, v.err))
	case v.err != nil && (!v.denied || n.parent == nil):
		return readError(n.path, v.err)
	case n.dropped:
		return nil
	case v.denied && n.kind == shown:
		f.show(visit{n: n, denied: true, listed: true}) // until its parent's next list
	case v.missing:
		f.missing(v)
	case n.kind != shown:
		f.looked(v)
	case v.torn:
		f.want(n, needAll)
	case n.told && !n.hidden && v.reborn():
		f.replant(n)
	default:
		f.show(v)
	}
	f.want(n, 0) // what was needed meanwhile
	return nil
}

// readError tells an answer, in go-zookeeper's words, from the end of the session.
func readError(path string, err error) error {
	var refused *zkclient.Error
	if !errors.As(err, &refused) || refused.Code == proto.SessionClosedRequireSASLAuth {
		return fmt.Errorf("%w: %w", ErrLost, err)
	}
	return fmt.Errorf("read %s: %w", path, zkclient.ToGoZK(err))
}

// missing notes that there is no znode where one was to be read.
func (f *follower) missing(v visit) {
	n := v.n
	f.drop(n, 0)
	switch {
	case n.parent == nil && v.torn:
		f.plant(nil, n.path, n.kind, needAll)
	case n.parent == nil:
		// Nothing, until the event of its creation, which may have come already.
		f.plant(nil, n.path, n.kind, n.need)
	case n.parent.lists != v.lists:
		// The list that told of n was read before the znode was deleted, so another
		// one is read. That one was received already, and may have shown the znode's
		// successor, for which n was taken.
		f.want(n.parent, needChildren)
	}
}

// looked notes the children of a znode that is not shown.
func (f *follower) looked(v visit) {
	n := v.n
	if n.kind == top {
		f.shrink(v)
		f.extend(v)
		return
	}
	if !znodepaths.MarkedAt(n.path, func(name string) bool { return slices.Contains(v.names, name) }) {
		f.shrink(v)
		if strings.Count(n.path, "/") < deepestRoot && len(v.names) <= mostCandidates {
			f.extend(v)
		}
		return
	}
	n.lists++
	for _, child := range n.children {
		f.drop(child, 0)
	}
	n.kind = shown
	f.await(n)
	f.want(n, needAll)
}

// show tells what a visit has found.
func (f *follower) show(v visit) {
	n := v.n
	before := n.znode()
	n.absorb(v)
	f.lastZxid = max(f.lastZxid, n.last())
	if v.listed {
		f.shrink(v)
	}
	if !n.told || n.znode().Stat != before.Stat || n.hidden != before.Hidden || !slices.Equal(n.acl, before.ACL) {
		if !n.told && n.depth == 0 {
			f.inquiries[n] = nil
		}
		f.arrived(n)
		n.told, f.news = true, true
		f.sink.Put(n.znode())
	}
	if v.listed {
		f.extend(v)
	}
}

// shrink drops the children that a list lacks.
func (f *follower) shrink(v visit) {
	n := v.n
	n.lists++
	kept := 0
	for _, name := range v.names {
		if child := n.children[name]; child != nil {
			child.seen = n.lists
			kept++
		}
	}
	zxid := znode.Zxid(0)
	if v.list != nil {
		if alone := len(n.children) == kept+1 && len(v.names) == kept; alone && v.list.Cversion == n.cversion+1 {
			zxid = v.list.Pzxid
		}
		n.cversion = v.list.Cversion
	}
	if kept == len(n.children) {
		return
	}
	for _, child := range n.children {
		if child.seen != n.lists {
			f.drop(child, zxid)
		}
	}
}

// extend adds the children that a list has more, or again.
func (f *follower) extend(v visit) {
	for _, name := range v.names {
		switch child := v.n.children[name]; {
		case child == nil:
			f.grow(v.n, name)
		case child.gone:
			f.replant(child)
		case child.hidden && !f.namesOnly && v.n.name() != znodepaths.RegionServers: // of which there can be thousands
			f.want(child, needAll) // no watch reports a new ACL
		}
	}
}
