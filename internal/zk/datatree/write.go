package datatree

import (
	"io"
	"iter"
	"maps"
	"slices"

	"github.com/hquorum/hquorum/internal/zk/jute"
	"github.com/hquorum/hquorum/internal/zk/proto"
	"github.com/hquorum/hquorum/shim/znode"
)

// Put adds or replaces the znode at p. Its parent may be added later.
func (t *Tree) Put(p znode.Path, n Node) {
	if old := t.nodes[p]; old != nil {
		t.remove(p, old)
	}
	n.digest = 0
	t.put(p, &n)
}

// Write writes the tree in the format that Read reads.
func (t *Tree) Write(out io.Writer) error {
	w := NewWriter(out, t.Sessions, func(yield func([]znode.ACL) bool) {
		for _, n := range t.nodes {
			if !yield(n.ACL) {
				return
			}
		}
	})
	for _, p := range slices.Sorted(maps.Keys(t.nodes)) { // parents first
		w.Node(p, t.nodes[p])
	}
	return w.Close()
}

// Writer writes a tree one znode at a time, in the format that Read reads.
type Writer struct {
	out   io.Writer
	b     []byte           // buffered output
	lists map[string]int64 // maps each encoded ACL, except the open one, to its number
	err   error
}

// NewWriter starts writing a tree with the given sessions, which map to their timeouts, and the given ACLs.
func NewWriter(out io.Writer, sessions map[znode.SessionID]int32, acls iter.Seq[[]znode.ACL]) *Writer {
	w := &Writer{out: out, lists: map[string]int64{}}
	w.b = jute.AppendInt(w.b, int32(len(sessions)))
	for _, id := range slices.Sorted(maps.Keys(sessions)) {
		w.b = jute.AppendInt(jute.AppendLong(w.b, int64(id)), sessions[id])
	}
	for acl := range acls {
		if text := aclText(acl); text != "" && w.lists[text] == 0 {
			w.lists[text] = int64(len(w.lists)) + 1
		}
	}
	w.b = jute.AppendInt(w.b, int32(len(w.lists)))
	for text, id := range w.lists {
		w.b = append(jute.AppendLong(w.b, id), text...)
	}
	return w
}

// aclText returns the encoding of an ACL, or "" for the open ACL. An empty ACL admits everyone, too.
func aclText(acl []znode.ACL) string {
	if len(acl) == 0 || slices.Equal(acl, znode.OpenACL) {
		return ""
	}
	return string(proto.AppendACL(nil, acl))
}

// chunkBytes is how much a Writer buffers before it writes.
const chunkBytes = 64 << 10

// Node writes the znode at p. Its parent must have been written already. If its ACL was not passed to
// NewWriter, a later transaction must set it.
func (w *Writer) Node(p znode.Path, n *Node) {
	if p == znode.Root {
		p = ""
	}
	acl := int64(openACLID)
	if id := w.lists[aclText(n.ACL)]; id != 0 {
		acl = id
	}
	b := jute.AppendLong(jute.AppendBuffer(jute.AppendString(w.b, p), n.Data), acl)
	b = jute.AppendLong(jute.AppendLong(b, int64(n.Czxid)), int64(n.Mzxid))
	b = jute.AppendLong(jute.AppendLong(b, n.Ctime), n.Mtime)
	b = jute.AppendInt(jute.AppendInt(jute.AppendInt(b, n.Version), n.Creates), n.Aversion)
	w.b = jute.AppendLong(jute.AppendLong(b, int64(n.Owner)), int64(n.Pzxid))
	w.flush(chunkBytes)
}

// Close writes the end marker, flushes the buffer and returns the first error.
func (w *Writer) Close() error {
	w.b = jute.AppendString(w.b, znode.Root)
	w.flush(0)
	return w.err
}

// flush writes the buffer if it holds more than least bytes.
func (w *Writer) flush(least int) {
	if len(w.b) <= least || w.err != nil {
		return
	}
	_, w.err = w.out.Write(w.b)
	w.b = w.b[:0]
}

// MakePersistent turns container and TTL znodes into persistent ones, and returns their number. A ZooKeeper that does
// not support them would treat them as ephemeral znodes of an ended session, and delete them.
func (t *Tree) MakePersistent() int {
	found := 0
	for p, n := range t.nodes {
		if k := n.Owner.Kind(); k == znode.Container || k == znode.TTL {
			n.Owner = 0
			t.updateDigest(p, n)
			found++
		}
	}
	return found
}
