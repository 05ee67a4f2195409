package record

import (
	"encoding/binary"
	"slices"
	"strings"

	"github.com/hquorum/hquorum/shim/znode"
)

// Position is an item's place in the order in which pages hold the tree. Znodes come first, parents before
// children and siblings by name. Sessions follow, and then arrivals and departures. The empty Position sorts
// first, but as an upper bound it means the end.
type Position string

// The prefixes of positions other than those of znodes.
const (
	sessionPosition   = "s"
	ephemeralPosition = "t"
)

// PositionOf returns the position of the znode at p.
func PositionOf(p znode.Path) Position { return Position(p) }

// PositionOfSession returns the position of a session.
func PositionOfSession(id znode.SessionID) Position {
	return Position(sessionPosition + SessionKey(id)[len(SessionPrefix):])
}

// PositionOfEphemeral returns the position of an Arrival or a Departure.
func PositionOfEphemeral(s Ephemeral) Position {
	return Position(ephemeralPosition + s.ArrivalKey()[len(ArrivalPrefix):])
}

// Compare orders two positions like strings.Compare, except that "/" sorts before every other byte.
func (p Position) Compare(q Position) int {
	const word = 8 // neighbours share long prefixes, and the CPU compares a word at once
	for len(p) >= word && len(q) >= word && p[:word] == q[:word] {
		p, q = p[word:], q[word:]
	}
	for i := range min(len(p), len(q)) {
		if a, b := p[i], q[i]; a != b {
			switch {
			case a == '/':
				return -1
			case b == '/':
				return 1
			}
			return int(a) - int(b)
		}
	}
	return len(p) - len(q)
}

// Znode reports whether p lies in the range of znodes.
func (p Position) Znode() bool { return p == "" || strings.HasPrefix(string(p), "/") }

// Page is a part of the tree as it was at one moment.
type Page struct {
	// At is the last zxid before that moment.
	At znode.Zxid
	// The page holds the positions from From up to, but not including, To. An empty To means the end.
	From, To Position
	Items    []Item
}

// Item is the content of a position: a znode, or the Change that sets a session, an arrival or a departure.
type Item struct {
	Change // for a znode, only Path is set
	Node   *Node
	// Creates and Pzxid are the fields of the znode that depend on its children.
	Creates int32
	Pzxid   znode.Zxid
}

// Size returns an upper bound on the encoded size of i.
func (i *Item) Size() int {
	size := i.Change.Size()
	if i.Node != nil {
		size += NodeSize(*i.Node)
	}
	return size
}

// znodeItem is the encoded kind of a znode item. The indexes of itemKinds are those of the other items.
const znodeItem = 1

var itemKinds = []ChangeKind{2: SessionSet, 3: ArrivalSet, 4: DepartureSet}

// Append appends the encoding of p to dst.
func (p *Page) Append(dst []byte) []byte {
	dst = binary.AppendUvarint(append(dst, Format), uint64(p.At))
	dst = appendString(appendString(dst, string(p.From)), string(p.To))
	var x coder
	for i := range p.Items {
		dst = x.item(dst, &p.Items[i])
	}
	return dst
}

func (x *coder) item(dst []byte, i *Item) []byte {
	if i.Node != nil {
		dst = x.appendPath(append(dst, znodeItem), i.Path)
		dst = binary.AppendVarint(binary.AppendVarint(dst, int64(i.Creates)), int64(i.Pzxid))
		return appendSized(dst, func(dst []byte) []byte { return AppendNode(dst, *i.Node) })
	}
	begin := len(dst)
	dst = x.change(dst, &i.Change)
	dst[begin] = byte(slices.Index(itemKinds, i.Kind))
	return dst
}

// DecodePageHead decodes a page without its items.
func DecodePageHead(b []byte) (Page, error) {
	c := openFormat(b)
	p := c.pageHead()
	if c.err != nil {
		return Page{}, c.err
	}
	return p, nil
}

func (c *cursor) pageHead() Page {
	return Page{At: znode.Zxid(c.uvarint()), From: Position(c.string()), To: Position(c.string())}
}

// DecodePage decodes the output of Page.Append, and calls take for each item.
func DecodePage(b []byte, take func(*Item)) error {
	c := openFormat(b)
	c.pageHead()
	x := decoder{cursor: &c}
	for len(c.b) > 0 && c.err == nil {
		if i := x.item(); c.err == nil {
			take(i)
		}
	}
	return c.done()
}

func (x *decoder) item() *Item {
	kind := int(x.byte())
	switch {
	case kind == znodeItem:
		i := &Item{Change: Change{Path: x.pathOf()}, Creates: x.int32(), Pzxid: x.zxid()}
		i.Node = sized(x.cursor, DecodeNode)
		return i
	case kind < len(itemKinds):
		return &Item{Change: x.changeOf(itemKinds[kind])}
	}
	x.fail()
	return nil
}
