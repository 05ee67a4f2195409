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

func TestFirstLoadIsSilent(t *testing.T) {
	w := newWorld(t)
	p := loaded(t, w)
	p.expect(t)
	if p.Revision() != w.rev || p.Seen() != w.rev || p.Zxid() != 1000<<20 {
		t.Errorf("revision %d, loaded %d, zxid %#x", p.Revision(), p.Seen(), p.Zxid())
	}
	if got := p.children(znode.Root); !slices.Equal(got, []string{"zookeeper"}) {
		t.Errorf("children of the root: %q", got)
	}
	if n := p.node(znode.Config); n == nil || n.Aversion != -1 || n.Czxid != 0 || &n.ACL[0] == &znode.OpenACL[0] {
		t.Errorf("/zookeeper/config is %+v", n)
	}
}

func TestFailedLoadLeavesTheTreeUnchanged(t *testing.T) {
	w := newWorld(t)
	p := loaded(t, w)
	w.must(p, create("/a"), create("/b"))
	was, broken := p.dump(), errors.New("broken")
	fails := func(what string, want error, load func(each func(store.KV) error) (store.Revision, error)) {
		t.Helper()
		if err := p.Load(load); !errors.Is(err, want) || !slices.Equal(p.dump(), was) || p.Revision() != w.rev {
			t.Errorf("%s: %v, or the tree has changed", what, err)
		}
	}
	fails("the store", broken, func(func(store.KV) error) (store.Revision, error) { return 0, broken })
	with := func(key string, value []byte) func(each func(store.KV) error) (store.Revision, error) {
		return func(each func(store.KV) error) (store.Revision, error) {
			return w.load(func(kv store.KV) error {
				if string(kv.Key) == key {
					if kv.Value = value; value == nil {
						return nil
					}
				}
				return each(kv)
			})
		}
	}
	fails("the format before", replica.ErrFormat, with(record.MetaKey, record.Meta{}.Append(nil)))
	fails("a later format", record.ErrVersion, with(record.MetaKey, []byte{record.Format + 2}))
	fails("a restore", record.ErrRestoring, with(record.MetaKey, record.Restoring{}.Append(nil)))
	var logs, pages []string
	for key := range w.keys {
		switch kind, _, _ := record.ParseKey(string(key)); kind {
		case record.KindRecord:
			logs = append(logs, string(key))
		case record.KindPage:
			pages = append(pages, string(key))
		default:
		}
	}
	slices.Sort(logs)
	last := logs[len(logs)-1]
	fails("a broken record", record.ErrDamaged, with(last, []byte{record.Format, 1}))
	fails("a record that is missing at the end", record.ErrDamaged, with(last, nil))
	fails("a broken page", record.ErrDamaged, with(pages[0], []byte{record.Format, 1}))
	fails("a page that is missing", record.ErrDamaged, with(pages[0], nil))
	if err := p.Load(w.load); err != nil {
		t.Error(err)
	}
	same(t, "loaded after all", p, loaded(t, w))
}

func TestReloadFiresEventsForTheDifference(t *testing.T) {
	w := newWorld(t)
	p, late := loaded(t, w), loaded(t, w)
	for _, op := range []tree.Op{open(1), open(2), open(3), create("/gone"), create("/gone/x"), create("/same"), create("/same/x"),
		create("/data"), create("/again"), create("/stirred"), create("/acl")} {
		w.must(p, op)
	}
	w.outgrow(p, late)
	if err := late.Load(w.load); err != nil {
		t.Fatal(err)
	}
	late.expect(t, "created /acl", "created /again", "created /data", "created /gone", "created /gone/x",
		"created /same", "created /same/x", "created /stirred", "session 1 put", "session 2 put", "session 3 put")

	for _, op := range []tree.Op{remove("/gone/x"), remove("/gone"), setData("/data", "x"), remove("/again"), create("/again"),
		create("/stirred/x"), remove("/stirred/x"), create("/new"), create("/new/x"), create("/brief"), remove("/brief"),
		tree.SetACL{Path: "/acl", ACL: znode.ReadACL, Version: -1}, tree.MoveSession{ID: 2, Shim: "other", Timeout: 1},
		tree.CloseSession{ID: 3}} {
		w.must(p, op)
	}
	w.outgrow(p, late)
	if err := late.Load(w.load); err != nil {
		t.Fatal(err)
	}
	late.expect(t, "deleted /gone/x", "deleted /again", "deleted /gone", "created /again", "created /new", "created /new/x",
		"changed /data", "children /stirred", "session 2 put", "session 3 gone")
	if len(late.replaced) != 2 || late.replaced[1] != late.Zxid() {
		t.Errorf("replaced by %#x, want two, the last one %#x", late.replaced, late.Zxid())
	}
	if err := late.Load(w.load); err != nil {
		t.Fatal(err)
	}
	late.expect(t)
}

func TestReloadIsOvertaken(t *testing.T) {
	w := newWorld(t)
	p := loaded(t, w)
	var at store.Revision
	err := p.Load(func(each func(store.KV) error) (store.Revision, error) {
		rev, err := w.load(each)
		at = rev
		w.must(p, create("/a")) // during the load
		return rev, err
	})
	if err != nil {
		t.Fatal(err)
	}
	p.expect(t, "created /a", "done 0")
	if p.node("/a") == nil || p.Revision() != w.rev || p.Seen() != at {
		t.Errorf("revision %d, loaded %d: the reload took a change back", p.Revision(), p.Seen())
	}
}

func TestLoadFollowsARestoredStore(t *testing.T) {
	w := newWorld(t)
	p := loaded(t, w)
	w.must(p, create("/a"))
	backup := &world{t: t, rev: w.rev, keys: map[store.Key]store.KV{}}
	for k, kv := range w.keys {
		backup.keys[k] = kv
	}
	for range 3 {
		w.must(p, setData("/a", "later"))
	}
	p.diary = nil
	if err := p.Load(backup.load); err != nil {
		t.Fatal(err)
	}
	p.expect(t, "changed /a")
	if p.Revision() != backup.rev || string(p.node("/a").Data) != "/a" {
		t.Errorf("revision %d, data %q", p.Revision(), p.node("/a").Data)
	}
	same(t, "loaded", p, loaded(t, backup))
}

// Pages have the configured size, a larger znode gets a page of its own, and an unchanged znode is not written again.
func TestLargeTree(t *testing.T) {
	w := newWorld(t)
	p := loaded(t, w)
	sizes := replica.Sizes{Log: 1, Page: 4 << 10}
	large := tree.Create{Path: "/large", Data: make([]byte, 20<<10), ACL: znode.OpenACL}
	do := func(ops ...tree.Op) {
		rec, stored, _ := plan(p.Replica, sizes, internal(ops...)...)
		if err := p.Apply(w.write(stored...), rec, nil); err != nil {
			t.Fatal(err)
		}
	}
	do(create("/d"), large)
	for i := range 200 {
		do(tree.Create{Path: znode.Path("/d/" + string(rune('a'+i%20)) + strings.Repeat("x", i/20)), Data: make([]byte, 100), ACL: znode.OpenACL})
	}
	for range 100 { // until every page has been written
		do(setData("/d/a", "x"))
	}
	pages, written := 0, 0
	for key, kv := range w.keys {
		if kind, _, _ := record.ParseKey(string(key)); kind == record.KindPage {
			pages++
			items := 0
			if err := record.DecodePage(kv.Value, func(*record.Item) { items++ }); err != nil || len(kv.Value) > 4<<10 && items > 1 {
				t.Errorf("%s has %d bytes and %d items, %v", key, len(kv.Value), items, err)
			}
		}
	}
	if pages < 200*120/(4<<10) || pages > 30 {
		t.Errorf("%d pages", pages)
	}
	seen := w.rev
	for range 50 {
		do(setData("/d/a", "x"))
	}
	for _, c := range w.changes[seen:] {
		for _, e := range c.Events {
			if kind, _, _ := record.ParseKey(string(e.Key)); kind == record.KindPage && !e.Delete {
				written += len(e.Value)
			}
		}
	}
	if written > 50*5<<10 {
		t.Errorf("50 changes of one znode have written %d bytes of pages", written)
	}
	same(t, "loaded", p, loaded(t, w))
}
