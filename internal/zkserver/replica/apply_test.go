package replica_test

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/internal/zkserver/replica"
	"github.com/hquorum/hquorum/internal/zkserver/tree"
	"github.com/hquorum/hquorum/shim/store"
	"github.com/hquorum/hquorum/shim/znode"
)

// The events of a request precede its answer, which precedes the events of the next request. Session hooks come last.
func TestEventsBeforeAnswers(t *testing.T) {
	w := newWorld(t)
	own, foreign := loaded(t, w), loaded(t, w)
	first := own.Zxid() + 1
	w.do(own, internal(
		create("/a"),
		create("/a"), // fails
		multi(create("/a/b"), setData("/a", "x"), remove("/a/b")),
		tree.Check{Path: "/a", Version: -1},
		setData("/a", "y"),
		open(5),
		remove("/a"),
	)...)
	foreign.see(t, w.changes[len(w.changes)-1])
	if !slices.Equal(own.events, foreign.events) {
		t.Errorf("events differ\n  %v\n  %v", own.events, foreign.events)
	}
	for i, txn := range []int{0, 1, 1, 1, 2, 4} {
		if want := first + znode.Zxid(txn); own.events[i].zxid != want {
			t.Errorf("event %d has zxid %#x, want %#x", i, own.events[i].zxid, want)
		}
	}
	own.expect(t, "created /a", "done 0",
		"created /a/b", "changed /a", "deleted /a/b", "done 1",
		"changed /a", "done 2", "done 3", "deleted /a", "done 4", "session 5 put")
	foreign.expect(t, "created /a", "created /a/b", "changed /a", "deleted /a/b",
		"changed /a", "deleted /a", "session 5 put")
	same(t, "own and foreign", own, foreign)
	if got, want := own.Zxid(), first+4; got != want || foreign.Zxid() != want {
		t.Errorf("zxids %#x and %#x, want %#x", got, foreign.Zxid(), want)
	}
}

// The arguments of an Answer are enough to answer the request.
func TestAnswerGetsTheResultingZnodes(t *testing.T) {
	w := newWorld(t)
	p := loaded(t, w)
	rec, ops, _ := plan(p.Replica, tiny, internal(create("/a"), multi(tree.Check{Path: "/a"}, setData("/a", "12"), create("/a/b"), remove("/a/b")))...)
	var stats []znode.Stat
	if err := p.Apply(w.write(ops...), rec, func(i int, nodes []*tree.Node) {
		for _, n := range nodes {
			if n == nil {
				stats = append(stats, znode.Stat{})
			} else {
				stats = append(stats, n.Stat())
			}
		}
	}); err != nil {
		t.Fatal(err)
	}
	first := rec.First()
	want := []znode.Stat{
		{Czxid: first, Mzxid: first, Pzxid: first, Ctime: 1000, Mtime: 1000, DataLength: 2},
		{Czxid: first, Mzxid: first + 1, Pzxid: first, Ctime: 1000, Mtime: 1000, DataLength: 2, Version: 1},
		{Czxid: first + 1, Mzxid: first + 1, Pzxid: first + 1, Ctime: 1000, Mtime: 1000, DataLength: 4},
		{},
	}
	if !slices.Equal(stats, want) {
		t.Errorf("stats\n  %+v, want\n  %+v", stats, want)
	}
}

// A znode that Apply has passed to answer keeps its state when the same record goes on to change its children.
func TestAnsweredZnodesAreImmutable(t *testing.T) {
	w := newWorld(t)
	p := loaded(t, w)
	rec, ops, _ := plan(p.Replica, tiny, internal(
		create("/a"), create("/a/b"), create("/a/c"), setData("/a", "12"),
		remove("/a/b"), create("/a/d"), create("/a/e"),
	)...)
	var answered []*tree.Node
	keep := func(_ int, nodes []*tree.Node) { answered = append(answered, nodes...) }
	if err := p.Apply(w.write(ops...), rec, keep); err != nil {
		t.Fatal(err)
	}
	got := []int32{answered[0].Stat().NumChildren, answered[3].Stat().NumChildren, p.node("/a").Stat().NumChildren}
	if want := []int32{0, 2, 3}; !slices.Equal(got, want) {
		t.Errorf("/a has %v children after its creation, after the set and at the end, want %v", got, want)
	}
}

// A record that does not follow the last one is rejected, and changes nothing.
func TestGap(t *testing.T) {
	w := newWorld(t)
	p, late := loaded(t, w), loaded(t, w)
	w.must(p, create("/a"))
	w.must(p, create("/b"))
	was := late.dump()
	rec, err := record.DecodeRecord(w.keys[store.Key(record.LogKey(p.Zxid()))].Value)
	if err != nil {
		t.Fatal(err)
	}
	if err := late.Apply(w.changes[len(w.changes)-1], rec, nil); !errors.Is(err, replica.ErrGap) || !errors.Is(err, store.ErrCompacted) {
		t.Errorf("%v", err)
	}
	if !slices.Equal(late.dump(), was) {
		t.Error("the tree has changed")
	}
	for _, c := range w.changes[len(w.changes)-2:] {
		late.see(t, c)
	}
	same(t, "followed", p, late)
}

// The replica tracks servers as they come and go, and ignores keys that do not concern it.
func TestKeysOutsideTheLog(t *testing.T) {
	w := newWorld(t)
	p := loaded(t, w)
	secret := record.Secret{7}
	key := store.Key(record.ServerKey("one"))
	p.see(t, w.write(store.Op{Key: key, Value: []byte("x")}, store.Op{Key: record.RelayKey, Value: secret.Append(nil)}, store.Op{Key: "t/table"}))
	p.expect(t)
	if p.Servers()["one"] != "x" || len(p.Servers()) != 1 {
		t.Errorf("followed: %v", p.Servers())
	}
	if s := p.Secret(); s == nil || *s != secret {
		t.Errorf("secret %v", s)
	}
	late := loaded(t, w)
	late.expect(t)
	if late.Servers()["one"] != "x" || *late.Secret() != secret || len(late.Servers()) != 1 {
		t.Errorf("loaded: %v, %v", late.Servers(), late.Secret())
	}
	p.see(t, w.write(store.Op{Key: key, Delete: true}))
	p.expect(t)
	if err := late.Load(w.load); err != nil {
		t.Fatal(err)
	}
	late.expect(t)
	if len(late.Servers())+len(p.Servers()) != 0 || p.Revision() != w.rev {
		t.Errorf("%v, %v, revision %d of %d", late.Servers(), p.Servers(), p.Revision(), w.rev)
	}

	turn := store.Op{Key: store.Key(record.TurnKey("one"))}
	p.see(t, w.write(turn))
	if got := p.Turns("two"); !slices.Equal(got, []string{"one"}) || p.Turns("one") != nil && len(p.Turns("one")) > 0 {
		t.Errorf("turns %v", got)
	}
	turn.Delete = true
	p.see(t, w.write(turn))
	if got := p.Turns("two"); len(got) != 0 {
		t.Errorf("turns %v", got)
	}
}

func TestACLOfEvents(t *testing.T) {
	w := newWorld(t)
	p := loaded(t, w)
	secret := []znode.ACL{{Perms: znode.All, ID: znode.ID{Scheme: "ip", ID: "10.0.0.1"}}}
	secretly := func(path znode.Path) tree.Op { return tree.Create{Path: path, ACL: secret} }
	const openACL, readACL, secretACL, none = "[{cdrwa {world anyone}}]", "[{r {world anyone}}]", "[{cdrwa {ip 10.0.0.1}}]", "[]"
	for i, tc := range []struct {
		ops  []tree.Op
		want []fired // without zxids
	}{
		{[]tree.Op{secretly("/a")}, []fired{{znode.EventCreated, "/a", 0, secretACL, openACL}}},
		{[]tree.Op{create("/a/b")}, []fired{{znode.EventCreated, "/a/b", 0, openACL, secretACL}}},
		// Parent and child are deleted in one transaction.
		{[]tree.Op{multi(remove("/a/b"), remove("/a"))},
			[]fired{{znode.EventDeleted, "/a/b", 0, openACL, secretACL}, {znode.EventDeleted, "/a", 0, secretACL, openACL}}},
		// Parent and child are created and deleted in one transaction.
		{[]tree.Op{multi(secretly("/a"), create("/a/b"), remove("/a/b"), remove("/a"))}, []fired{
			{znode.EventCreated, "/a", 0, secretACL, openACL}, {znode.EventCreated, "/a/b", 0, openACL, secretACL},
			{znode.EventDeleted, "/a/b", 0, openACL, secretACL}, {znode.EventDeleted, "/a", 0, secretACL, openACL},
		}},
		// The ACL changes between two events.
		{[]tree.Op{create("/a"), tree.SetACL{Path: "/a", ACL: znode.ReadACL, Version: -1}, setData("/a", "x")},
			[]fired{{znode.EventCreated, "/a", 0, openACL, openACL}, {znode.EventDataChanged, "/a", 0, readACL, none}}},
		{[]tree.Op{remove("/a"), secretly("/a")},
			[]fired{{znode.EventDeleted, "/a", 0, readACL, openACL}, {znode.EventCreated, "/a", 0, secretACL, openACL}}},
	} {
		foreign := loaded(t, w)
		w.must(p, tc.ops...)
		foreign.see(t, w.changes[len(w.changes)-1])
		for _, q := range []*probe{p, foreign} {
			for j := range q.events {
				q.events[j].zxid = 0
			}
			if !slices.Equal(q.events, tc.want) {
				t.Errorf("case %d: events\n  %v, want\n  %v", i, q.events, tc.want)
			}
			q.events = nil
		}
	}
}

// A change that does not fit the tree is skipped and logged.
func TestChangeThatDoesNotFit(t *testing.T) {
	w := newWorld(t)
	p := loaded(t, w)
	w.must(p, create("/a"), create("/a/b"))
	p.expect(t, p.diary...)
	was := p.dump()
	for _, c := range []record.Change{
		{Kind: record.ZnodeCreated, Path: "/a"}, {Kind: record.ZnodeCreated, Path: "/x/y"}, {Kind: record.ZnodeDeleted, Path: "/x"},
		{Kind: record.ZnodeDeleted, Path: "/a"}, {Kind: record.DataSet, Path: "/x"}, {Kind: record.ACLSet, Path: "/x"},
	} {
		p.log.Reset()
		head := func() (h record.Head) { p.View(func(v *replica.View) { h, _ = v.Head() }); return h }()
		rec := &record.Record{Head: head, Before: head.Zxid, Txns: []record.Txn{{Changes: []record.Change{c}}}}
		rec.Zxid++
		if err := p.Apply(w.write(replica.Ops(rec, nil)...), rec, nil); err != nil {
			t.Error(err)
		}
		p.expect(t)
		if !strings.Contains(p.log.String(), "does not fit the tree") {
			t.Errorf("%+v: log %q", c, p.log.String())
		}
	}
	// Only the head advances.
	if !slices.Equal(slices.DeleteFunc(p.dump(), head), slices.DeleteFunc(was, head)) {
		t.Error("the tree has changed")
	}
}

func head(line string) bool { return strings.HasPrefix(line, "head ") }
