package tree_test

import (
	"bytes"
	"errors"
	"reflect"
	"sort"
	"testing"

	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/internal/zkserver/tree"
	"github.com/hquorum/hquorum/shim/znode"
)

// TestOnlyChangesAndLoggedOutcomesGetATransaction checks that a request gets a transaction, and thus a zxid, only if it
// changes something or its outcome must appear in the log.
func TestOnlyChangesAndLoggedOutcomesGetATransaction(t *testing.T) {
	w := newWorld(t)
	w.do(create("/a"))
	asked := func(r tree.Request) tree.Request {
		r.ForwardedBy = record.Forwarder{Server: "B", Number: 7}
		return r
	}
	list := []struct {
		r    tree.Request
		want int // the number of changes; -1 for no transaction
	}{
		{w.request(create("/b")), 1},
		{w.request(create("/b")), -1},
		{w.request(tree.Check{Path: "/a"}), -1},
		{w.request(tree.Multi{Ops: []tree.Op{tree.Check{Path: "/a"}}}), -1},
		{w.request(tree.Multi{}), -1},
		{w.request(tree.Multi{Ops: []tree.Op{create("/c"), tree.SetData{Path: "/c"}, tree.Delete{Path: "/c", Version: 1}}}), 3},
		{w.request(tree.Multi{Ops: []tree.Op{create("/c"), create("/c")}}), -1},
		{asked(w.request(create("/b"))), 0},
		{asked(w.request(tree.Check{Path: "/a"})), 0},
		{by(other, w.request(tree.SetACL{Path: "/a", ACL: closed})), 2}, // the second change records the client
		{internal(tree.NoOp{}), 0},
		{w.request(tree.NoOp{}), -1},
		{internal(tree.ForgetDepartures{}), -1},
		{w.request(tree.CloseSession{ID: session}), 1},
	}
	b := tree.NewBatch(w.view(), w.next(), plenty)
	logged, changes := []tree.Request{}, []int{}
	for i := range list {
		before := b.Next()
		result := w.add(b, list[i].r)[0]
		next := before
		if list[i].want >= 0 {
			next++
			logged, changes = append(logged, list[i].r), append(changes, list[i].want)
		}
		if result.Logged != (next > before) || b.Next() != next {
			t.Errorf("%#v: %+v, and zxid %d after %d", list[i].r.Op, result, b.Next(), before)
		}
	}
	txns := b.Txns()
	if len(txns) != len(logged) || b.Len() != len(list) {
		t.Fatalf("%d transactions of %d requests, want %d of %d", len(txns), b.Len(), len(logged), len(list))
	}
	for i := range txns {
		x, r := &txns[i], &logged[i]
		if len(x.Changes) != changes[i] || x.Session != r.Session || x.Time != r.Now || x.ForwardedBy != r.ForwardedBy {
			t.Errorf("%#v has %+v", r.Op, x)
		}
	}
}

// TestForwardedRequestGetsTheSameAnswerAsALocalOne checks that a forwarded request gets the same answer from the log as
// a local one gets directly.
func TestForwardedRequestGetsTheSameAnswerAsALocalOne(t *testing.T) {
	w := newWorld(t)
	w.far = true
	w.do(create("/a"), withACL(create("/c"), closed), createMode("/e", znode.ModeEphemeral))
	request := w.request
	stale := request(create("/n"))
	stale.Epoch = 7
	for _, r := range []tree.Request{
		request(create("/none/x")), request(create("/a")), request(create("/c/x")), request(create("a")), request(withACL(create("/n"), bad)), request(create("/e/x")),
		request(tree.Delete{Path: "/", Version: -1}), request(tree.Delete{Path: "/a", Version: 3}), request(tree.DeleteContainer{Path: "/e"}),
		request(tree.SetData{Path: "/none"}), request(tree.SetACL{Path: "/none", ACL: closed}), request(tree.Check{Path: "/none"}),
		request(tree.SetData{Path: "/a", Data: make([]byte, 1<<20)}),
		request(tree.Multi{Ops: []tree.Op{create("/n"), tree.Check{Path: "/none"}, createKind("/m", tree.KindTTL, 0, 5)}}),
		request(tree.Multi{Ops: []tree.Op{tree.SetACL{Path: "/a", ACL: closed}}}),
		request(tree.Multi{Ops: []tree.Op{tree.SetData{Path: "/a", Data: make([]byte, 1<<20)}}}),
		by(77, request(create("/n"))), stale, request(tree.CloseSession{ID: other}), request(nil),
		internal(tree.OpenSession{ID: session}), internal(tree.MoveSession{ID: 9}), internal(tree.CloseSession{ID: session}),
		internal(tree.SetArrival{Ephemeral: record.Ephemeral{Session: 9}}), internal(tree.DeleteEphemerals{End: tree.CloseSession{ID: 9}}),
		request(tree.Check{Path: "/a"}), request(tree.Multi{Ops: []tree.Op{tree.Check{Path: "/a"}}}), // these succeed
	} {
		answer := func(asker record.Forwarder) tree.Result {
			r.ForwardedBy = asker
			b := tree.NewBatch(w.view(), w.next(), tree.Limits{Bytes: 1 << 16})
			return w.land(b, w.add(b, r))[0]
		}
		direct, handed := answer(record.Forwarder{}), answer(record.Forwarder{Server: "B", Number: 1})
		if !reflect.DeepEqual(direct, handed) {
			t.Errorf("%#v:\n%+v, from the log\n%+v", r.Op, direct, handed)
		}
	}
}

// TestErrorCodes pins the stored error codes.
func TestErrorCodes(t *testing.T) {
	for code, want := range []error{
		nil, tree.ErrTooLarge, tree.ErrNoNode, tree.ErrNodeExists, tree.ErrNotEmpty, tree.ErrNoAuth, tree.ErrBadVersion, tree.ErrBadArguments,
		tree.ErrInvalidACL, tree.ErrNoChildrenForEphemerals, tree.ErrSessionExpired, tree.ErrSessionMoved, tree.ErrRuntimeInconsistency,
		tree.ErrUnimplemented, tree.ErrSessionExists, tree.ErrQuotaExceeded,
		tree.ErrUnimplemented, // a code of a later version
	} {
		if got := tree.Answer(create("/a"), &record.Txn{Error: byte(code)}, nil).Err; !errors.Is(got, want) {
			t.Errorf("%d: %v, want %v", code, got, want)
		}
	}
}

// TestRecreatedZnodeInheritsNothing checks that a recreated znode inherits nothing from its predecessor.
func TestRecreatedZnodeInheritsNothing(t *testing.T) {
	w := newWorld(t)
	w.do(create("/a"), tree.SetData{Path: "/a"}, create("/a/b"), tree.Delete{Path: "/a/b"})
	w.land(w.planned(tree.Delete{Path: "/a", Version: 1}, create("/a")))
	last := w.tree.Zxid()
	if n, want := w.node("/a").Stat(), (znode.Stat{Czxid: last, Mzxid: last, Pzxid: last, Ctime: 1, Mtime: 1, DataLength: 2}); n != want {
		t.Errorf("%+v, want %+v", n, want)
	}
}

// within returns a batch with that size limit.
func (w *world) within(bytes int, noted func(znode.Path) bool) *tree.Batch {
	b := tree.NewBatch(w.view(), w.next(), tree.Limits{Bytes: bytes, Registrations: 9})
	b.Noted = noted
	return b
}

// TestRequestFitsExactlyUpToTheLimit checks that a request of exactly the limit fits, and that a larger one leaves no
// trace.
func TestRequestFitsExactlyUpToTheLimit(t *testing.T) {
	w := newWorld(t)
	w.do(create("/a"), create("/b"), createMode("/e", znode.ModeEphemeral))
	for name, op := range map[string]tree.Op{
		"create":  createMode("/a/n", znode.ModeEphemeralSequential),
		"delete":  tree.Delete{Path: "/e"},
		"setData": tree.SetData{Path: "/a", Data: make([]byte, 1000)},
		"setACL":  tree.SetACL{Path: "/a", ACL: closed},
		"multi":   tree.Multi{Ops: []tree.Op{create("/n"), create("/n/n"), tree.Delete{Path: "/b"}}},
		"close":   tree.CloseSession{ID: session, Address: "host:1"},
		"failure": tree.Multi{Ops: []tree.Op{create("/n"), tree.Check{Path: "/none"}}},
	} {
		for _, asker := range []record.Forwarder{{}, {Server: "another server", Number: 1 << 60}} {
			for _, noted := range []func(znode.Path) bool{nil, everything} {
				r := w.request(op)
				r.ForwardedBy = asker
				w.exactly(r, noted, name)
			}
		}
	}
}

// exactly checks a batch that is just large enough for r.
func (w *world) exactly(r tree.Request, noted func(znode.Path) bool, name string) {
	w.t.Helper()
	least := sort.Search(1<<20, func(bytes int) bool {
		result, _ := w.within(bytes, noted).Add(r)
		return !errors.Is(result.Err, tree.ErrTooLarge)
	})
	b := w.within(least, noted)
	w.add(b, r)
	before := encoded(b.Txns())
	if len(before) > least {
		w.t.Errorf("%s: %d bytes are taken for %d", name, len(before), least)
	}
	if _, ok := b.Add(internal(create("/another"))); ok {
		w.t.Errorf("%s: another change fits", name)
	}
	if !bytes.Equal(encoded(b.Txns()), before) || b.Len() != 1 {
		w.t.Errorf("%s: the refused request left something", name)
	}
	if result := w.add(b, by(other, w.request(tree.Check{Path: "/zookeeper", Version: 3})))[0]; !errors.Is(result.Err, tree.ErrBadVersion) {
		w.t.Errorf("%s: a check after the refused request: %v", name, result.Err)
	}

	b = w.within(least-1, noted)
	if result := w.add(b, r)[0]; !errors.Is(result.Err, tree.ErrTooLarge) {
		w.t.Errorf("%s: a byte less: %v", name, result.Err)
	}
	for _, txn := range b.Txns() {
		if len(txn.Changes) > 0 || txn.ForwardedBy.Server == "" {
			w.t.Errorf("%s: what is too large left %+v", name, txn)
		}
	}
}
