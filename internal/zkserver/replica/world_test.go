package replica_test

import (
	"bytes"
	"cmp"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/internal/zkserver/replica"
	"github.com/hquorum/hquorum/internal/zkserver/tree"
	"github.com/hquorum/hquorum/shim/store"
	"github.com/hquorum/hquorum/shim/znode"
)

// world is a fake store that remembers every change.
type world struct {
	t       testing.TB
	rev     store.Revision
	keys    map[store.Key]store.KV
	changes []store.Change
}

// newWorld holds the built-in znodes, at revision 1.
func newWorld(t testing.TB) *world {
	w := &world{t: t, keys: map[store.Key]store.KV{}}
	birth := replica.NewTree()
	ops := slices.Collect(birth.Pages())
	w.write(append(ops, birth.First(time.Unix(1000, 0), 0)...)...)
	return w
}

// write applies ops in one revision.
func (w *world) write(ops ...store.Op) store.Change {
	w.rev++
	c := store.Change{Revision: w.rev}
	for _, op := range ops {
		if op.Delete {
			delete(w.keys, op.Key)
		} else {
			w.keys[op.Key] = store.KV{Key: op.Key, Value: op.Value, ModRevision: w.rev, Lease: op.Lease}
		}
		c.Events = append(c.Events, store.Event(op))
	}
	w.changes = append(w.changes, c)
	return c
}

// load is what Replica.Load asks for.
func (w *world) load(each func(store.KV) error) (store.Revision, error) {
	for _, key := range slices.Sorted(maps.Keys(w.keys)) {
		if err := each(w.keys[key]); err != nil {
			return 0, err
		}
	}
	return w.rev, nil
}

// tiny is so little that pages are written all the time.
var tiny = replica.Sizes{Log: 400, Page: 300}

// plan makes a record of requests against what r shows; without Txns if nothing changes.
func plan(r *replica.Replica, sizes replica.Sizes, requests ...tree.Request) (rec *record.Record, ops []store.Op, results []tree.Result) {
	r.View(func(v *replica.View) {
		head, _ := v.Head()
		b := tree.NewBatch(v, head.Zxid+1, tree.Limits{Bytes: 1 << 30, Registrations: 1 << 20})
		b.Noted = noted
		for _, q := range requests {
			result, _ := b.Add(q)
			results = append(results, result)
		}
		rec = &record.Record{Head: head, Before: head.Zxid, Txns: b.Txns()}
		rec.Zxid += znode.Zxid(len(rec.Txns))
		rec.Number++
		if len(rec.Txns) > 0 {
			ops = append(replica.Ops(rec, b.Registrations()),
				v.Checkpoint(rec.Zxid, nil, store.Limits{Ops: 100, Bytes: 1 << 30}, sizes)...)
		}
	})
	return rec, ops, results
}

// noted are the ephemeral znodes below /c, and those of that name.
func noted(p znode.Path) bool { return strings.Contains(string(p), "/c") }

// do plans requests, stores them, and applies them to p, which has seen everything.
func (w *world) do(p *probe, requests ...tree.Request) []tree.Result {
	w.t.Helper()
	rec, ops, results := plan(p.Replica, tiny, requests...)
	if len(rec.Txns) == 0 {
		return results
	}
	if err := p.Apply(w.write(ops...), rec, p.answer); err != nil {
		w.t.Fatal(err)
	}
	return results
}

// must is do for ops of the server itself that succeed.
func (w *world) must(p *probe, ops ...tree.Op) {
	w.t.Helper()
	for _, r := range w.do(p, internal(ops...)...) {
		if r.Err != nil {
			w.t.Fatalf("%#v: %v", r.Op, r.Err)
		}
	}
}

// outgrow writes so much that the log no longer goes back to where late is.
func (w *world) outgrow(p, late *probe) {
	w.t.Helper()
	for range 200 {
		first := slices.MinFunc(slices.Collect(maps.Keys(w.keys)), func(a, b store.Key) int {
			return cmp.Compare(logged(a), logged(b))
		})
		if record.ZxidOf(string(first)) > late.Zxid() {
			return
		}
		w.must(p, tree.NoOp{})
	}
	w.t.Fatal("the log is never cut")
}

// logged sorts what is no record behind all that is.
func logged(key store.Key) string {
	if strings.HasPrefix(string(key), record.LogPrefix) {
		return string(key)
	}
	return "~"
}

// see applies a change as one that another server has made.
func (p *probe) see(t testing.TB, c store.Change) {
	t.Helper()
	var rec *record.Record
	for _, e := range c.Events {
		if strings.HasPrefix(string(e.Key), record.LogPrefix) && !e.Delete {
			var err error
			if rec, err = record.DecodeRecord(e.Value); err != nil {
				t.Fatal(err)
			}
		}
	}
	if err := p.Apply(c, rec, nil); err != nil {
		t.Fatal(err)
	}
}

func internal(ops ...tree.Op) []tree.Request {
	requests := make([]tree.Request, len(ops))
	for i, op := range ops {
		requests[i] = tree.Request{Internal: true, Op: op, Now: 1000}
	}
	return requests
}

func create(p znode.Path) tree.Op {
	return tree.Create{Path: p, Data: []byte(p), ACL: znode.OpenACL}
}

// createFor makes an ephemeral znode: a Request, because it needs a session.
func createFor(id znode.SessionID, p znode.Path) tree.Request {
	return tree.Request{Session: id, Identity: anyone{}, Op: tree.Create{
		Path: p, ACL: znode.OpenACL, Mode: znode.ModeEphemeral,
	}}
}

type anyone struct{}

func (anyone) Allow([]znode.ACL, znode.Perms) bool      { return true }
func (anyone) User() string                             { return "" }
func (anyone) Fix(acl []znode.ACL) ([]znode.ACL, error) { return acl, nil }

func open(id znode.SessionID) tree.Op {
	return tree.OpenSession{ID: id, Session: record.Session{Timeout: 1}}
}

func setData(p znode.Path, data string) tree.Op {
	return tree.SetData{Path: p, Data: []byte(data), Version: -1}
}
func remove(p znode.Path) tree.Op  { return tree.Delete{Path: p, Version: -1} }
func multi(ops ...tree.Op) tree.Op { return tree.Multi{Ops: ops} }

// probe is a replica whose hooks write a diary.
type probe struct {
	*replica.Replica
	log    bytes.Buffer
	diary  []string
	events []fired
	left   []string // of whom a departure was told
	// replaced are the last zxids of the trees that have replaced another one.
	replaced []znode.Zxid
}

type fired struct {
	typ       znode.EventType
	path      znode.Path
	zxid      znode.Zxid
	acl, pacl string
}

var names = map[znode.EventType]string{
	znode.EventCreated: "created", znode.EventDeleted: "deleted",
	znode.EventDataChanged: "changed", znode.EventChildrenChanged: "children",
}

func newProbe() *probe {
	p := &probe{}
	p.Replica = replica.New(zerolog.New(io.Writer(&p.log)), replica.Hooks{
		Event: func(typ znode.EventType, path znode.Path, zxid znode.Zxid, acl, parentACL []znode.ACL) {
			p.diary = append(p.diary, names[typ]+" "+string(path))
			p.events = append(p.events, fired{typ, path, zxid, fmt.Sprint(acl), fmt.Sprint(parentACL)})
		},
		Session: func(id znode.SessionID, rec *record.Session) {
			what := "put"
			if rec == nil {
				what = "gone"
			}
			p.diary = append(p.diary, fmt.Sprintf("session %d %s", id, what))
		},
		Replaced: func(v *replica.View) { p.replaced = append(p.replaced, v.Zxid()) },
		Departed: func(s record.Ephemeral, d *record.Departure) {
			p.diary = append(p.diary, "departed "+string(s.Path))
			p.left = append(p.left, fmt.Sprintf("%+v %+v", s, *d))
		},
	})
	return p
}

// answer writes into the diary when which transaction is answered.
func (p *probe) answer(i int, _ []*tree.Node) {
	if i >= 0 {
		p.diary = append(p.diary, fmt.Sprint("done ", i))
	}
}

// loaded returns a probe that has loaded w.
func loaded(t testing.TB, w *world) *probe {
	t.Helper()
	p := newProbe()
	if err := p.Load(w.load); err != nil {
		t.Fatal(err)
	}
	return p
}

// expect compares the diary since the last call.
func (p *probe) expect(t testing.TB, want ...string) {
	t.Helper()
	if !slices.Equal(p.diary, want) {
		t.Errorf("diary\n  %q, want\n  %q", p.diary, want)
	}
	p.diary, p.events = nil, nil
}

func (p *probe) node(path znode.Path) *tree.Node {
	var n *tree.Node
	p.View(func(v *replica.View) { n = v.Node(path) })
	return n
}

func (p *probe) children(path znode.Path) []string {
	var names []string
	p.View(func(v *replica.View) { names = v.Children(path) })
	return names
}

// dump describes the whole tree as a View shows it, one line a fact.
func (p *probe) dump() []string {
	var out []string
	p.View(func(v *replica.View) {
		var walk func(path znode.Path)
		walk = func(path znode.Path) {
			n := v.Node(path)
			out = append(out, fmt.Sprintf("%s %q %v %+v creates %d all %d", path, n.Data, n.ACL, n.Stat(), n.Creates, v.AllChildrenNumber(path)))
			for _, name := range v.Children(path) {
				walk(path.Child(name))
			}
		}
		walk(znode.Root)
		for id, s := range v.Sessions() {
			out = append(out, fmt.Sprintf("session %d %+v", id, *s))
		}
		for _, id := range v.EphemeralOwners() {
			out = append(out, fmt.Sprintf("ephemerals %d %v", id, v.Ephemerals(id)))
		}
		for path := range v.Containers() {
			out = append(out, "container "+string(path))
		}
		for path := range v.TTLs() {
			out = append(out, "ttl "+string(path))
		}
		for s, d := range v.Departures() {
			out = append(out, fmt.Sprintf("departure %+v %+v", s, *d))
		}
		for s, a := range v.Arrivals() {
			out = append(out, fmt.Sprintf("arrival %+v %+v", s, *a))
		}
		head, _ := v.Head()
		out = append(out, fmt.Sprintf("head %+v", head))
		out = append(out, fmt.Sprintf("counts %d %d %d %d", v.NodeCount(), v.EphemeralCount(), v.SessionCount(), v.DataSize()))
	})
	slices.SortStableFunc(out, cmp.Compare[string])
	return out
}

// same fails unless two probes show the same tree.
func same(t testing.TB, what string, a, b *probe) {
	t.Helper()
	if a.Digest() != b.Digest() {
		t.Errorf("%s: the digests are %v and %v; want the same", what, a.Digest(), b.Digest())
	}
	da, db := a.dump(), b.dump()
	for i := range max(len(da), len(db)) {
		var la, lb string
		if i < len(da) {
			la = da[i]
		}
		if i < len(db) {
			lb = db[i]
		}
		if la != lb {
			t.Fatalf("%s: the trees differ\n  %s\n  %s", what, la, lb)
		}
	}
}
