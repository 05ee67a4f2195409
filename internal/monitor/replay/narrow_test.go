package replay

import (
	"context"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/hbase/sourceapi"
	"github.com/hquorum/hquorum/internal/hbase/znodepaths"
	"github.com/hquorum/hquorum/internal/testkit/sourcetest"
	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/internal/zk/datatree"
	"github.com/hquorum/hquorum/shim/znode"
)

// TestAnswersAreThoseOfTheWholeTree compares each kind of question with a replay that holds and publishes everything.
func TestAnswersAreThoseOfTheWholeTree(t *testing.T) {
	suite.In(t, suite.Quick, suite.Seeds)
	for seed, end := suite.Seed(), suite.Seed()+suite.Size[uint64](20, 500); seed < end; seed++ {
		t.Run(fmt.Sprint("TEST_SEED=", seed), func(t *testing.T) {
			h := newRandomHistory(t, seed)
			o := Options{
				Dir: h.dir, At: Point{Zxid: 150 + znode.Zxid(h.IntN(150))},
				Roots:    pick(h.Rand, nil, nil, []string{"/deep/er/one", "/hbase"}),
				MaxBytes: pick[int64](h.Rand, 0, 32<<10, 32<<10), // a quarter of the latter is less than the tree
			}
			q := h.checkFollow(t, o)
			h.checkReads(t, q)
			h.checkWas(t, q)
			for range 8 {
				h.checkChanges(t, q)
			}
		})
	}
}

// states is a sink that notes the znodes at each Ready, and passes everything on to a model.
type states struct {
	*hbasemodel.Model
	mirror sourcetest.Mirror
	all    []state
	ready  func()
}

type state struct {
	zxid   int64
	at     time.Time
	znodes map[string]hbasemodel.Znode
}

func newStates(o Options, now func() time.Time) *states {
	model := hbasemodel.New(hbasemodel.Options{Parents: o.Roots, Events: Events, Now: now})
	return &states{Model: model, ready: func() {}}
}

func (s *states) Reset()                      { s.Model.Reset(); s.mirror.Reset() }
func (s *states) Put(z hbasemodel.Znode)      { s.Model.Put(z); s.mirror.Put(z) }
func (s *states) Delete(p string, zxid int64) { s.Model.Delete(p, zxid); s.mirror.Delete(p, zxid) }

func (s *states) Ready(zxid int64, at time.Time) {
	s.Model.Ready(zxid, at)
	s.mirror.Ready(zxid, at)
	znodes, _ := s.mirror.Tree()
	s.all = append(s.all, state{zxid, at, znodes})
	s.ready()
}

func (s *states) events() []hbasemodel.Event {
	all := s.Events(0, Events).Events
	for i := range all {
		all[i].ID, all[i].Note = 0, "" // a note names any one of the servers that share a session
	}
	return all
}

// wholePublisher returns a publisher whose scope is everything.
func wholePublisher(t *testing.T, tree *datatree.Tree, o Options, sink hbasemodel.Sink) *publisher {
	scope := newClusters(t.Context(), &o)
	scope.add(znode.Root)
	return newPublisher(tree, scope, sink)
}

func equal[T any](t *testing.T, what string, got, want []T) {
	t.Helper()
	for i := range min(len(got), len(want)) {
		if !reflect.DeepEqual(got[i], want[i]) {
			t.Fatalf("%s, number %d: got %+v; want %+v", what, i, got[i], want[i])
		}
	}
	if len(got) != len(want) {
		t.Fatalf("%s: got %d; want %d", what, len(got), len(want))
	}
}

// follow returns once q has reached its point in time, or has failed.
func follow(ctx context.Context, q *Quorum) (*states, error) {
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	s := newStates(q.o, q.Now)
	s.ready = func() {
		if q.There() {
			stop()
		}
	}
	if err := q.Follow(ctx, s); !q.There() {
		return nil, err
	}
	return s, nil
}

func (h *randomHistory) checkFollow(t *testing.T, o Options) *Quorum {
	q, err := New(o)
	must(t, err)
	got, err := follow(t.Context(), q)
	must(t, err)

	var now time.Time
	var whole *publisher
	want := newStates(o, func() time.Time { return now })
	readyUpTo := func(zxid znode.Zxid) {
		for len(want.all) < len(got.all) && got.all[len(want.all)].zxid == int64(zxid) {
			now = got.all[len(want.all)].at
			want.Ready(int64(zxid), now)
		}
	}
	h.replay(t, o.At.Zxid, func(tree *datatree.Tree, txn *datatree.Txn) {
		if whole == nil {
			want.Reset()
			whole = wholePublisher(t, tree, o, want)
			whole.publishAll()
		}
		readyUpTo(tree.Zxid)
		now = time.UnixMilli(txn.Time)
		changes := tree.Apply(txn)
		whole.publishDepartures(changes)
		for i := range changes { // nothing is held back
			whole.publishChange(&changes[i])
		}
	})
	readyUpTo(o.At.Zxid)
	equal(t, "states", got.all, want.all)
	equal(t, "departures", got.mirror.Departures(), want.mirror.Departures())
	equal(t, "events", got.events(), want.events())
	return q
}

func apply(tree *datatree.Tree, txn *datatree.Txn) { tree.Apply(txn) }

func (h *randomHistory) checkWas(t *testing.T, q *Quorum) {
	zxid := 1 + znode.Zxid(h.IntN(len(h.entries)))
	got, want := newStates(q.o, q.Now), newStates(q.o, q.Now)
	must(t, q.Was(t.Context(), timeOf(zxid), got))
	want.Reset()
	wholePublisher(t, h.replay(t, zxid, apply), q.o, want).publishAll()
	want.Ready(int64(zxid), timeOf(zxid))
	equal(t, "Was", got.all, want.all)
}

func (h *randomHistory) checkReads(t *testing.T, q *Quorum) {
	tree, paths := h.replay(t, q.last, apply), everyPath()
	children := tree.Children()
	for range len(paths) {
		p := pick(h.Rand, paths...)
		if h.IntN(3) == 0 {
			q.excerpt = nil // the first one is the smallest
		}
		var want, brief hbasemodel.Znode
		wantErr := hbasemodel.ErrNoZnode
		if n := tree.Node(p); n != nil {
			want, brief, wantErr = Znode(p, n, len(children[p])), Znode(p, n, 0), nil
			brief.Data = nil
		}
		if got, err := q.Peek(t.Context(), string(p)); !errors.Is(err, wantErr) || !reflect.DeepEqual(got, brief) {
			t.Fatalf("Peek(%s) = %+v, %v; want %+v, %v", p, got, err, brief, wantErr)
		}
		got, names, err := q.Read(t.Context(), string(p))
		if !errors.Is(err, wantErr) || !reflect.DeepEqual(got, want) || !slices.Equal(names, children[p]) {
			t.Fatalf("Read(%s) = %+v, %q, %v; want %+v, %q, %v", p, got, names, err, want, children[p], wantErr)
		}
	}
	sessions, err := q.Sessions(t.Context())
	must(t, err)
	want, err := (&Quorum{tree: tree}).Sessions(t.Context())
	must(t, err)
	equal(t, "sessions", sessions, want)
}

func (h *randomHistory) checkChanges(t *testing.T, q *Quorum) {
	of := sourceapi.Changed{
		Path: string(pick(h.Rand, pick(h.Rand, everyPath()...), "/", "/app")), Below: h.IntN(4) > 0,
		Since: timeOf(znode.Zxid(h.IntN(int(q.last)))),
	}
	only := pick(h.Rand, nil, []string{of.Path, string(pick(h.Rand, everyPath()...))})
	var got, want []sourceapi.Change
	var gotSeen, wantSeen []string
	selector := func(seen *[]string) func(string, *sourceapi.Change) bool {
		return func(path string, c *sourceapi.Change) bool {
			*seen = append(*seen, fmt.Sprint(c.Zxid, c.Kind, path, c.Owned))
			return only == nil || slices.Contains(only, path)
		}
	}
	collect := func(c sourceapi.Change) { got = append(got, c) }
	_, err := q.SomeChanges(t.Context(), of, only, selector(&gotSeen), collect)
	must(t, err)

	whole := &historian{
		of: of, selects: selector(&wantSeen), each: func(c sourceapi.Change) { want = append(want, c) },
	}
	whole.o = &q.o
	h.replay(t, q.last, func(tree *datatree.Tree, txn *datatree.Txn) {
		if txn.Time < of.Since.UnixMilli() {
			tree.Apply(txn)
			return
		}
		tree.KeepOld = func(znode.Path) bool { return true }
		whole.tree, whole.owners = tree, map[znode.SessionID]*hbasemodel.Znode{}
		whole.apply(txn)
	})
	equal(t, fmt.Sprintf("changes of %+v that were offered", of), gotSeen, wantSeen)
	equal(t, fmt.Sprintf("changes of %q in %+v", only, of), got, want)
}

func TestOnlyTheClustersAreHeld(t *testing.T) {
	q, err := New(Options{Dir: newRandomHistory(t, 1).dir})
	must(t, err)
	_, err = follow(t.Context(), q)
	must(t, err)
	for p, n := range q.tree.All() {
		if znodepaths.Within(string(p), "/app") && (n.Owner.Kind() != znode.Ephemeral || n.Data != nil) {
			t.Errorf("got %s with %d bytes; want only the names of ephemeral znodes", p, len(n.Data))
		}
	}
}

func TestRefusalNamesTheWayOut(t *testing.T) {
	dir := newRandomHistory(t, 1).dir
	q, err := New(Options{Dir: dir, MaxBytes: 2000})
	must(t, err)
	_, err = follow(t.Context(), q)
	if !errors.Is(err, errTooLarge) || !strings.Contains(err.Error(), "--zk-data "+dir) {
		t.Errorf("Follow() = %v; want %v, with the directory for --zk-data", err, errTooLarge)
	}
}

func TestReadingEndsWithItsContext(t *testing.T) {
	q, err := New(Options{Dir: newRandomHistory(t, 1).dir})
	must(t, err)
	_, err = follow(t.Context(), q)
	must(t, err)
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	zxids := map[int64]bool{}
	_, err = q.Changes(ctx, sourceapi.Changed{Path: "/", Below: true}, func(c sourceapi.Change) {
		zxids[c.Zxid] = true
		cancel()
	})
	if !errors.Is(err, context.Canceled) || len(zxids) != 1 {
		t.Errorf("got %d transactions and %v; want one, and %v", len(zxids), err, context.Canceled)
	}
}
