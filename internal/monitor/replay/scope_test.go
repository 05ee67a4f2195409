package replay

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/encoding/protowire"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/hbase/sourceapi"
	"github.com/hquorum/hquorum/internal/hbase/znodepaths"
	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/internal/testkit/sourcetest"
	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/internal/zk/datatree"
	"github.com/hquorum/hquorum/internal/zk/persistence"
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
	scope := newClusterScope(t.Context(), &o)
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
		if q.ReachedPoint() {
			stop()
		}
	}
	if err := q.Follow(ctx, s); !q.ReachedPoint() {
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
	of := sourceapi.ChangeFilter{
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

	whole := &changeReader{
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
	_, err = q.Changes(ctx, sourceapi.ChangeFilter{Path: "/", Below: true}, func(c sourceapi.Change) {
		zxids[c.Zxid] = true
		cancel()
	})
	if !errors.Is(err, context.Canceled) || len(zxids) != 1 {
		t.Errorf("got %d transactions and %v; want one, and %v", len(zxids), err, context.Canceled)
	}
}

// randomPaths has several clusters at different depths, and the znodes of other programs.
var randomPaths = []znode.Path{
	"/hbase/hbaseid", "/hbase/master", "/hbase/rs/a,1,1", "/hbase/rs/b,1,1", "/hbase/replication/peers/p",
	"/hbase/replication/rs/a,1,1/p/wal.1", "/hbase/replication/rs/a,1,1/p/wal.2", "/hbase/table/t",
	"/hbase2/rs/c,1,1", "/hbase2/table/t", "/deep/er/one/table/t", "/deep/er/one/rs/d,1,1", "/deep/er/one/hbaseid",
	"/deep/er/other", "/app/a/1", "/app/a/2", "/app/a/3", "/app/b/c/d/1", "/app/b/c/d/2", "/app/b/e", "/apple", "/z/y",
}

var protectedACL = []znode.ACL{{Perms: znode.OpenACL[0].Perms, ID: znode.ID{Scheme: "digest", ID: "joe:x"}}}

// randomHistory is a history with several snapshots and logs, and the transactions in them.
type randomHistory struct {
	*rand.Rand
	dir      string
	entries  [][]byte
	tree     *datatree.Tree
	sessions [4]znode.SessionID
	txn      *datatree.Txn // the one that is being made
}

func pick[T any](r *rand.Rand, from ...T) T { return from[r.IntN(len(from))] }

func newRandomHistory(t *testing.T, seed uint64) *randomHistory {
	t.Helper()
	h := &randomHistory{Rand: rand.New(rand.NewPCG(seed, 0)), dir: t.TempDir(), tree: datatree.New()}
	for range 3 {
		last := h.tree.Zxid
		must(t, persistence.WriteArchiveSnapshot(h.dir, last, func(out io.Writer) (znode.Zxid, error) {
			return last, h.tree.Write(out)
		}))
		log, err := persistence.NewLog(h.dir, 0, last+1)
		must(t, err)
		for range 100 {
			must(t, log.Write(h.next()))
		}
		must(t, log.Close())
	}
	return h
}

// timeOf returns the time of a transaction. There are four in a second.
func timeOf(zxid znode.Zxid) time.Time { return began.Add(time.Duration(zxid) * time.Second / 4) }

// next returns the log's next entry.
func (h *randomHistory) next() []byte {
	zxid, session := h.tree.Zxid+1, &h.sessions[h.IntN(len(h.sessions))]
	h.txn = &datatree.Txn{Session: *session, Request: 1, Zxid: zxid, Time: timeOf(zxid).UnixMilli()}
	switch {
	case *session == 0:
		*session, h.txn.Session = znode.SessionID(zxid), znode.SessionID(zxid)
		h.do(record.Change{Kind: record.SessionSet, ID: *session, Session: &record.Session{Timeout: 9000}}, 0)
	case h.IntN(20) == 0:
		if h.IntN(2) == 0 { // old ZooKeepers do not list them
			for _, p := range slices.Sorted(h.tree.Ephemerals(*session)) {
				h.delete(p)
			}
		}
		h.do(record.Change{Kind: record.SessionEnded, ID: *session}, 0)
		*session = 0
	default:
		for range pick(h.Rand, 1, 1, 1, 4) {
			h.change()
		}
	}
	h.tree.Zxid = zxid
	h.entries = append(h.entries, h.txn.Append(nil))
	return h.entries[zxid-1]
}

func (h *randomHistory) change() {
	p := pick(h.Rand, randomPaths...)
	for p.Parent() != znode.Root && h.IntN(4) == 0 {
		p = p.Parent()
	}
	if h.IntN(3) == 0 {
		p = "/hbase/replication/rs/a,1,1/p/wal.1"
	}
	switch n, dice := h.tree.Node(p), h.IntN(10); {
	case n == nil:
		h.create(p, slices.Contains(randomPaths, p) && h.IntN(2) == 0)
	case dice == 0:
		h.delete(p)
	case dice == 1:
		h.do(record.Change{Kind: record.ACLSet, Path: p, ACL: h.acl()}, n.Aversion+1)
	default:
		h.do(record.Change{Kind: record.DataSet, Path: p, Data: h.data()}, n.Version+1)
	}
}

func (h *randomHistory) acl() []znode.ACL {
	return pick(h.Rand, znode.OpenACL, znode.OpenACL, znode.OpenACL, protectedACL)
}

// data usually returns a WAL's position.
func (h *randomHistory) data() []byte {
	position := protowire.AppendVarint([]byte("PBUF\x08"), h.Uint64N(1000))
	return pick(h.Rand, position, position, position, position, []byte("PBUF\x08"), []byte{}, make([]byte, 900))
}

func (h *randomHistory) create(p znode.Path, ephemeral bool) {
	if h.tree.Node(p.Parent()) == nil {
		h.create(p.Parent(), false)
	}
	c := record.Change{Kind: record.ZnodeCreated, Path: p, ACL: h.acl(), Data: h.data()}
	if ephemeral {
		c.Owner = znode.Owner(h.txn.Session)
	}
	h.do(c, h.tree.Node(p.Parent()).Creates+1)
}

func (h *randomHistory) delete(p znode.Path) {
	for _, name := range h.tree.Children()[p] {
		h.delete(p + "/" + znode.Path(name))
	}
	h.do(record.Change{Kind: record.ZnodeDeleted, Path: p}, 0)
}

// do adds a change to the transaction, and applies it.
func (h *randomHistory) do(c record.Change, number int32) {
	h.txn.Add(c, number)
	one := &datatree.Txn{Session: h.txn.Session, Zxid: h.txn.Zxid, Time: h.txn.Time}
	one.Add(c, number)
	h.tree.Apply(one)
}

// replay returns the whole tree after a transaction. each must apply the transactions to it.
func (h *randomHistory) replay(t *testing.T, last znode.Zxid, each func(*datatree.Tree, *datatree.Txn)) *datatree.Tree {
	t.Helper()
	tree := datatree.New()
	for _, entry := range h.entries[:last] {
		txn, err := datatree.Decode(entry)
		must(t, err)
		each(tree, txn)
	}
	return tree
}

// everyPath returns the paths that may exist, and one that never does.
func everyPath() []znode.Path {
	all := map[znode.Path]bool{"/app/a/none": true, "/zookeeper": true}
	for _, p := range randomPaths {
		all[p] = true
		addAncestors(all, p)
	}
	return slices.Sorted(maps.Keys(all))
}
