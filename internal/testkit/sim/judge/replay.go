package judge

import (
	"bytes"
	"fmt"
	"maps"
	"slices"
	"sort"
	"strings"
	"time"

	"github.com/hquorum/hquorum/internal/testkit/wire"
)

// This file replays the servers' log against the model of ZooKeeper. It matches each transaction with the request that
// caused it, and checks the stored pages and departures.

// bound is the end of a record. Servers advance from one bound to the next.
type bound struct {
	revision, zxid int64
	seq            Seq
	at             time.Duration
	events         bool // the record causes events
}

// replay reads the log and rebuilds the tree's history from the requests. It reports whether it
// could explain every transaction.
func (j *court) replay() bool {
	next, last := int64(0), int64(0)
	for i := range j.h.Changes {
		c := &j.h.Changes[i]
		at := Violation{Property: "P1", Seq: c.Seq}
		revision := next - 1
		if !c.Journal {
			if c.Revision < next {
				j.find(at, "the store reports revision %d after %d", c.Revision, next-1)
				return false
			}
			revision, next = c.Revision, c.Revision+1
		}
		s, err := decodeChange(*c)
		if err != nil {
			j.find(at, "revision %d: %v", c.Revision, err)
			return false
		}
		if !j.pages(c, s.pages) {
			return false
		}
		if s.log == nil || !c.Journal && j.transferred(s.log) {
			continue
		}
		if s.log.before != last || len(s.log.txns) == 0 || s.log.txns[0].zxid <= last {
			j.find(at, "revision %d has %d transactions up to %#x, after %#x; the last one was %#x",
				c.Revision, len(s.log.txns), s.log.zxid, s.log.before, last)
			return false
		}
		if last == 0 && !j.checkInitialTree(c) {
			return false
		}
		events := len(j.events)
		for k := range s.log.txns {
			t := &s.log.txns[k]
			if !j.transaction(c, t) {
				return false
			}
			if c.Journal {
				j.journal = append(j.journal, *t)
			}
		}
		last = s.log.zxid
		j.bounds = append(j.bounds, bound{revision, last, c.Seq, c.At, len(j.events) > events})
	}
	for _, c := range j.calls {
		l := j.lives[c.conn.Session]
		switch {
		case !c.done() || c.taken != 0:
		case c.op.Code == wire.CloseSession && l != nil && l.ended != 0 && l.ended < c.reply.Seq: // it ended earlier
		default:
			j.find(blame("P1", c), "%v was acknowledged at zxid %#x, where the log knows nothing of it", c.op.Code,
				c.zxid())
		}
	}
	return len(j.violations) == 0
}

// transferred removes from a stored record the transactions that were already seen in a journal,
// and reports whether none are left.
func (j *court) transferred(l *logRecord) bool {
	if len(j.journal) == 0 {
		return false
	}
	for len(l.txns) > 0 && len(j.journal) > 0 && sameTxn(l.txns[0], j.journal[0]) {
		l.before = l.txns[0].zxid
		l.txns, j.journal = l.txns[1:], j.journal[1:]
	}
	return len(l.txns) == 0
}

func sameTxn(a, b txn) bool {
	return a.zxid == b.zxid && a.time == b.time && a.session == b.session &&
		slices.EqualFunc(a.steps, b.steps, sameStep)
}

// zxidAt returns the last zxid at a revision.
func (j *court) zxidAt(rev int64) int64 {
	i := sort.Search(len(j.bounds), func(i int) bool { return j.bounds[i].revision > rev })
	if i == 0 {
		return 0
	}
	return j.bounds[i-1].zxid
}

// checkInitialTree checks that the initial tree has exactly the built-in znodes (class DataTree).
func (j *court) checkInitialTree(c *Change) bool {
	readable := []wire.ACL{{Perms: wire.PermRead, Scheme: "world", ID: "anyone"}}
	want := map[string]*node{
		"/": {acl: open}, "/zookeeper": {acl: open}, "/zookeeper/quota": {acl: open},
		"/zookeeper/config": {acl: readable, aversion: -1},
	}
	born := j.tree.at(0)
	for p, n := range want {
		n.data = []byte{}
		if got := born.get(p); got == nil || !same(got, n) {
			j.find(Violation{Property: "P1", Seq: c.Seq, Path: p}, "not born as it should be")
			return false
		}
	}
	if n := len(born.paths()); n != len(want) {
		j.find(Violation{Property: "P1", Seq: c.Seq}, "%d znodes were born, not %d", n, len(want))
		return false
	}
	return true
}

// transaction replays one transaction of the log.
func (j *court) transaction(c *Change, t *txn) bool {
	if t.refused {
		return true
	}
	fail := func(property, path, format string, args ...any) bool {
		j.find(Violation{Property: property, Seq: c.Seq, Path: path, Session: t.session}, format, args...)
		return false
	}
	var effects []step // on znodes
	ends := int64(0)   // the session that ends
	for _, s := range t.steps {
		switch s.kind {
		case created, deleted, dataSet, aclSet:
			effects = append(effects, s)
		case sessionEnded:
			ends = s.owner
			if !j.alive(ends) {
				return fail("P13", "", "session %#x ends at %#x, which does not live", ends, t.zxid)
			}
		case sessionSet:
			if why := j.begin(c, &s, s.owner == t.session, len(effects) > 0); why != "" {
				return fail("P13", "", "%s at %#x", why, t.zxid)
			}
		default:
		}
	}
	before := j.tree.at(t.zxid - 1)
	d := before.draft(t.zxid)
	d.time = t.time
	call := j.findRequest(c, before, t, effects, ends)
	switch {
	case call != nil:
		x := d.do(call.who(), call.op)
		if call.answered() {
			if diff := differs(call, x, j.loaded(call)); diff != "" {
				j.find(blame(violatedProperty(call.op), call), "%v of %q was acknowledged at %#x, but %s",
					call.op.Code, call.op.Path, t.zxid, diff)
				return false
			}
		}
		call.taken = t.zxid
	case ends != 0:
		d.do(actor{session: ends}, wire.Op{Code: wire.CloseSession})
	case len(effects) == 0:
		return true
	case t.session == 0 && len(effects) == 1 && effects[0].kind == deleted &&
		j.dueForReaping(before, effects[0].path, c.Time):
		d.remove(effects[0].path)
	default:
		return fail("P1", effects[0].path, "at %#x session %#x changes what nobody has asked for: %v", t.zxid,
			t.session, effects)
	}
	if !slices.EqualFunc(d.steps, effects, sameStep) {
		path := ""
		if len(effects) > 0 {
			path = effects[0].path
		}
		property := "P1"
		switch {
		case ends != 0:
			property = "P13"
		case call != nil && call.op.Code == wire.Multi:
			property = "P9"
		}
		return fail(property, path, "at %#x the log says %v, it should be %v", t.zxid, effects, d.steps)
	}
	if ends != 0 {
		l := j.lives[ends]
		l.ended, l.endedAt = c.Seq, c.At
	}
	d.commit()
	j.events = append(j.events, d.events...)
	if len(d.order) > 0 {
		j.stamps = append(j.stamps, t.zxid)
	}
	return true
}

// violatedProperty returns the property that a wrong answer to op violates.
func violatedProperty(op wire.Op) string {
	if op.Code == wire.Multi {
		return "P9"
	}
	return "P6"
}

// findRequest returns the request that caused a transaction, or nil if a server caused it.
func (j *court) findRequest(c *Change, before state, t *txn, effects []step, ends int64) *call {
	for _, x := range j.acked[t.zxid] {
		if x.conn.Session == t.session && x.taken == 0 {
			return x
		}
	}
	if len(t.steps) > 0 && len(effects) == 0 && ends == 0 {
		return nil // a server's bookkeeping; a multi that only checks has no steps
	}
	var candidates []*call
	var best *call
	for _, x := range j.pending[t.session] {
		l := j.lives[t.session]
		if x.sent.Seq > c.Seq {
			break
		}
		if x.taken != 0 || l == nil || l.ended != 0 || l.moved > x.conn.welcomed() ||
			(x.op.Code == wire.CloseSession) != (ends != 0) {
			continue
		}
		d := before.draft(t.zxid)
		d.time = t.time
		if !succeeded(x.op, d.do(x.who(), x.op)) || !slices.EqualFunc(d.steps, effects, sameStep) {
			continue
		}
		candidates = append(candidates, x)
		if best == nil && j.skips(x, t.zxid) == nil {
			best = x
		}
	}
	if best == nil && len(candidates) > 0 {
		best = candidates[0]
	}
	for _, x := range candidates {
		x.doubt = x.doubt || len(candidates) > 1
	}
	return best
}

// dueForReaping reports whether a znode was due for removal by the server itself (class ContainerManager).
func (j *court) dueForReaping(s state, p string, now int64) bool {
	n := s.get(p)
	if n == nil || len(s.draft(0).names(p)) > 0 {
		return false
	}
	return n.owner == containerOwner && n.creates > 0 || n.ttl() > 0 && n.mtime+n.ttl() <= now
}

func sameStep(a, b step) bool {
	return a.kind == b.kind && a.path == b.path && bytes.Equal(a.data, b.data) && (a.data == nil) == (b.data == nil) &&
		slices.Equal(a.acl, b.acl) && a.owner == b.owner
}

// same compares two znodes, ignoring the fields that depend on their children.
func same(a, b *node) bool {
	return bytes.Equal(a.data, b.data) && (a.data == nil) == (b.data == nil) && slices.Equal(a.acl, b.acl) &&
		a.czxid == b.czxid && a.mzxid == b.mzxid && a.ctime == b.ctime && a.mtime == b.mtime &&
		a.version == b.version && a.aversion == b.aversion && a.owner == b.owner
}

// String describes the step.
func (s step) String() string {
	var b strings.Builder
	switch s.kind {
	case created:
		fmt.Fprintf(&b, "create %s %s", s.path, showData(s.data))
		if s.owner != 0 {
			fmt.Fprintf(&b, " of %#x", s.owner)
		}
	case deleted:
		b.WriteString("delete " + s.path)
	case dataSet:
		fmt.Fprintf(&b, "set %s %s", s.path, showData(s.data))
	case aclSet:
		fmt.Fprintf(&b, "set the ACL of %s to %v", s.path, s.acl)
	case sessionSet:
		fmt.Fprintf(&b, "session %#x has epoch %d", s.owner, s.epoch)
	case sessionEnded:
		fmt.Fprintf(&b, "session %#x ends", s.owner)
	default:
		fmt.Fprintf(&b, "note %d on %s of %#x", s.kind, s.path, s.owner)
	}
	return b.String()
}

// pages checks that stored pages match the tree. The first pages define the initial tree.
func (j *court) pages(c *Change, pages []*page) bool {
	for _, p := range pages {
		if len(j.bounds) == 0 {
			for _, path := range slices.Sorted(maps.Keys(p.nodes)) {
				j.tree.put(path, 0, p.nodes[path])
			}
			continue
		}
		if path, ok := j.samePage(p); !ok {
			j.find(Violation{Property: "P19", Seq: c.Seq, Path: path},
				"revision %d has a page from %q to %q as of %#x, where %q is not as it was then",
				c.Revision, p.from, p.to, p.at, path)
			return false
		}
	}
	return true
}

// samePage reports whether a page matches the tree as it was then. If not, it returns a path that differs.
func (j *court) samePage(p *page) (path string, ok bool) {
	then := j.tree.at(p.at)
	for _, path := range then.paths() {
		key := pageOrderKey(path)
		inPage := key >= pageOrderKey(p.from) && (p.to == "" || key < pageOrderKey(p.to))
		if inPage != (p.nodes[path] != nil) {
			return path, false
		}
	}
	for path, got := range p.nodes {
		want := then.get(path)
		if want == nil || !same(got, want) || got.creates != want.creates || got.pzxid != want.pzxid {
			return path, false
		}
	}
	return "", true
}

// pageOrderKey returns a key that sorts paths as pages do: children come right after their parent.
func pageOrderKey(path string) string { return strings.ReplaceAll(path, "/", "\x00") }

// Causes of a stored departure.
const (
	causeClosed = 1 + iota
	causeExpired
	causeWithdrawn
	causeDeleted
	causeShimDied
)

// departures checks that the log records who created each ephemeral znode, and why it was deleted.
func (j *court) departures() {
	if !j.h.Noted {
		return
	}
	for _, c := range j.h.Changes {
		s, err := decodeChange(c)
		if err != nil || s.log == nil {
			continue // replay has reported any error
		}
		for i := range s.log.txns {
			j.checkTxnDepartures(&c, &s.log.txns[i])
		}
	}
}

// checkTxnDepartures checks the arrivals and departures of one transaction.
func (j *court) checkTxnDepartures(c *Change, t *txn) {
	type owned struct { // a transaction may delete a znode, create it and delete it again
		path  string
		owner int64
	}
	arrivals, departures, ends := map[string]int64{}, map[owned]byte{}, false
	for _, s := range t.steps {
		switch s.kind {
		case arrivalSet:
			arrivals[s.path] = s.owner
		case departureSet:
			departures[owned{s.path, s.owner}] = s.cause
		case sessionEnded:
			ends = true
		default:
		}
	}
	before, after := j.tree.at(t.zxid-1), j.tree.at(t.zxid)
	for _, s := range t.steps {
		v := Violation{Property: "P16", Seq: c.Seq, Path: s.path}
		switch was, is := before.get(s.path), after.get(s.path); {
		case s.kind == created && is != nil && is.ephemeral() && arrivals[s.path] != is.owner:
			j.find(v, "at %#x nobody says who made it", t.zxid)
		case s.kind != deleted || was == nil || !was.ephemeral():
		case !fits(departures[owned{s.path, was.owner}], ends, t.session == was.owner):
			j.find(v, "at %#x it goes with cause %d; its session ends: %v; its owner asks: %v", t.zxid,
				departures[owned{s.path, was.owner}], ends, t.session == was.owner)
		}
	}
}

// fits reports whether cause is right for a deletion. ends means that the transaction ends a session, and own that the
// znode's owner sent it.
func fits(cause byte, ends, own bool) bool {
	switch cause {
	case causeClosed, causeExpired, causeShimDied:
		return ends
	case causeWithdrawn:
		return !ends && own
	case causeDeleted:
		return !ends && !own
	}
	return false
}
