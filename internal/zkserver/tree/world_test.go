package tree_test

import (
	"errors"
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

var plenty = tree.Limits{Bytes: 1 << 30, Registrations: 1 << 20}

// world is a tree in memory, against which batches are planned and to which they are applied.
type world struct {
	t      testing.TB
	tree   *replica.Replica
	events []event
	// far applies the transactions as another server would read them from the log.
	far bool
	now int64 // of alice's requests
}

type event struct {
	zxid      znode.Zxid
	typ       znode.EventType
	path      znode.Path
	acl, pacl string // pacl is the parent's ACL
}

// complaints fails the test if the tree logs a problem.
type complaints struct{ testing.TB }

func (c complaints) Write(line []byte) (int, error) {
	c.Errorf("the tree says %s", line)
	return len(line), nil
}

// newTree returns a new world with additional znodes, which must be at the top level.
func newTree(t testing.TB, more ...record.Item) *world {
	w := &world{t: t, now: 1}
	w.tree = replica.New(zerolog.New(complaints{t}), replica.Hooks{
		Event: func(typ znode.EventType, path znode.Path, zxid znode.Zxid, acl, parentACL []znode.ACL) {
			w.events = append(w.events, event{zxid, typ, path, text(acl), text(parentACL)})
		},
	})
	birth := replica.NewTree()
	ops := slices.Collect(birth.Pages())
	for i, item := range more {
		page := record.Page{From: item.Position(), To: item.Position() + "/", Items: []record.Item{item}}
		ops = append(ops, store.Op{Key: store.Key(record.PageKey(znode.Zxid(100 + i))), Value: page.Append(nil)})
	}
	ops = append(ops, birth.First(time.Unix(0, 0), 1000)...)
	slices.SortFunc(ops, func(a, b store.Op) int { return strings.Compare(string(a.Key), string(b.Key)) })
	err := w.tree.Load(func(each func(store.KV) error) (store.Revision, error) {
		for _, op := range ops {
			if err := each(store.KV{Key: op.Key, Value: op.Value, ModRevision: 1}); err != nil {
				return 0, err
			}
		}
		return 1, nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return w
}

const (
	alice   user            = "alice"
	session znode.SessionID = 0x1000000000000001
	other   znode.SessionID = 0x1000000000000002
)

// newWorld is newTree with two sessions.
func newWorld(t testing.TB, more ...record.Item) *world {
	w := newTree(t, more...)
	for _, id := range []znode.SessionID{session, other} {
		w.must(tree.Request{Internal: true, Op: tree.OpenSession{ID: id, Session: record.Session{Timeout: 30000, Epoch: 1}}})
	}
	return w
}

// view returns the tree, which only land changes.
func (w *world) view() (v *replica.View) {
	w.tree.View(func(is *replica.View) { v = is })
	return v
}

func (w *world) next() znode.Zxid { return w.tree.Zxid() + 1 }

// land applies a batch to the tree, and returns its completed results.
func (w *world) land(b *tree.Batch, results []tree.Result) []tree.Result {
	w.t.Helper()
	results = slices.Clone(results)
	rec := &record.Record{Head: record.Head{Zxid: b.Next() - 1}, Before: w.tree.Zxid(), Txns: b.Txns()}
	if len(rec.Txns) == 0 {
		return results
	}
	if rec.First() != w.next() {
		w.t.Fatalf("the first zxid is %d, and the last one was %d", rec.First(), rec.Before)
	}
	if w.far {
		var err error
		if rec, err = record.DecodeRecord(rec.Append(nil)); err != nil {
			w.t.Fatal(err)
		}
	}
	next := 0
	err := w.tree.Apply(store.Change{Revision: w.tree.Revision() + 1}, rec, func(i int, nodes []*tree.Node) {
		if i < 0 {
			return
		}
		for !results[next].Logged {
			next++
		}
		results[next] = tree.Answer(results[next].Op, &rec.Txns[i], nodes)
		next++
	})
	if err != nil {
		w.t.Fatal(err)
	}
	if slices.ContainsFunc(results, func(r tree.Result) bool { return r.Logged }) {
		w.t.Fatalf("%d transactions do not answer all of %+v", len(rec.Txns), results)
	}
	return results
}

// request returns a request from alice.
func (w *world) request(op tree.Op) tree.Request {
	return tree.Request{Session: session, Epoch: 1, Identity: alice, Now: w.now, Op: op}
}

// plan adds requests to a new batch.
func (w *world) plan(list ...tree.Request) (*tree.Batch, []tree.Result) {
	w.t.Helper()
	b := tree.NewBatch(w.view(), w.next(), plenty)
	return b, w.add(b, list...)
}

// add adds requests, which must fit, to b.
func (w *world) add(b *tree.Batch, list ...tree.Request) []tree.Result {
	w.t.Helper()
	results := make([]tree.Result, len(list))
	for i, r := range list {
		var ok bool
		if results[i], ok = b.Add(r); !ok {
			w.t.Fatalf("%#v does not fit", r.Op)
		}
	}
	return results
}

// planned is plan for alice's ops.
func (w *world) planned(ops ...tree.Op) (*tree.Batch, []tree.Result) {
	w.t.Helper()
	return w.plan(w.requests(ops...)...)
}

func (w *world) requests(ops ...tree.Op) []tree.Request {
	list := make([]tree.Request, len(ops))
	for i, op := range ops {
		list[i] = w.request(op)
	}
	return list
}

func (w *world) run(r tree.Request) tree.Result {
	w.t.Helper()
	return w.land(w.plan(r))[0]
}

func (w *world) must(r tree.Request) tree.Result {
	w.t.Helper()
	result := w.run(r)
	if result.Err != nil {
		w.t.Fatalf("%#v: %v", r.Op, result.Err)
	}
	return result
}

// do runs ops from alice one after the other. All must succeed.
func (w *world) do(ops ...tree.Op) {
	w.t.Helper()
	for _, op := range ops {
		w.must(w.request(op))
	}
}

func (w *world) node(p znode.Path) *tree.Node {
	w.t.Helper()
	n := w.view().Node(p)
	if n == nil {
		w.t.Fatalf("%s does not exist", p)
	}
	return n
}

// user is an identity with a name. An ACL entry of scheme "user" grants its permissions to the user of that
// name. An ACL with scheme "bad" is invalid.
type user string

var errFix = errors.New("fix")

func (u user) Allow(acl []znode.ACL, perms znode.Perms) bool {
	for _, a := range acl {
		if a.Perms&perms != 0 && (a.ID == znode.Anyone || a.ID == znode.ID{Scheme: "user", ID: string(u)}) {
			return true
		}
	}
	return false
}

func (u user) User() string { return string(u) }

func (u user) Fix(acl []znode.ACL) ([]znode.ACL, error) {
	if len(acl) == 0 {
		return nil, errFix
	}
	for _, a := range acl {
		if a.ID.Scheme == "bad" {
			return nil, errFix
		}
	}
	return acl, nil
}

func only(name string, perms znode.Perms) []znode.ACL {
	return []znode.ACL{{Perms: perms, ID: znode.ID{Scheme: "user", ID: name}}}
}

func internal(op tree.Op) tree.Request { return tree.Request{Internal: true, Op: op} }

// by returns r as a request of another session.
func by(id znode.SessionID, r tree.Request) tree.Request {
	r.Session = id
	return r
}

func create(p znode.Path) tree.Create {
	return tree.Create{Path: p, ACL: znode.OpenACL, Data: []byte(p)}
}

func createMode(p znode.Path, m znode.CreateMode) tree.Create {
	c := create(p)
	c.Mode = m
	return c
}

func createKind(p znode.Path, k tree.CreateKind, m znode.CreateMode, ttl int64) tree.Create {
	c := createMode(p, m)
	c.Kind, c.TTL = k, ttl
	return c
}

func withACL(c tree.Create, acl []znode.ACL) tree.Create {
	c.ACL = acl
	return c
}

func everything(znode.Path) bool { return true }
