package tree_test

import (
	"errors"
	"slices"
	"testing"

	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/internal/zkserver/tree"
	"github.com/hquorum/hquorum/shim/znode"
)

func TestOpenSession(t *testing.T) {
	w := newWorld(t)
	r := record.Session{Timeout: 4000, Password: [16]byte{1, 2}, Server: "one", Epoch: 3, InProcess: true}
	if result := w.must(internal(tree.OpenSession{ID: 9, Session: r})); result.Epoch != 3 {
		t.Errorf("%+v", result)
	}
	if got := w.view().Session(9); got == nil || *got != r {
		t.Errorf("stored %+v", got)
	}
	if err := w.run(internal(tree.OpenSession{ID: 9, Session: r})).Err; !errors.Is(err, tree.ErrSessionExists) {
		t.Errorf("opened again: %v", err)
	}
}

func TestMoveSession(t *testing.T) {
	w := newWorld(t)
	w.must(internal(tree.OpenSession{ID: 9, Session: record.Session{Timeout: 4000, Password: [16]byte{1}, Server: "one", Epoch: 3}}))
	old := tree.Request{Session: 9, Epoch: 3, Identity: alice, Op: create("/a")}
	moved := tree.Request{Session: 9, Epoch: 4, Identity: alice, Op: create("/b")}
	results := w.land(w.plan(
		old,
		moved,
		internal(tree.MoveSession{ID: 9, Shim: "two", Timeout: 5000}),
		old,
		moved,
		internal(tree.CloseSession{ID: 9}),
		internal(tree.MoveSession{ID: 10}),
	))
	for i, want := range []error{nil, tree.ErrSessionMoved, nil, tree.ErrSessionMoved, nil, tree.ErrSessionMoved, tree.ErrSessionExpired} {
		if !errors.Is(results[i].Err, want) {
			t.Errorf("request %d: %v, want %v", i, results[i].Err, want)
		}
	}
	if results[2].Epoch != 4 {
		t.Errorf("the move: %+v", results[2])
	}
	want := record.Session{Timeout: 5000, Password: [16]byte{1}, Server: "two", Epoch: 4, Client: record.Client{User: "alice"}}
	if got := w.view().Session(9); *got != want {
		t.Errorf("stored %+v, want %+v", *got, want)
	}
}

// paths returns the paths in the Result of a request that deletes ephemeral znodes.
func paths(r tree.Result) []znode.Path {
	all := make([]znode.Path, len(r.Multi))
	for i := range r.Multi {
		all[i] = r.Multi[i].Path
	}
	return all
}

func TestCloseSession(t *testing.T) {
	w := newWorld(t)
	ephemeral := func(p znode.Path) tree.Request { return w.request(createMode(p, znode.ModeEphemeral)) }
	w.do(create("/p"))
	w.must(ephemeral("/p/b"))
	w.must(ephemeral("/gone"))
	w.must(ephemeral("/again"))
	w.must(by(other, ephemeral("/p/other")))
	closing := internal(tree.CloseSession{ID: session})
	closing.Epoch = 1
	results := w.land(w.plan(
		w.request(tree.Delete{Path: "/gone"}),
		w.request(tree.Multi{Ops: []tree.Op{tree.Delete{Path: "/again"}, createMode("/again", znode.ModeEphemeral)}}),
		ephemeral("/p/a"),
		closing,
		closing,
		w.request(create("/n")),
	))
	for i, want := range []error{nil, nil, nil, nil, tree.ErrSessionExpired, tree.ErrSessionExpired} {
		if !errors.Is(results[i].Err, want) {
			t.Errorf("request %d: %v, want %v", i, results[i].Err, want)
		}
	}
	if got, want := paths(results[3]), []znode.Path{"/again", "/p/a", "/p/b"}; !slices.Equal(got, want) {
		t.Errorf("deleted %v, want %v", got, want)
	}
	v := w.view()
	if v.Session(session) != nil || len(v.Ephemerals(session)) != 0 {
		t.Error("something of the session is left")
	}
	if got := v.Ephemerals(other); !slices.Equal(got, []znode.Path{"/p/other"}) {
		t.Errorf("the other session has %v", got)
	}
	if n := w.node("/p"); n.Children != 1 || n.Creates != 3 || n.Pzxid != w.tree.Zxid() {
		t.Errorf("the parent: %+v, want pzxid %d", n, w.tree.Zxid())
	}
}

// TestDeleteEphemerals checks that a session with too many znodes loses them in steps, and is over for its
// client from the first step on.
func TestDeleteEphemerals(t *testing.T) {
	w := newWorld(t)
	for _, p := range []znode.Path{"/c", "/a", "/d", "/b"} {
		w.do(createMode(p, znode.ModeEphemeral))
	}
	w.must(by(other, w.request(createMode("/0", znode.ModeEphemeral))))
	end := tree.CloseSession{ID: session}
	some := func(epoch int64, most int) tree.Request {
		r := internal(tree.DeleteEphemerals{End: end, Most: most})
		r.Epoch = epoch
		return r
	}
	if err := w.run(some(0, 9)).Err; !errors.Is(err, tree.ErrSessionMoved) {
		t.Errorf("of another epoch: %v", err)
	}
	closing := internal(end)
	closing.Epoch = 2
	w.must(internal(tree.MoveSession{ID: session, Timeout: record.EndingTimeout}))
	results := w.land(w.plan(some(2, 2), w.request(createMode("/a", znode.ModeEphemeral)),
		internal(tree.MoveSession{ID: session, Timeout: 4000}), some(2, 1), some(2, 2), some(2, 2), closing))
	for i, want := range []struct {
		paths []znode.Path
		err   error
	}{
		{paths: []znode.Path{"/a", "/b"}}, {err: tree.ErrSessionExpired}, {err: tree.ErrSessionExpired},
		{paths: []znode.Path{"/c"}}, {paths: []znode.Path{"/d"}}, {}, {},
	} {
		if got := paths(results[i]); !errors.Is(results[i].Err, want.err) || !slices.Equal(got, want.paths) {
			t.Errorf("request %d: %v %v, want %v", i, got, results[i].Err, want)
		}
	}
	if n := w.view().EphemeralCount(); n != 1 {
		t.Errorf("%d ephemeral znodes are left", n)
	}
	if err := w.run(some(1, 2)).Err; !errors.Is(err, tree.ErrSessionExpired) {
		t.Errorf("of a session that has ended: %v", err)
	}
}

func TestInternalRequestsSkipACLsAndReapOnlyOutdatedZnodes(t *testing.T) {
	w := newWorld(t)
	w.do(withACL(create("/c"), closed))
	w.must(internal(create("/c/x")))
	w.must(internal(tree.SetData{Path: "/c"}))
	if err := w.run(internal(tree.DeleteContainer{Path: "/c/x"})).Err; !errors.Is(err, tree.ErrBadVersion) {
		t.Errorf("reaping a persistent znode: %v", err)
	}
	w.must(internal(tree.Delete{Path: "/c/x", Version: -1}))
	w.must(internal(createKind("/ttl", tree.KindTTL, znode.ModePersistentTTL, 10)))
	w.must(internal(createKind("/cont", tree.KindContainer, znode.ModeContainer, 0)))
	reap := func(p znode.Path, now int64) error {
		return w.run(tree.Request{Internal: true, Now: now, Op: tree.DeleteContainer{Path: p}}).Err
	}
	if err := reap("/ttl", 10); !errors.Is(err, tree.ErrBadVersion) {
		t.Errorf("a TTL znode in its time: %v", err)
	}
	if err := reap("/ttl", 11); err != nil {
		t.Errorf("a TTL znode past its time: %v", err)
	}
	if err := reap("/cont", 11); !errors.Is(err, tree.ErrBadVersion) {
		t.Errorf("a container that never had a child: %v", err)
	}
	w.must(internal(create("/cont/x")))
	w.must(internal(tree.Delete{Path: "/cont/x", Version: -1}))
	if err := reap("/cont", 11); err != nil {
		t.Errorf("a container that had a child: %v", err)
	}
	if err := w.run(internal(createMode("/e", znode.ModeEphemeral))).Err; !errors.Is(err, tree.ErrBadArguments) {
		t.Errorf("an ephemeral znode of nobody's: %v", err)
	}
	if err := w.run(internal(nil)).Err; !errors.Is(err, tree.ErrUnimplemented) {
		t.Errorf("nothing: %v", err)
	}
}
