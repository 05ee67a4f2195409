package replica

import (
	"cmp"
	"iter"
	"slices"
	"sort"
	"strings"

	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/shim/store"
	"github.com/hquorum/hquorum/shim/znode"
)

// This file tracks which stored page holds each part of the tree and which changes that page lacks. From that it builds
// the next page, and finds the pages and records that can be deleted.

// pages tracks which stored page holds which part of the tree, what has changed since, and which records are stored.
// Every server maintains it, because any server may become the writer.
type pages struct {
	// parts cover all positions, in order. The first begins at "".
	parts          []part
	log            []storedRecord // oldest first
	bytes          int64          // the total size of log
	bytesSincePage int64          // the size of the records written since the last page
}

// part is a range of positions that share a page and its state.
type part struct {
	from         record.Position
	page         znode.Zxid // the name of the page that holds the part; 0 if there is none
	includedZxid znode.Zxid // the last zxid that the page includes
	// firstMissing is the first change that the page lacks, or 0 if it is up to date. lastChange is the part's latest
	// change.
	firstMissing, lastChange znode.Zxid
}

// storedRecord describes a record in the store.
type storedRecord struct {
	zxid znode.Zxid
	size int
}

// find returns the index of the part that holds p.
func (s *pages) find(p record.Position) int {
	if len(s.parts) == 1 {
		return 0
	}
	return sort.Search(len(s.parts), func(i int) bool { return s.parts[i].from.Compare(p) > 0 }) - 1
}

// markChanged records a change at p.
func (s *pages) markChanged(p record.Position, zxid znode.Zxid) { s.parts[s.find(p)].markChanged(zxid) }

func (t *part) markChanged(zxid znode.Zxid) {
	if t.firstMissing == 0 {
		t.firstMissing = zxid
	}
	t.lastChange = zxid
}

// markAllChanged records that the zxids from first to last may have changed any part.
func (s *pages) markAllChanged(first, last znode.Zxid) {
	for i := range s.parts {
		if t := &s.parts[i]; t.firstMissing == 0 {
			t.firstMissing = first
		}
		s.parts[i].lastChange = last
	}
}

// splitAt makes a part begin at p and returns its index.
func (s *pages) splitAt(p record.Position) int {
	i := s.find(p)
	if s.parts[i].from != p {
		i++
		s.parts = slices.Insert(s.parts, i, s.parts[i-1])
		s.parts[i].from = p
	}
	return i
}

// addPage records that page p is stored under name. It needs only the page's head.
func (s *pages) addPage(name znode.Zxid, p *record.Page) {
	from, to := s.span(p)
	t := part{from: p.From, page: name, includedZxid: p.At}
	for _, old := range s.parts[from:to] {
		t.lastChange = max(t.lastChange, old.lastChange)
	}
	if t.lastChange > t.includedZxid {
		t.firstMissing = t.includedZxid + 1
	}
	s.parts = slices.Replace(s.parts, from, to, t)
	s.bytesSincePage = 0
}

// span splits the parts at the bounds of p, and returns the range of parts that p covers.
func (s *pages) span(p *record.Page) (from, to int) {
	from = s.splitAt(p.From)
	if p.To == "" {
		return from, len(s.parts)
	}
	return from, s.splitAt(p.To)
}

func (s *pages) addRecord(zxid znode.Zxid, size int) {
	s.log = append(s.log, storedRecord{zxid, size})
	s.bytes += int64(size)
	s.bytesSincePage += int64(size)
}

// dropRecord forgets a record that was deleted from the store.
func (s *pages) dropRecord(zxid znode.Zxid) {
	for i, r := range s.log {
		if r.zxid >= zxid {
			if r.zxid == zxid {
				s.bytes -= int64(r.size)
				s.log = slices.Delete(s.log, i, i+1)
			}
			return
		}
	}
}

// oldest returns the index of the part whose page lacks the oldest change, and the zxid of that change. The zxid is 0
// if all pages are up to date.
func (s *pages) oldest() (at int, first znode.Zxid) {
	for i := range s.parts {
		if f := s.parts[i].firstMissing; f != 0 && (first == 0 || f < first) {
			at, first = i, f
		}
	}
	return at, first
}

// Sizes determines when pages are written, and how large they are. A zero field selects the default.
type Sizes struct {
	// Log is the size in bytes up to which the log may grow before pages are written. The default is 8 MiB. If half the
	// size of the tree is more, that applies instead.
	Log int64
	// Page is the size in bytes at which a page is full. The default is 64 KiB. A larger item gets a page of its own.
	Page int
}

func (s Sizes) withDefaults() Sizes { return Sizes{cmp.Or(s.Log, 8<<20), cmp.Or(s.Page, 64<<10)} }

const (
	// ReservedBytes is the room in a transaction that is kept free for compares and for the record's header.
	ReservedBytes = 4 << 10
	// maxDroppedRecords is how many obsolete records one transaction deletes, if the store allows that many ops.
	maxDroppedRecords = 32
	// maxJoinedParts is how many parts of the tree one page can replace.
	maxJoinedParts = 8
	// MinCheckpointOps is the number of ops that a transaction must leave free for Checkpoint.
	MinCheckpointOps = 1 + maxJoinedParts
)

// Checkpoint returns extra ops for the transaction that writes the record with zxid name. They keep the log short, so
// that a start need not read all of it: they put a page and delete obsolete pages and records, as far as limits leave
// room after the ops in others.
func (v *View) Checkpoint(name znode.Zxid, others []store.Op, limits store.Limits, sizes Sizes) []store.Op {
	s := &v.pages
	sizes = sizes.withDefaults()
	var ops []store.Op
	drop := func(key string) { ops = append(ops, store.Op{Key: store.Key(key), Delete: true}) }
	at, needed := s.oldest()
	// Write about two bytes of pages for each byte of records. That shrinks the log, but does not hold up all writes
	// after a large import.
	due := s.bytesSincePage >= int64(sizes.Page)/2
	if needed != 0 && due && s.bytes > max(sizes.Log, v.size/2) {
		if p, size := v.page(at, sizes.Page); size <= limits.Bytes-(store.Txn{Ops: others}).Size()-ReservedBytes {
			ops = append(ops, store.Op{Key: store.Key(record.PageKey(name)), Value: p.Append(nil)})
			for _, key := range s.replaced(p) {
				drop(key)
			}
		}
	}
	old, limit := 0, min(maxDroppedRecords, limits.Ops-len(others)-len(ops))
	for old < min(len(s.log), limit) && (needed == 0 || s.log[old].zxid < needed) {
		old++
	}
	if old == limit {
		for _, r := range s.log[:old] {
			drop(record.LogKey(r.zxid))
		}
	}
	return ops
}

// page builds a page that begins with the part at index at, and holds about full bytes at most. It extends into the
// following parts only if they have changed too.
func (v *View) page(at, full int) (p *record.Page, size int) {
	s := &v.pages
	p = &record.Page{At: v.head.Zxid, From: s.parts[at].from}
	end := min(at+maxJoinedParts, len(s.parts))
	for at++; at < end && s.parts[at].firstMissing != 0; at++ {
	}
	if at < len(s.parts) {
		p.To = s.parts[at].from
	}
	for item := range v.items(p.From) {
		position := item.Position()
		if p.To != "" && position.Compare(p.To) >= 0 {
			break
		}
		if len(p.Items) > 0 && size+item.Size() > full {
			p.To = position
			break
		}
		size += item.Size()
		p.Items = append(p.Items, item)
	}
	return p, size
}

// replaced returns the keys of the pages that become obsolete once p is stored.
func (s *pages) replaced(p *record.Page) []string {
	live, gone := map[znode.Zxid]bool{}, map[znode.Zxid]bool{}
	for i, t := range s.parts {
		end := record.Position("")
		if i+1 < len(s.parts) {
			end = s.parts[i+1].from
		}
		inside := t.from.Compare(p.From) >= 0 && (p.To == "" || end != "" && end.Compare(p.To) <= 0)
		if inside {
			gone[t.page] = true
		} else {
			live[t.page] = true
		}
	}
	var keys []string
	for page := range gone {
		if page != 0 && !live[page] {
			keys = append(keys, record.PageKey(page))
		}
	}
	slices.Sort(keys)
	return keys
}

// items yields everything in the tree, ordered by position and starting at from.
func (v *View) items(from record.Position) iter.Seq[record.Item] {
	return func(yield func(record.Item) bool) {
		if from.Znode() && !v.walk(znode.Root, znode.Path(from), yield) {
			return
		}
		for _, s := range sortedKeys(v.sessions, from, record.PositionOfSession) {
			change := record.Change{Kind: record.SessionSet, ID: s.key, Session: v.sessions[s.key]}
			if !yield(record.Item{Change: change}) {
				return
			}
		}
		noted := map[record.Ephemeral]record.Change{}
		for e, d := range v.departures {
			noted[e] = record.Change{Kind: record.DepartureSet, Departure: d}
		}
		for e, a := range v.arrivals {
			noted[e] = record.Change{Kind: record.ArrivalSet, Arrival: a}
		}
		for _, e := range sortedKeys(noted, from, record.PositionOfEphemeral) {
			if !yield(record.Item{Change: e.key.About(noted[e.key])}) {
				return
			}
		}
	}
}

// positioned is a map key together with its position.
type positioned[K any] struct {
	key K
	at  record.Position
}

// sortedKeys returns the keys of m at or after from, ordered by position.
func sortedKeys[K comparable, V any](
	m map[K]V, from record.Position, position func(K) record.Position,
) []positioned[K] {
	all := make([]positioned[K], 0, len(m))
	for k := range m {
		if p := position(k); p.Compare(from) >= 0 {
			all = append(all, positioned[K]{k, p})
		}
	}
	slices.SortFunc(all, func(a, b positioned[K]) int { return a.at.Compare(b.at) })
	return all
}

// walk yields the znode at p and its descendants, skipping those before from. It returns false if yield did.
func (v *View) walk(p, from znode.Path, yield func(record.Item) bool) bool {
	n := v.nodes[p]
	if n == nil {
		return true
	}
	if record.PositionOf(p).Compare(record.PositionOf(from)) >= 0 {
		if !yield(record.Item{Change: record.Change{Path: p}, Node: &n.Node.Node, Creates: n.Creates, Pzxid: n.Pzxid}) {
			return false
		}
		from = ""
	}
	// Skip the children that sort before the next component of from.
	first := ""
	if rest, ok := strings.CutPrefix(string(from), strings.TrimSuffix(string(p), "/")+"/"); ok {
		first, _, _ = strings.Cut(rest, "/")
	}
	for name := range n.children.from(first) {
		if !v.walk(p.Child(string(name)), from, yield) {
			return false
		}
		from = ""
	}
	return true
}
