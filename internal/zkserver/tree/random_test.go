package tree_test

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/internal/zkserver/tree"
	"github.com/hquorum/hquorum/shim/znode"
)

// source generates random requests that often conflict. It tracks epochs only loosely, so that some requests
// come from moved or closed sessions.
type source struct {
	*rand.Rand
	notes  func() map[record.Ephemeral]any // the current arrivals and departures
	now    int64
	open   map[znode.SessionID]bool
	epochs map[znode.SessionID]int64
}

func newSource(seed uint64) *source {
	return &source{
		Rand: rand.New(rand.NewPCG(seed, 1)), open: map[znode.SessionID]bool{}, epochs: map[znode.SessionID]int64{},
		notes: func() map[record.Ephemeral]any { return nil },
	}
}

func pick[T any](r *source, from ...T) T { return from[r.IntN(len(from))] }

func (r *source) path() znode.Path {
	if r.IntN(20) == 0 {
		return pick[znode.Path](r, "", "/", "x", "x/y", "//", "//a", "/a/", "/a//b", "/a/..", "/a\x00", "/b/\x01",
			znode.ZooKeeper, znode.Quota, znode.Config, znode.Config+"/x", "/a/b/c")
	}
	p := znode.Root.Child(pick(r, "a", "b"))
	if r.IntN(2) == 0 {
		p = p.Child(pick(r, "", "a", "a0000000000", "b", "b0000000001", "master"))
	}
	return p
}

func (r *source) data() []byte { return pick(r, nil, []byte{}, []byte("x"), []byte("longer data")) }

func (r *source) version() int32 { return pick[int32](r, -1, -1, -1, 0, 1, 2) }

func (r *source) acl() []znode.ACL {
	switch r.IntN(30) {
	case 0:
		return nil
	case 1:
		return bad
	case 2:
		return only("bob", znode.All)
	case 3:
		return only("alice", znode.Perms(r.IntN(32)))
	}
	return znode.OpenACL
}

func (r *source) op(multi bool) tree.Op {
	switch n := r.IntN(100); {
	case n < 40:
		c := tree.Create{Path: r.path(), Data: r.data(), ACL: r.acl(), Mode: pick[znode.CreateMode](r, 0, 0, 0, 0, 0, 1, 1, 2, 3, 4, 5, 6, 7),
			Kind: pick(r, tree.KindCreate, tree.KindCreate, tree.KindCreate2, tree.KindContainer, tree.KindTTL)}
		if c.Kind == tree.KindTTL || c.Mode.TTL() {
			c.Kind, c.Mode, c.TTL = tree.KindTTL, pick[znode.CreateMode](r, 5, 5, 5, 6, 6, 0, 4), pick[int64](r, 5, 6, 7, 0)
		}
		return c
	case n < 65:
		return tree.Delete{Path: r.path(), Version: r.version()}
	case n < 85:
		return tree.SetData{Path: r.path(), Data: r.data(), Version: r.version()}
	case n < 92:
		return tree.Check{Path: r.path(), Version: r.version()}
	case multi:
		return tree.Create{Path: r.path(), Data: r.data(), ACL: znode.OpenACL}
	case n < 97:
		return tree.SetACL{Path: r.path(), ACL: r.acl(), Version: r.version()}
	}
	return tree.DeleteContainer{Path: r.path()}
}

func (r *source) request() tree.Request {
	r.now++
	id := pick[znode.SessionID](r, 1, 2, 3)
	req := tree.Request{Session: id, Epoch: r.epochs[id], Identity: pick(r, alice, alice, user("bob")), Now: r.now, From: fmt.Sprint("host:", id)}
	if r.IntN(20) == 0 {
		req.Epoch--
	}
	if r.IntN(4) == 0 {
		req.ForwardedBy = record.Forwarder{Server: pick(r, "B", "C"), Number: uint64(r.now)}
	}
	switch n := r.IntN(100); {
	case n < 2 || !r.open[id] && n < 80:
		r.open[id] = true
		req.Internal = true
		req.Op = tree.OpenSession{ID: id, Session: record.Session{Timeout: 1, Server: "s", Epoch: r.epochs[id], InProcess: n%2 == 0}}
	case n < 4:
		req.Internal = true
		req.Op = tree.MoveSession{
			ID: id, Shim: pick(r, "s", "t"), Timeout: pick[int32](r, 2, 2, 2, 2, 2, record.EndingTimeout),
		}
		r.epochs[id]++
	case n < 7:
		r.open[id] = false
		req.Internal = r.IntN(2) == 0
		req.Op = r.end(id)
	case n < 11:
		req.Internal = true
		req.Op = r.internal(id)
	case n < 26:
		m := tree.Multi{Ops: make([]tree.Op, r.IntN(5))}
		for i := range m.Ops {
			m.Ops[i] = r.op(true)
		}
		req.Op = m
	default:
		req.Op = r.op(false)
	}
	return req
}

func (r *source) end(id znode.SessionID) tree.CloseSession {
	return tree.CloseSession{
		ID: id, Expired: r.IntN(2) == 0, Orphaned: r.IntN(4) == 0, Connected: r.now%2 == 0, Address: "host:1", Heard: r.now - 3, Silence: int32(r.IntN(9)),
	}
}

// internal returns an op of the kind that a server makes itself.
func (r *source) internal(id znode.SessionID) tree.Op {
	stay := record.Ephemeral{Session: id, Since: r.now, Path: "/a"}
	if noted := slices.SortedFunc(maps.Keys(r.notes()), func(a, b record.Ephemeral) int {
		return record.PositionOfEphemeral(a).Compare(record.PositionOfEphemeral(b))
	}); len(noted) > 0 {
		stay = pick(r, noted...)
	}
	switch r.IntN(5) {
	case 0:
		return tree.NoOp{}
	case 1:
		return tree.ForgetDepartures{Znodes: []record.Ephemeral{stay, {Session: id, Path: "/b"}}[:r.IntN(3)]}
	case 2:
		a, _ := r.notes()[stay].(record.Arrival) // zero if it has departed
		return tree.SetArrival{Ephemeral: stay, Arrival: record.Arrival{Czxid: a.Czxid, Timeout: 3, Address: "host:5", Server: pick(r, "", "t")}}
	}
	return tree.DeleteEphemerals{End: r.end(id), Most: 1 + r.IntN(2)}
}

// runner plans requests in batches, and applies them to a world.
type runner struct {
	*world
	noted  func(znode.Path) bool
	limits tree.Limits
	size   func(*source) int // the maximum size of the next batch
	src    *source
	// ahead plans each batch on the previous one, which is applied in the meantime.
	ahead bool

	spare         []*tree.Batch // used batches, for reuse
	results       []tree.Result
	registrations map[znode.Path]znode.Zxid // the czxid of each current one
}

// flight is a batch that has not been applied yet.
type flight struct {
	*tree.Batch
	results []tree.Result
}

func (r *runner) run(requests []tree.Request) {
	r.t.Helper()
	var before *flight
	for len(requests) > 0 {
		f, size := r.start(before), r.size(r.src)
		requests = r.fill(f, requests, size/2)
		if before != nil {
			r.arrive(before)
			before.SetView(r.view())
		}
		requests = r.fill(f, requests, size-size/2)
		if before != nil {
			r.spare = append(r.spare, before.Batch)
		}
		if before = f; !r.ahead {
			r.arrive(f)
			r.spare = append(r.spare, f.Batch)
			before = nil
		}
	}
	if before != nil {
		r.arrive(before)
	}
}

// start returns an empty batch, planned on the previous one if there is one.
func (r *runner) start(before *flight) *flight {
	var view tree.View = r.view()
	f, next := &flight{}, r.next()
	if before != nil {
		before.SetView(r.view())
		view, next = before, before.Next()
	}
	if n := len(r.spare); n > 0 {
		f.Batch, r.spare = r.spare[n-1], r.spare[:n-1]
		f.Reset(view, next)
		return f
	}
	f.Batch = tree.NewBatch(view, next, r.limits)
	f.Noted, f.EnforceQuota = r.noted, true
	return f
}

// fill adds up to most requests, as far as they fit, and returns the rest.
func (r *runner) fill(f *flight, requests []tree.Request, most int) []tree.Request {
	r.t.Helper()
	for ; most > 0 && len(requests) > 0; most-- {
		txns, registrations := encoded(f.Txns()), f.Registrations()
		result, ok := f.Add(requests[0])
		if !ok {
			if f.Len() == 0 {
				r.t.Fatal("an empty batch refuses a request")
			}
			if !bytes.Equal(txns, encoded(f.Txns())) || !slices.Equal(registrations, f.Registrations()) {
				r.t.Fatalf("the refused %#v changed the batch", requests[0].Op)
			}
			break
		}
		f.results = append(f.results, result)
		requests = requests[1:]
	}
	return requests
}

// encoded returns the encoding of transactions in a record.
func encoded(txns []record.Txn) []byte {
	return (&record.Record{Txns: txns}).Append(nil)[len((&record.Record{}).Append(nil)):]
}

// arrive applies a batch, and checks that the result is what the batch predicted.
func (r *runner) arrive(f *flight) {
	r.t.Helper()
	if n := len(encoded(f.Txns())); n > r.limits.Bytes || len(f.Registrations()) > r.limits.Registrations {
		r.t.Fatalf("%d bytes and %d offices exceed %+v", n, len(f.Registrations()), r.limits)
	}
	f.SetView(r.view())
	foretold := look(f, f.Txns())
	r.results = append(r.results, r.land(f.Batch, f.results)...)
	is := look(r.view(), f.Txns())
	if !maps.Equal(foretold, is) {
		r.t.Fatalf("foretold\n%+v, it is\n%+v", foretold, is)
	}
	f.SetView(r.view())
	if still := look(f, f.Txns()); !maps.Equal(still, is) {
		r.t.Fatalf("behind the batch\n%+v, it is\n%+v", still, is)
	}
	for _, o := range f.Registrations() {
		switch czxid, taken := r.registrations[o.Path]; {
		case o.Node == nil && taken && czxid == o.Czxid:
			delete(r.registrations, o.Path)
		case o.Node != nil && !taken && o.Node.Czxid == o.Czxid:
			r.registrations[o.Path] = o.Czxid
		default:
			r.t.Fatalf("%+v, and the offices are %v", o, r.registrations)
		}
	}
}

// look describes all sessions in a view, and the znodes that the transactions affect.
func look(v tree.View, txns []record.Txn) map[string]string {
	shown := map[string]string{}
	for i := range txns {
		for _, c := range txns[i].Changes {
			for _, p := range []znode.Path{c.Path, c.Path.Parent()} {
				shown[string(p)] = fmt.Sprintf("%#v", v.Node(p))
			}
		}
	}
	for id := range znode.SessionID(4) {
		shown[fmt.Sprint(id)] = fmt.Sprintf("%+v %v", v.Session(id), v.Ephemerals(id))
	}
	return shown
}

// check compares the outcome of the requests with a model.
func (r *runner) check(m *model, want []tree.Result) {
	r.t.Helper()
	if len(r.results) != len(want) {
		r.t.Fatalf("%d results, want %d", len(r.results), len(want))
	}
	for i, got := range r.results {
		if err := sameResult(got, want[i]); err != nil {
			r.t.Fatalf("request %d, %#v: %v", i, got.Op, err)
		}
	}
	if err := m.diff(r.view()); err != nil {
		r.t.Fatal(err)
	}
	if !slices.Equal(r.events, m.events) {
		r.t.Fatalf("events\n%v, want\n%v", r.events, m.events)
	}
	if registrations := m.registrations(); !maps.Equal(r.registrations, registrations) {
		r.t.Fatalf("offices\n%v, want\n%v", r.registrations, registrations)
	}
}

func sameResult(got, want tree.Result) error {
	if !errors.Is(got.Err, want.Err) {
		return fmt.Errorf("error %w, want %w", got.Err, want.Err)
	}
	if len(got.Multi) != len(want.Multi) {
		return fmt.Errorf("%d results, want %d", len(got.Multi), len(want.Multi))
	}
	for i := range got.Multi {
		if err := sameResult(got.Multi[i], want.Multi[i]); err != nil {
			return fmt.Errorf("op %d: %w", i, err)
		}
	}
	if got.Epoch != want.Epoch {
		return fmt.Errorf("epoch %d, want %d", got.Epoch, want.Epoch)
	}
	if got.Stat != want.Stat {
		return fmt.Errorf("stat %+v, want %+v", got.Stat, want.Stat)
	}
	if want.Path != "" && got.Path != want.Path {
		return fmt.Errorf("path %q, want %q", got.Path, want.Path)
	}
	return nil
}

// script holds requests for a tree, and the model's results for them.
type script struct {
	noted    func(znode.Path) bool
	setup    []tree.Request // runs first, one request at a time
	requests []tree.Request
	model    *model
	results  []tree.Result // of the requests
}

func newScript(t *testing.T, seed uint64) *script {
	src, s := newSource(seed), &script{model: newModel(newTree(t).tree.Zxid())}
	if seed%2 == 1 {
		s.noted = func(p znode.Path) bool { return strings.HasPrefix(string(p), "/a") }
	}
	if seed%4 > 1 {
		s.setup = limiting("/b", fmt.Sprintf("countHardLimit=%d,byteHardLimit=%d", mostZnodes, mostBytes))
	}
	for _, r := range s.setup {
		s.model.do(r)
	}
	s.model.noted, s.model.limited = s.noted, s.setup != nil
	src.notes = func() map[record.Ephemeral]any { return s.model.notes }
	for range 150 {
		r := src.request()
		s.requests, s.results = append(s.requests, r), append(s.results, s.model.do(r))
	}
	return s
}

// TestModelAgreesWhereverBatchesEnd runs random requests through batches of all sizes: results, state
// and events must be the model's, wherever the batches end.
func TestModelAgreesWhereverBatchesEnd(t *testing.T) {
	suite.In(t, suite.Quick, suite.LongRace)
	one, all := func(*source) int { return 1 }, func(*source) int { return math.MaxInt }
	some := func(src *source) int { return 1 + src.IntN(20) }
	tight := tree.Limits{Bytes: 2000, Registrations: 4}
	for seed := range uint64(30) {
		s := newScript(t, seed)
		for _, test := range []struct {
			name string
			runner
		}{
			{"one by one", runner{size: one, limits: plenty}},
			{"one by one, ahead", runner{size: one, limits: plenty, ahead: true}},
			{"all at once", runner{size: all, limits: plenty}},
			{"mixed", runner{size: some, limits: plenty}},
			{"mixed, ahead", runner{size: some, limits: plenty, ahead: true}},
			{"tight", runner{size: all, limits: tight}},
			{"tight, ahead", runner{size: some, limits: tight, ahead: true}},
		} {
			t.Run(fmt.Sprintf("%d %s", seed, test.name), func(t *testing.T) {
				r := &test.runner
				r.world, r.src, r.noted, r.registrations = newTree(t), newSource(seed), s.noted,
					map[znode.Path]znode.Zxid{}
				r.far = seed%3 == 0
				for _, setting := range s.setup {
					r.must(setting)
				}
				r.run(s.requests)
				r.check(s.model, s.results)
			})
		}
	}
}
