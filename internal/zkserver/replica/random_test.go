package replica_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/internal/zkserver/replica"
	"github.com/hquorum/hquorum/internal/zkserver/tree"
	"github.com/hquorum/hquorum/shim/znode"
)

// life makes random batches of everything that a tree may go through.
type life struct {
	rnd  *rand.Rand
	w    *world
	view *probe // has seen everything
	now  int64
}

const sessions = 3

func (l *life) path() znode.Path {
	p := znode.Root
	for range 1 + l.rnd.IntN(3) {
		p = p.Child([]string{"a", "b", "c", "rs"}[l.rnd.IntN(4)])
	}
	return p
}

func (l *life) op() tree.Op {
	p := l.path()
	switch l.rnd.IntN(12) {
	case 0, 1, 2:
		return tree.Create{Path: p, Data: l.data(), ACL: l.acl()}
	case 3:
		return tree.Create{Path: p, ACL: l.acl(), Mode: znode.ModeEphemeral}
	case 4:
		return tree.Create{Path: p, ACL: l.acl(), Mode: znode.ModeContainer, Kind: tree.KindContainer}
	case 5:
		return tree.Create{Path: p, ACL: l.acl(), Mode: znode.ModePersistentTTL, Kind: tree.KindTTL, TTL: 100}
	case 6, 7, 8:
		return remove(p)
	case 9:
		return tree.SetACL{Path: p, ACL: l.acl(), Version: -1}
	default:
		return tree.SetData{Path: p, Data: l.data(), Version: -1}
	}
}

func (l *life) data() []byte {
	if l.rnd.IntN(4) == 0 {
		return nil
	}
	return make([]byte, l.rnd.IntN(5))
}

func (l *life) acl() []znode.ACL {
	if l.rnd.IntN(2) == 0 {
		return znode.OpenACL
	}
	return []znode.ACL{{Perms: znode.Read, ID: znode.ID{Scheme: "ip", ID: string(rune('0' + l.rnd.IntN(3)))}}}
}

// request is any request, which may well fail.
func (l *life) request() tree.Request {
	l.now++
	id := znode.SessionID(1 + l.rnd.IntN(sessions))
	q := tree.Request{Session: id, Identity: anyone{}, Now: l.now, Op: l.op()}
	switch l.rnd.IntN(14) {
	case 0, 1:
		q.Internal, q.Op = true, open(id)
	case 2:
		q.Op = tree.CloseSession{ID: id, Expired: l.rnd.IntN(2) == 0}
	case 3, 4, 5:
		ops := []tree.Op{l.op(), l.op(), l.op()}[:1+l.rnd.IntN(3)]
		if l.rnd.IntN(2) == 0 {
			p := l.path()
			ops = append(ops, create(p), remove(p))
		}
		q.Op = tree.Multi{Ops: slices.DeleteFunc(ops, func(op tree.Op) bool {
			_, acl := op.(tree.SetACL)
			return acl
		})}
	}
	return q
}

// step changes the store at most once, and the view that has seen everything.
func (l *life) step() {
	requests := make([]tree.Request, 1+l.rnd.IntN(4))
	for i := range requests {
		requests[i] = l.request()
	}
	l.w.do(l.view, requests...)
}

func newLife(t *testing.T, seed uint64) *life {
	w := newWorld(t)
	return &life{rnd: rand.New(rand.NewPCG(seed, 7)), w: w, view: loaded(t, w)}
}

// TestOwnAndForeignAreEqual: one replica makes all changes, another one sees
// them in the stream, and what is stored gives the same tree at every moment, whichever
// pages are written by then.
func TestOwnAndForeignAreEqual(t *testing.T) {
	for seed := range uint64(40) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			l := newLife(t, seed)
			foreign := loaded(t, l.w)
			for range 150 {
				seen := len(l.w.changes)
				l.step()
				for _, c := range l.w.changes[seen:] {
					foreign.see(t, c)
				}
				if !slices.Equal(l.view.events, foreign.events) {
					t.Fatalf("revision %d: events differ\n  %v\n  %v", l.w.rev, l.view.events, foreign.events)
				}
				if !slices.Equal(l.view.left, foreign.left) {
					t.Fatalf("revision %d: departures differ\n  %v\n  %v", l.w.rev, l.view.left, foreign.left)
				}
				l.view.events, foreign.events = nil, nil
				if l.rnd.IntN(5) == 0 {
					same(t, fmt.Sprint("own and loaded, revision ", l.w.rev), l.view, loaded(t, l.w))
				}
				if l.rnd.IntN(40) == 0 { // another server goes on
					l.view = loaded(t, l.w)
					l.view.left, l.view.events = slices.Clone(foreign.left), nil
				}
			}
			same(t, "own and foreign", l.view, foreign)
			l.bounded()
		})
	}
}

// bounded fails if more is stored than the tree and some log take, or an office that nobody holds.
func (l *life) bounded() {
	l.w.t.Helper()
	log, pages, offices := 0, 0, map[string]bool{}
	for key, kv := range l.w.keys {
		switch kind, _, _ := record.ParseKey(string(key)); {
		case kind == record.KindRecord:
			log++
		case kind == record.KindPage:
			pages += len(kv.Value)
		case strings.HasPrefix(string(key), record.RegistrationPrefix):
			offices[string(key)] = true
		}
	}
	var tree int
	l.view.View(func(v *replica.View) {
		tree = int(v.DataSize()) + 100*v.NodeCount()
		for _, id := range v.EphemeralOwners() {
			for _, p := range v.Ephemerals(id) {
				if key := record.RegistrationKey(p, v.Node(p).Czxid); p.Office() && !offices[key] {
					l.w.t.Errorf("%s is missing", key)
				} else {
					delete(offices, key)
				}
			}
		}
	})
	if log > 150 || pages > 4*tree+2000 || len(offices) > 0 {
		l.w.t.Errorf("%d records, %d bytes of pages for a tree of %d, offices that nobody holds: %v", log, pages, tree, offices)
	}
}

// TestReload: a replica misses changes and loads again.
func TestReload(t *testing.T) {
	for seed := range uint64(60) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			l := newLife(t, seed)
			for range 60 {
				l.step()
			}
			late := loaded(t, l.w)
			before := late.states()
			l.view.events, l.view.diary, l.view.left = nil, nil, nil
			for range 1 + l.rnd.IntN(12) {
				l.step()
			}
			l.w.outgrow(l.view, late)
			if err := late.Load(l.w.load); err != nil {
				t.Fatal(err)
			}
			same(t, "loaded again", late, l.view)
			for _, d := range late.left {
				if !slices.Contains(l.view.left, d) {
					t.Errorf("nobody has left: %s", d)
				}
			}
			sound(t, late, before, l.view.events)
			complete(t, late.events, before, late.states(), l.view.events)
		})
	}
}

func (p *probe) states() map[znode.Path]tree.Node {
	all := map[znode.Path]tree.Node{}
	p.View(func(v *replica.View) {
		var walk func(path znode.Path)
		walk = func(path znode.Path) {
			all[path] = *v.Node(path)
			for _, name := range v.Children(path) {
				walk(path.Child(name))
			}
		}
		walk(znode.Root)
	})
	return all
}

// told is what a watcher may hear of: children's events are their parents' too.
func told(events []fired) map[fired]bool {
	all := map[fired]bool{}
	for _, e := range events {
		all[fired{typ: e.typ, path: e.path}] = true
		if e.typ == znode.EventCreated || e.typ == znode.EventDeleted {
			all[fired{typ: znode.EventChildrenChanged, path: e.path.Parent()}] = true
		}
	}
	return all
}

// sound fails if an event did not happen, or not in a possible order.
func sound(t *testing.T, late *probe, before map[znode.Path]tree.Node, history []fired) {
	t.Helper()
	happened := told(history)
	alive := map[znode.Path]bool{}
	for p := range before {
		alive[p] = true
	}
	for i, e := range late.events {
		if !happened[fired{typ: e.typ, path: e.path}] {
			t.Errorf("%s %s did not happen", names[e.typ], e.path)
		}
		if e.zxid != late.Zxid() {
			t.Errorf("%s %s has zxid %#x, the last one is %#x", names[e.typ], e.path, e.zxid, late.Zxid())
		}
		if slices.Contains(late.events[:i], e) {
			t.Errorf("%s %s is told twice", names[e.typ], e.path)
		}
		switch e.typ {
		case znode.EventCreated:
			if alive[e.path] || !alive[e.path.Parent()] {
				t.Errorf("%s is created but exists, or without a parent", e.path)
			}
			alive[e.path] = true
		case znode.EventDeleted:
			for p := range alive {
				if p != e.path && p.Parent() == e.path {
					t.Errorf("%s is deleted before its child %s", e.path, p)
				}
			}
			if !alive[e.path] {
				t.Errorf("%s is deleted but does not exist", e.path)
			}
			delete(alive, e.path)
		default:
			if !alive[e.path] {
				t.Errorf("%s %s, which does not exist", names[e.typ], e.path)
			}
		}
	}
	after := late.states()
	for p := range after {
		if !alive[p] {
			t.Errorf("nobody told of %s", p)
		}
	}
	if len(alive) != len(after) {
		t.Errorf("told of %d znodes, there are %d", len(alive), len(after))
	}
}

// complete fails if a watcher of the tree as it was has missed something that
// left a trace.
func complete(t *testing.T, events []fired, before, after map[znode.Path]tree.Node, history []fired) {
	t.Helper()
	heard := told(events)
	hears := func(typ znode.EventType, p znode.Path) bool { return heard[fired{typ: typ, path: p}] }
	for p, was := range before {
		is, exists := after[p]
		again := exists && is.Czxid != was.Czxid
		if (!exists || again) && !hears(znode.EventDeleted, p) {
			t.Errorf("%s was deleted, untold", p)
		}
		if again && !hears(znode.EventCreated, p) {
			t.Errorf("%s was created again, untold", p)
		}
		if exists && !again && is.Mzxid != was.Mzxid && !hears(znode.EventDataChanged, p) {
			t.Errorf("the data of %s changed, untold", p)
		}
		stirred := slices.ContainsFunc(history, func(e fired) bool {
			return e.typ != znode.EventDataChanged && e.path.Parent() == p
		})
		if exists && !again && stirred && !hears(znode.EventChildrenChanged, p) {
			t.Errorf("the children of %s changed, untold", p)
		}
	}
	for p := range after {
		if _, existed := before[p]; !existed && !hears(znode.EventCreated, p) {
			t.Errorf("%s was created, untold", p)
		}
	}
}
