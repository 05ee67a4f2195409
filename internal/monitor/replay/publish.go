package replay

import (
	"bytes"
	"cmp"
	"slices"
	"strings"
	"time"

	"google.golang.org/protobuf/encoding/protowire"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/hbase/znodepaths"
	"github.com/hquorum/hquorum/internal/hbase/znodes"
	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/internal/zk/datatree"
	"github.com/hquorum/hquorum/shim/znode"
)

// This file sends the clusters' znodes, their changes and their departures to an hbasemodel.Sink.

// publisher sends the clusters in a tree to a sink.
type publisher struct {
	tree  *datatree.Tree
	scope *clusterScope // the scope of tree
	sink  hbasemodel.Sink
	roots []string
	// corrected is Options.Corrected.
	corrected func(hbasemodel.Departure) hbasemodel.Departure
	// discovered holds the parent znodes of the clusters that were discovered. It is used only if roots is empty.
	discovered map[string]bool
	// children holds the number of children of each znode.
	children map[znode.Path]int
	// departures is the result of reading.departures.
	departures map[record.Ephemeral]*record.Departure

	positions positionBuffer
}

func newPublisher(tree *datatree.Tree, scope *clusterScope, sink hbasemodel.Sink) *publisher {
	return &publisher{
		tree: tree, scope: scope, sink: sink, roots: scope.o.Roots, corrected: scope.o.Corrected,
		positions:  positionBuffer{byPath: map[znode.Path]*position{}},
		discovered: map[string]bool{}, children: map[znode.Path]int{},
	}
}

// publishDeparture sends a departure to the sink, corrected by anything that has become known since.
func (p *publisher) publishDeparture(d hbasemodel.Departure) {
	if p.corrected != nil {
		d = p.corrected(d)
	}
	p.sink.Departed(d)
}

// publishAll sends the current state of all clusters.
func (p *publisher) publishAll() {
	for path := range p.tree.All() {
		if path != znode.Root {
			p.children[path.Parent()]++
		}
		p.discover(path)
	}
	p.putAll(p.follows)
}

// putAll sends the znodes for which of returns true, parents before their children.
func (p *publisher) putAll(of func(znode.Path) bool) {
	var paths []znode.Path
	for path := range p.tree.All() {
		if of(path) {
			paths = append(paths, path)
		}
	}
	slices.Sort(paths)
	for _, path := range paths {
		p.put(path)
	}
}

func (p *publisher) put(path znode.Path) {
	if n := p.tree.Node(path); n != nil && p.follows(path) {
		p.sink.Put(Znode(path, n, p.children[path]))
		p.notePosition(path, n)
	}
}

// publish sends the changes of one transaction.
func (p *publisher) publish(changes []datatree.Change) {
	p.publishDepartures(changes)
	for i := range changes {
		c := &changes[i]
		if !p.scope.covers(c.Path) || c.Kind == record.DataSet && p.positions.holdBack(c.Path, p.tree.Node(c.Path)) {
			continue
		}
		p.publishPositions()
		p.publishChange(c)
	}
}

func (p *publisher) publishDepartures(changes []datatree.Change) {
	for i := range changes {
		if c := &changes[i]; c.Why != nil && p.follows(c.Path) && znodepaths.IsServerZnode(string(c.Path), p.roots) {
			p.publishDeparture(departureOf(*c, p.departures))
		}
	}
}

func (p *publisher) publishChange(c *datatree.Change) {
	switch c.Kind {
	case record.ZnodeCreated:
		p.children[c.Path.Parent()]++
		found := p.discover(c.Path)
		if found && p.children[c.Path.Parent()] > 1 { // finding its siblings takes a pass over the whole tree
			p.putAll(func(path znode.Path) bool { return znodepaths.Within(string(path), string(c.Path.Parent())) })
			return
		}
		p.put(c.Path.Parent())
		p.put(c.Path)
	case record.ZnodeDeleted:
		p.children[c.Path.Parent()]--
		if p.follows(c.Path) {
			p.sink.Delete(string(c.Path), int64(p.tree.Zxid))
		}
		delete(p.discovered, string(c.Path))
		delete(p.positions.byPath, c.Path)
		p.put(c.Path.Parent())
	case record.DataSet, record.ACLSet:
		p.put(c.Path)
	default:
	}
}

// discover checks whether the existing znode at path identifies its parent as a cluster, and if so follows the parent.
// It reports whether the parent was not followed before.
func (p *publisher) discover(path znode.Path) bool {
	if len(p.roots) > 0 || !marksParent(path) {
		return false
	}
	above := path.Parent()
	wasFollowed := p.follows(above)
	p.discovered[string(above)] = true
	return !wasFollowed
}

// follows reports whether the sink receives the znode at path.
func (p *publisher) follows(path znode.Path) bool {
	for above := path; above != znode.Root; above = above.Parent() {
		if p.discovered[string(above)] {
			return true
		}
	}
	return slices.ContainsFunc(p.roots, func(r string) bool { return znodepaths.Within(string(path), r) })
}

// departureOf returns why an ephemeral znode was deleted. It prefers the entry in known, and falls back on what
// the transaction shows.
func departureOf(c datatree.Change, known map[record.Ephemeral]*record.Departure) hbasemodel.Departure {
	life := record.EphemeralOf(c.Path, c.Old.Node)
	if why := known[life]; why != nil {
		return departure(life, why)
	}
	return departure(life, c.Why)
}

func departure(life record.Ephemeral, why *record.Departure) hbasemodel.Departure {
	d := hbasemodel.Departure{
		Path: string(life.Path), Session: hbasemodel.SessionID(life.Session),
		Since: time.UnixMilli(life.Since), Left: time.UnixMilli(why.Left),
		Czxid: int64(why.Czxid), Cause: hbasemodel.Cause(why.Cause.String()),
		TimeoutMs: int64(why.Timeout), SilenceMs: int64(why.Silence),
		Connection: hbasemodel.Connection(why.Connection.String()),
		Crashed:    why.Crashed(), By: hbasemodel.SessionID(why.By), Address: why.Address, Shim: why.Server,
	}
	d.ByAddress, d.EndedBy = why.Authors()
	if why.Heard != 0 {
		d.Heard = time.UnixMilli(why.Heard)
	}
	return d
}

// publishEarlierDepartures sends the departures that hquorum recorded from since on, and before the given time.
func (p *publisher) publishEarlierDepartures(since, before time.Time) {
	var all []hbasemodel.Departure
	for life, why := range p.departures {
		if why.Left >= since.UnixMilli() && why.Left < before.UnixMilli() && p.follows(life.Path) {
			all = append(all, departure(life, why))
		}
	}
	slices.SortFunc(all, func(a, b hbasemodel.Departure) int {
		return cmp.Or(a.Left.Compare(b.Left), cmp.Compare(a.Path, b.Path))
	})
	for _, d := range all {
		p.publishDeparture(d)
	}
}

// positionBuffer holds back updates of the positions in replication queues until the sink gets something else. They are
// most of what HBase writes, and only the last one matters, because replacing one valid position with another causes no
// event.
type positionBuffer struct {
	// byPath has the WALs that were last published with a well-formed position.
	byPath map[znode.Path]*position
	due    []*position
}

type position struct {
	path znode.Path
	last datatree.Node
	due  bool // last is not published yet
}

// holdBack buffers a write to path if it can wait for publishPositions, and reports whether it did. n is the znode
// after the write.
func (p *positionBuffer) holdBack(path znode.Path, n *datatree.Node) bool {
	known := p.byPath[path]
	if known == nil || n == nil || n.Czxid != known.last.Czxid || !isPosition(n.Data) {
		return false
	}
	if known.last = *n; !known.due {
		known.due, p.due = true, append(p.due, known)
	}
	return true
}

// publishPositions sends the positions that were held back.
func (p *publisher) publishPositions() {
	for _, held := range p.positions.due {
		held.due = false
		p.sink.Put(Znode(held.path, &held.last, p.children[held.path]))
	}
	p.positions.due = p.positions.due[:0]
}

// notePosition records whether the znode n, which was just sent to the sink, is a WAL with a valid position.
func (p *publisher) notePosition(path znode.Path, n *datatree.Node) {
	if isPosition(n.Data) && p.isWAL(path) {
		p.positions.byPath[path] = &position{path: path, last: *n}
	} else {
		delete(p.positions.byPath, path)
	}
}

// isPosition reports whether data is a ReplicationHLogPosition and nothing else, which is far cheaper than decoding it.
func isPosition(data []byte) bool {
	frame, err := payload.Open(data)
	number, is := bytes.CutPrefix(frame.Body, []byte("PBUF\x08"))
	_, size := protowire.ConsumeVarint(number)
	return err == nil && is && size == len(number)
}

// onlyWALs reports whether all changes are about WALs in queues, as most of HBase's are.
func (p *publisher) onlyWALs(changes []datatree.Change) bool {
	for i := range changes {
		if path := changes[i].Path; p.positions.byPath[path] == nil && !p.isWAL(path) {
			return false
		}
	}
	return true
}

// isWAL reports whether path is that of a WAL in a queue of one of the clusters.
func (p *publisher) isWAL(path znode.Path) bool {
	at := strings.Index(string(path), "/replication/")
	return at > 0 && znodes.KindAt(string(path[at+1:])) == znodes.KindQueueWAL &&
		p.follows(path[:at]) && !p.follows(path[:at].Parent())
}
