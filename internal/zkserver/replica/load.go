package replica

import (
	"bytes"
	"errors"
	"fmt"
	"slices"

	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/internal/zkserver/tree"
	"github.com/hquorum/hquorum/shim/store"
	"github.com/hquorum/hquorum/shim/znode"
)

// This file builds a tree from a full read of the store, and brings the replica up to date with it: by applying the
// records that it has missed if the log still has them, and otherwise by replacing the tree.

// ErrFormat means that the store has one key per znode, and must be converted first.
var ErrFormat = errors.New("the tree is in the format before the log")

// Load updates the tree from a full read of the store: it calls Read and then Adopt. load is usually Store.Load bound
// to a context. It must call each for every key, in key order, and return the revision at which it read them.
func (r *Replica) Load(load func(each func(store.KV) error) (store.Revision, error)) error {
	l, err := r.Read(load)
	if err == nil {
		r.Adopt(l, nil)
	}
	return err
}

// Loaded is the content of the store at one revision.
type Loaded struct {
	*loader
	rev      store.Revision
	startRev store.Revision // the tree's revision when Read began
}

// Zxid returns the last zxid in l.
func (l *Loaded) Zxid() znode.Zxid { return l.head.Zxid }

// Read reads the whole store without changing the tree. An error is either load's, or matches ErrFormat,
// record.ErrDamaged, record.ErrVersion or record.ErrRestoring.
func (r *Replica) Read(load func(each func(store.KV) error) (store.Revision, error)) (*Loaded, error) {
	started, l := r.Revision(), newLoader()
	l.from, l.checkFormat = r.Zxid(), r.CheckFormat
	rev, err := load(l.each)
	if err == nil {
		err = l.finish()
	}
	if err != nil {
		return nil, err
	}
	return &Loaded{l, rev, started}, nil
}

// SetJournal declares that the tree may be ahead of the store for as long as record.MetaKey names the journal with this
// id. Call it before applying any record from that journal.
func (r *Replica) SetJournal(id uint64) { r.journal = record.JournalMeta(id) }

// IgnoreJournal wraps the callback that Load passes to its argument, so that the load succeeds although the latest
// records may still be in a server's journal. Use it for readers that can do without those records.
func IgnoreJournal(each func(store.KV) error) func(store.KV) error {
	return func(kv store.KV) error {
		if kv.Key == record.MetaKey {
			if _, err := record.FormatOf(kv.Value); errors.Is(err, record.ErrJournal) {
				kv.Value = record.FormatMeta()
			}
		}
		return each(kv)
	}
}

// CheckFormat returns a nil error if this build can use a store whose record.MetaKey holds meta. journal is true if
// meta names this replica's journal, so that the store may lack records that the tree has.
func (r *Replica) CheckFormat(meta []byte) (journal bool, err error) {
	if r.journal != nil && bytes.Equal(meta, r.journal) {
		return true, nil
	}
	format, err := record.FormatOf(meta)
	if err == nil && format != record.Format {
		err = ErrFormat
	}
	return false, err
}

// Adopt updates the tree to l. If the log in l continues from the tree's last record, Adopt applies the missed records
// as Apply does. It calls answer, if not nil, for each record to get an Answer, which may be nil too. Otherwise Adopt
// replaces the tree and returns true. If the tree has advanced beyond l in the meantime, it stays as it is.
//
// The first replacement fires nothing. Later ones report the differences, all with the last zxid, in this order:
// departures (oldest first), deleted znodes (deepest first), created znodes (parents first), changed znodes, and
// parents whose counter alone shows that children were created and deleted.
func (r *Replica) Adopt(l *Loaded, answer func(*record.Record) Answer) (replaced bool) {
	defer r.waiters.wake()
	var next *View
	for !r.adopt(l, next, answer) {
		next = l.view(r) // slow, so it runs without the lock
	}
	r.loadMetadata(l)
	return next != nil
}

// loader builds a tree from the store: first from the pages, then from the changes in the log that the pages lack.
// Until it has finished, a znode may exist without its parent.
type loader struct {
	contents
	pages       pages
	pageKVs     []store.KV // the pages, in the order in which they were written
	log         []store.KV
	head        record.Head
	headRev     store.Revision
	metadata    []store.Event // keys outside the log, such as the servers and their secret
	recentHeads []record.Head // the heads of the records in the log
	from        znode.Zxid    // the tree's last zxid when Read began; 0 if there was no tree
	hasMeta     bool
	journal     bool // the store may lack records that the tree has
	checkFormat func(meta []byte) (journal bool, err error)
	missed      []*record.Record
	format1Keys bool // the store has keys in format 1
}

func newLoader() *loader { return &loader{contents: newContents(), pages: pages{parts: []part{{}}}} }

func (l *loader) each(kv store.KV) error {
	var err error
	switch kind, _, _ := record.ParseKey(string(kv.Key)); kind {
	case record.KindMeta:
		l.hasMeta = true
		l.journal, err = l.checkFormat(kv.Value)
	case record.KindHead:
		l.headRev = kv.ModRevision
		if l.head, err = record.DecodeHead(kv.Value); err != nil {
			return unreadable(kv.Key, err)
		}
	case record.KindRecord:
		l.log = append(l.log, kv)
	case record.KindPage:
		l.pageKVs = append(l.pageKVs, kv)
	case record.KindServer, record.KindRelay, record.KindTurn, record.KindSource, record.KindReturn,
		record.KindProvenance:
		l.metadata = append(l.metadata, store.Event{Key: kv.Key, Value: kv.Value})
	default:
		l.format1Keys = l.format1Keys || record.IsFormat1(string(kv.Key))
	}
	if errors.Is(err, record.ErrCorrupt) {
		return unreadable(kv.Key, err)
	}
	if err != nil {
		return fmt.Errorf("%s: %w", kv.Key, err)
	}
	return nil
}

// finish checks and decodes the pages, and then replays the log.
func (l *loader) finish() error {
	if hasHead := l.headRev != 0; hasHead != l.hasMeta || hasHead != (len(l.log) > 0) {
		return fmt.Errorf("%w: %s, %s or the log is missing", record.ErrDamaged, record.MetaKey, record.HeadKey)
	}
	for _, kv := range l.pageKVs {
		p, err := record.DecodePageHead(kv.Value)
		if err != nil {
			return unreadable(kv.Key, err)
		}
		l.pages.addPage(record.ZxidOf(string(kv.Key)), &p)
	}
	l.reserve()
	if i := slices.IndexFunc(l.pages.parts, func(t part) bool { return t.page == 0 }); i >= 0 && len(l.log) > 0 {
		return fmt.Errorf("%w: there is no page with %q", record.ErrDamaged, l.pages.parts[i].from)
	}
	for _, kv := range l.pageKVs {
		name := record.ZxidOf(string(kv.Key))
		err := record.DecodePage(kv.Value, func(i *record.Item) {
			if l.pages.parts[l.pages.find(i.Position())].page == name {
				l.put(i)
			}
		})
		if err != nil {
			return unreadable(kv.Key, err)
		}
	}
	l.pageKVs = nil
	return l.replay()
}

// reserve makes room for as many znodes as the stored bytes suggest, because growing a large map is slow.
func (l *loader) reserve() {
	const usualBytes, maxZnodes = 150, 1 << 20
	size := 0
	for _, kv := range slices.Concat(l.pageKVs, l.log) {
		size += len(kv.Value)
	}
	n := min(size/usualBytes, maxZnodes)
	l.nodes, l.added = make(map[znode.Path]*node, n), make([]entry, 0, n)
}

func unreadable(key store.Key, err error) error {
	return fmt.Errorf("%w: %s: %w", record.ErrDamaged, key, err)
}

// replay applies the log.
func (l *loader) replay() error {
	var last znode.Zxid
	for i, kv := range l.log {
		r, err := record.DecodeRecord(kv.Value)
		switch {
		case err != nil:
			return unreadable(kv.Key, err)
		case i > 0 && r.Before != last:
			return fmt.Errorf("%w: a record is missing between 0x%x and 0x%x", record.ErrDamaged, int64(last),
				int64(r.Before))
		}
		last = r.Zxid
		l.recentHeads = append(l.recentHeads, r.Head)
		if l.from != 0 && r.Zxid > l.from {
			l.missed = append(l.missed, r)
		}
		l.pages.addRecord(r.Zxid, len(kv.Value))
		zxid := r.First()
		for j := range r.Txns {
			t := &r.Txns[j]
			for k := range t.Changes {
				l.applyChange(&t.Changes[k], zxid, t.Time)
			}
			zxid++
		}
	}
	if len(l.log) > 0 && last != l.head.Zxid {
		return fmt.Errorf("%w: the log ends at 0x%x, and not at 0x%x", record.ErrDamaged, int64(last),
			int64(l.head.Zxid))
	}
	l.log = nil
	return nil
}

// recordsAfter returns the records that follow h, which must be the tree's head when Read began, or a later one. ok is
// false if the log does not contain h.
func (l *loader) recordsAfter(h record.Head) (records []*record.Record, ok bool) {
	if h != l.head && !slices.Contains(l.recentHeads, h) {
		return nil, false
	}
	at := slices.IndexFunc(l.missed, func(r *record.Record) bool { return r.Zxid > h.Zxid })
	if at < 0 {
		return nil, true
	}
	return l.missed[at:], true
}

// pageLacks reports whether the page that holds p lacks the change at zxid. If so, it marks that part as changed.
func (l *loader) pageLacks(p record.Position, zxid znode.Zxid) bool {
	holder := &l.pages.parts[l.pages.find(p)]
	if holder.includedZxid >= zxid {
		return false
	}
	holder.markChanged(zxid)
	return true
}

// applyChange applies c only to the parts whose pages lack it. One page may hold a znode from before the change, while
// another holds its parent from after it.
func (l *loader) applyChange(c *record.Change, zxid znode.Zxid, now int64) {
	switch c.Kind {
	case record.ZnodeCreated, record.ZnodeDeleted:
		created := c.Kind == record.ZnodeCreated
		if l.pageLacks(record.PositionOf(c.Path), zxid) {
			if created {
				n := tree.NewNode(c, zxid, now)
				l.add(c.Path, &n)
			} else {
				l.remove(c.Path)
			}
		}
		if parent := l.nodes[c.Path.Parent()]; l.pageLacks(record.PositionOf(c.Path.Parent()), zxid) && parent != nil {
			if parent.Pzxid = zxid; created {
				parent.Creates++
			}
		}
	case record.DataSet, record.ACLSet:
		n := l.nodes[c.Path]
		switch {
		case !l.pageLacks(record.PositionOf(c.Path), zxid) || n == nil:
		case c.Kind == record.DataSet:
			n.SetData(c.Data, zxid, now)
		default:
			n.SetACL(c.ACL)
		}
	default:
		if l.pageLacks(c.Position(), zxid) {
			l.set(c)
		}
	}
}

// adopt updates the tree to l. next is the View built from l, or nil. adopt returns false if it needs next and next is
// nil.
func (r *Replica) adopt(l *Loaded, next *View, answer func(*record.Record) Answer) (done bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	old := r.view
	if l.rev < old.rev && l.rev >= l.startRev {
		return true
	}
	if r.loaded && l.journal && l.head.Zxid < old.head.Zxid {
		l.pages.markAllChanged(l.head.Zxid+1, old.head.Zxid) // conservative: only some parts have changed
		old.pages, old.headRev, old.rev = l.pages, l.headRev, max(l.rev, old.rev)
		r.publish()
		return true
	}
	missed, ok := l.recordsAfter(old.head)
	switch {
	case r.loaded && ok:
		r.replayMissed(missed, answer)
	case next == nil:
		return false
	default:
		defer r.fireDifference(old, next, !r.loaded)
		r.view, r.recentHeads = next, nil
		r.digests.clear()
		for _, h := range l.recentHeads[max(len(l.recentHeads)-minRecentHeads, 0):] {
			r.addRecent(h)
		}
	}
	v := r.view
	v.pages, v.head, v.headRev, v.rev = l.pages, l.head, l.headRev, max(l.rev, v.rev)
	r.loaded, r.format1Keys = true, l.format1Keys
	r.digests.add(v.Digest())
	r.publish()
	return true
}

// replayMissed applies the records that the replica has missed.
func (r *Replica) replayMissed(missed []*record.Record, answer func(*record.Record) Answer) {
	for _, rec := range missed {
		var answerRecord Answer
		if answer != nil {
			answerRecord = answer(rec)
		}
		r.applyRecord(rec, answerRecord)
		r.addRecent(rec.Head)
		r.digests.add(record.Digest{Zxid: rec.Zxid, Sum: r.view.digest})
	}
}

// loadMetadata replaces the state of all keys outside the log, even if the tree is ahead of l.
func (r *Replica) loadMetadata(l *Loaded) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.MarkSeen(l.rev)
	r.servers, r.secret, r.provenance = map[string]string{}, nil, record.Provenance{}
	r.turns.Store(nil)
	has := func(key store.Key) bool {
		return slices.ContainsFunc(l.metadata, func(e store.Event) bool { return e.Key == key })
	}
	if !has(record.SourceKey) {
		r.source.Store(nil)
	}
	if !has(record.ReturnKey) {
		r.formerEnsemble.Store(nil)
	}
	for i := range l.metadata {
		r.applyMetadata(&l.metadata[i])
	}
}

// fireDifference reports the differences between two trees to the hooks, unless this is the first load.
func (r *Replica) fireDifference(old, next *View, first bool) {
	if first {
		return
	}
	r.hooks.Replaced(next)
	d := compare(old, next)
	for _, s := range d.departed {
		r.hooks.Departed(s, next.departures[s])
	}
	for _, p := range d.aclChanged {
		r.hooks.ACL(p)
	}
	d.fire(r.hooks.Event)
	for _, s := range d.sessions {
		r.hooks.Session(s.id, s.rec)
	}
}
