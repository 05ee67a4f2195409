package election_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/go-zookeeper/zk"
	"github.com/rs/zerolog"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
	"google.golang.org/grpc"

	"github.com/hquorum/hquorum/backend"
	"github.com/hquorum/hquorum/election"
	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/internal/testkit/poll"
	"github.com/hquorum/hquorum/shim"
	"github.com/hquorum/hquorum/shim/store/etcd"
	"github.com/hquorum/hquorum/shim/store/mem"
)

// house is an embedded etcd with shims on it.
type house struct {
	t    *testing.T
	etcd *backend.Backend
}

const prefix = "/test/"

func newHouse(t *testing.T) *house {
	b, err := backend.Embedded(t.Context(), backend.EmbeddedConfig{Dir: t.TempDir(), UnsafeNoSync: true, Log: zerolog.Nop()})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := b.Close(); err != nil {
			t.Error(err)
		}
	})
	return &house{t, b}
}

// shim is a server that nothing listens for.
func (h *house) shim(id string) *shim.Server {
	h.t.Helper()
	st, err := etcd.New(h.etcd.Conn, etcd.Options{Prefix: prefix, ID: id})
	if err != nil {
		h.t.Fatal(err)
	}
	s, err := shim.New(h.t.Context(), shim.Config{ID: id, TickTime: 100 * time.Millisecond}, st)
	if err != nil {
		h.t.Fatal(err)
	}
	h.t.Cleanup(func() {
		if err := errors.Join(s.Close(), st.Close()); err != nil {
			h.t.Error(err)
		}
	})
	return s
}

// queuer is a candidate whose requests are counted.
type queuer struct {
	*candidate
	counter *counter
}

func (h *house) candidate(server *shim.Server, host string, timeout time.Duration) *queuer {
	h.t.Helper()
	s, l := connect(h.t, server, timeout)
	q := &queuer{&candidate{name: name(host, 1), session: s, line: l}, &counter{Client: s}}
	q.Election = elect(h.t, election.Options{Client: q.counter, Server: q.name, Etcd: h.etcd.Client, Prefix: prefix})
	return q
}

// soon limits the wait for a condition that no event announces.
const soon = 20 * time.Second

// queued waits until n candidates are in the queue.
func (h *house) queued(n int) {
	h.t.Helper()
	poll.Until(h.t, soon, fmt.Sprintf("%d in the queue", n), func() bool {
		resp, err := h.etcd.Client.Get(h.t.Context(), prefix+"e"+master+"/", clientv3.WithPrefix(), clientv3.WithCountOnly())
		if err != nil {
			h.t.Fatal(err)
		}
		return resp.Count == int64(n)
	})
}

// places returns the queue, in its order.
func (h *house) places() []*mvccpb.KeyValue {
	h.t.Helper()
	order := clientv3.WithSort(clientv3.SortByCreateRevision, clientv3.SortAscend)
	resp, err := h.etcd.Client.Get(h.t.Context(), prefix+"e"+master+"/", clientv3.WithPrefix(), order)
	if err != nil {
		h.t.Fatal(err)
	}
	return resp.Kvs
}

func resign(t *testing.T, term *election.Term) {
	t.Helper()
	if err := term.Resign(t.Context()); err != nil {
		t.Fatal(err)
	}
}

// Candidates are served in their order, over two shims, and a change wakes one:
// who wins, and then the one who is first in the queue after it.
func TestQueue(t *testing.T) {
	h := newHouse(t)
	shims := []*shim.Server{h.shim("a"), h.shim("b")}
	const n = 6
	var waiting []*queuer
	var campaigns []*campaign
	for i := range n {
		q := h.candidate(shims[i%2], fmt.Sprintf("h%d", i), time.Minute)
		waiting, campaigns = append(waiting, q), append(campaigns, q.campaign(t.Context()))
		if i == 0 {
			campaigns[0].won(t)
		}
		h.queued(i)
	}
	watching := func(i, watches int) { // the first in the queue looks at the znode and waits
		t.Helper()
		poll.Until(t, soon, "the first one to watch", func() bool { return waiting[i].counter.of("watch") == watches })
	}
	watching(1, 2) // it has also begun to watch for HBase
	for i := range n - 1 {
		for _, q := range waiting {
			q.counter.reset()
		}
		if campaigns[i+1].over() {
			t.Fatalf("%d is elected while %d holds", i+1, i)
		}
		resign(t, campaigns[i].won(t))
		campaigns[i+1].won(t)
		if i+2 < n {
			watching(i+2, 1)
			if c := waiting[i+2].counter; c.all() != 2 || c.of("create") != 1 {
				t.Errorf("the first in the queue asked %v", c.asked)
			}
		}
		for j := i + 3; j < n; j++ {
			if c := waiting[j].counter; c.all() != 0 {
				t.Errorf("%d waits behind others, and asked %v", j, c.asked)
			}
		}
	}
	h.queued(0)
}

// One in the queue dies or gives up; the next moves up.
func TestQueueMovesUp(t *testing.T) {
	h := newHouse(t)
	server := h.shim("a")
	holder := h.candidate(server, "holder", time.Minute)
	term := holder.campaign(t.Context()).won(t)
	ctx, cancel := context.WithCancel(t.Context())
	dies, quits, last := h.candidate(server, "dies", time.Minute), h.candidate(server, "quits", time.Minute), h.candidate(server, "last", time.Minute)
	gone := quits.campaign(ctx)
	poll.Until(t, soon, "watches for HBase and on the master", func() bool { return quits.counter.of("watch") == 2 })
	dead := dies.campaign(t.Context())
	h.queued(2)
	g := last.campaign(t.Context())
	h.queued(3)
	cancel()
	<-gone.done
	if !errors.Is(gone.err, context.Canceled) {
		t.Error(gone.err)
	}
	h.queued(2)
	dies.session.Close()
	<-dead.done
	if !errors.Is(dead.err, election.ErrSession) {
		t.Error(dead.err)
	}
	h.queued(1)
	resign(t, term)
	g.won(t)
}

// A Java master stands outside of the queue, which waits for it.
func TestQueueAndJava(t *testing.T) {
	h := newHouse(t)
	server := h.shim("a")
	a := h.candidate(server, "a", time.Minute)
	first := a.campaign(t.Context()).won(t)
	j := newJava(t, server, "j", 1)
	poll.Until(t, soon, "the Java master waits", func() bool { return len(children(t, j.conn, backups)) == 1 })
	resign(t, first)
	poll.Until(t, soon, "the Java master is active", j.active.Load)
	b := h.candidate(server, "b", time.Minute)
	next, last := a.campaign(t.Context()), (*campaign)(nil)
	h.queued(1)
	last = b.campaign(t.Context())
	h.queued(2)
	j.conn.Close()
	resign(t, next.won(t))
	last.won(t)
}

// write reports whether a write under a fence lands.
func (h *house) write(fence []clientv3.Cmp) bool {
	h.t.Helper()
	resp, err := h.etcd.Client.Txn(h.t.Context()).If(fence...).Then(clientv3.OpPut("/mine", "x")).Commit()
	if err != nil {
		h.t.Fatal(err)
	}
	return resp.Succeeded
}

// After each kind of loss a write of the old epoch is refused, and one of the next
// is not.
func TestFence(t *testing.T) {
	h := newHouse(t)
	server := h.shim("a")
	const short = time.Second
	see := plain(t, server)
	for number, test := range []struct {
		name string
		why  error
		lose func(t *testing.T, q *queuer, term *election.Term)
	}{
		{"resigned", election.ErrResigned, func(t *testing.T, _ *queuer, term *election.Term) { resign(t, term) }},
		{"deleted", election.ErrDeposed, func(t *testing.T, _ *queuer, _ *election.Term) {
			if err := see.Delete(master, -1); err != nil {
				t.Fatal(err)
			}
		}},
		{"deleted and made anew in one request", election.ErrDeposed, func(t *testing.T, _ *queuer, _ *election.Term) {
			if _, err := see.Multi(&zk.DeleteRequest{Path: master, Version: -1}, &zk.CreateRequest{Path: master, Acl: open, Flags: zk.FlagEphemeral}); err != nil {
				t.Fatal(err)
			}
		}},
		{"closed", election.ErrSession, func(_ *testing.T, q *queuer, _ *election.Term) { q.session.Close() }},
		{"cut off", election.ErrDoubt, func(t *testing.T, q *queuer, _ *election.Term) {
			q.line.set(true)
			poll.Until(t, soon, "the session expires", func() bool { return !exists(t, see, master) })
		}},
	} {
		t.Run(test.name, func(t *testing.T) {
			q := h.candidate(server, fmt.Sprintf("h%d", number), short)
			term := q.campaign(t.Context()).won(t)
			fence, err := term.Fence()
			if err != nil || !h.write(fence) {
				t.Fatalf("refused in office, %v", err)
			}
			test.lose(t, q, term)
			if h.write(fence) {
				t.Error("a write of the old epoch landed")
			}
			lost(t, term, test.why)
			if err := see.Delete(master, -1); err != nil && !errors.Is(err, zk.ErrNoNode) {
				t.Fatal(err)
			}
			next := h.candidate(server, "next", time.Minute)
			again := next.campaign(t.Context()).won(t)
			anew, err := again.Fence()
			if err != nil || !h.write(anew) || h.write(fence) {
				t.Errorf("the new epoch's write landed %v, the old one's %v, %v", h.write(anew), h.write(fence), err)
			}
			next.Close()
		})
	}
}

// The same session twice in office: its own lease does not tell the terms apart.
func TestFenceOfTheSameSession(t *testing.T) {
	h := newHouse(t)
	q := h.candidate(h.shim("a"), "a", time.Minute)
	var fences [][]clientv3.Cmp
	for range 5 {
		term := q.campaign(t.Context()).won(t)
		fence, err := term.Fence()
		if err != nil {
			t.Fatal(err)
		}
		for i, old := range fences {
			if h.write(old) {
				t.Errorf("the fence of term %d holds in term %d", i, len(fences))
			}
		}
		if fences = append(fences, fence); !h.write(fence) {
			t.Error("refused in office")
		}
		resign(t, term)
	}
}

// slow is an etcd whose transactions take their time, so that the next batch
// gathers meanwhile.
type slow struct{ pb.KVClient }

func (s slow) Txn(ctx context.Context, r *pb.TxnRequest, options ...grpc.CallOption) (*pb.TxnResponse, error) {
	time.Sleep(2 * time.Millisecond)
	return s.KVClient.Txn(ctx, r, options...)
}

// office returns the key of who is in office, of which there must be one.
func (h *house) office() string {
	h.t.Helper()
	resp, err := h.etcd.Client.Get(h.t.Context(), prefix+record.RegistrationPrefix+master+"/", clientv3.WithPrefix())
	if err != nil || len(resp.Kvs) != 1 {
		h.t.Fatalf("%v, %v: want one key", resp, err)
	}
	return string(resp.Kvs[0].Key)
}

// A delete and a create that come in the same moment are of two terms.
func TestFenceInTheSameMoment(t *testing.T) {
	h := newHouse(t)
	h.etcd.Conn.KV = slow{h.etcd.Conn.KV}
	server := h.shim("a")
	see, busy := plain(t, server), plain(t, server)
	for _, path := range []string{"/hbase", "/other"} {
		if _, err := see.Create(path, []byte{}, 0, open); err != nil {
			t.Fatal(err)
		}
	}
	for range 30 {
		if _, err := see.Create(master, nil, zk.FlagEphemeral, open); err != nil {
			t.Fatal(err)
		}
		before := h.office()
		var all sync.WaitGroup
		all.Go(func() { // a batch under way, behind which the others wait
			if _, err := busy.Set("/other", []byte{}, -1); err != nil {
				t.Error(err)
			}
		})
		all.Go(func() {
			if err := see.Delete(master, -1); err != nil {
				t.Error(err)
			}
		})
		all.Go(func() {
			err := zk.ErrNodeExists
			for errors.Is(err, zk.ErrNodeExists) { // it came before the delete
				_, err = see.Create(master, nil, zk.FlagEphemeral, open)
			}
			if err != nil {
				t.Error(err)
			}
		})
		if all.Wait(); t.Failed() {
			return
		}
		if after := h.office(); after <= before {
			t.Fatalf("%s, and then %s", before, after)
		}
		if err := see.Delete(master, -1); err != nil {
			t.Fatal(err)
		}
	}
}

// One request that makes, deletes and makes the znode, time and again: there is a key for the
// last one.
func TestFenceInOneRequest(t *testing.T) {
	h := newHouse(t)
	see := plain(t, h.shim("a"))
	if _, err := see.Create("/hbase", []byte{}, 0, open); err != nil {
		t.Fatal(err)
	}
	take, leave := &zk.CreateRequest{Path: master, Acl: open, Flags: zk.FlagEphemeral}, &zk.DeleteRequest{Path: master, Version: -1}
	before := ""
	for _, ops := range [][]any{{take, leave, take}, {leave, take}, {leave, take, leave, take}} {
		if _, err := see.Multi(ops...); err != nil {
			t.Fatal(err)
		}
		if after := h.office(); after <= before {
			t.Errorf("%s, and then %s", before, after)
		} else {
			before = after
		}
	}
}

// A candidate whose server has died keeps its place no longer than its session:
// nothing but the quorum keeps the lease alive.
func TestPlaceEndsWithTheSession(t *testing.T) {
	if testing.Short() {
		t.Skip("takes as long as etcd's shortest lease")
	}
	h := newHouse(t)
	alive, dying := h.shim("alive"), h.shim("dying")
	first, second := h.candidate(alive, "first", time.Minute), h.candidate(dying, "second", time.Second)
	first.campaign(t.Context()).won(t)
	g := second.campaign(t.Context())
	h.queued(1)
	if err := dying.Close(); err != nil {
		t.Fatal(err)
	}
	h.queued(0)
	if g.over() {
		t.Error(g.err)
	}
	second.session.Close()
	<-g.done
}

// Who has lost its place, as the first in the queue or behind others, queues again, at the end.
func TestPlaceLost(t *testing.T) {
	h := newHouse(t)
	server := h.shim("a")
	const short = 3 * time.Second
	term := h.candidate(server, "holder", short).campaign(t.Context()).won(t)
	var campaigns []*campaign
	for i, host := range []string{"first", "second", "third"} {
		campaigns = append(campaigns, h.candidate(server, host, short).campaign(t.Context()))
		h.queued(i + 1)
	}
	for _, place := range h.places()[:2] {
		if _, err := h.etcd.Client.Revoke(t.Context(), clientv3.LeaseID(place.Lease)); err != nil {
			t.Fatal(err)
		}
	}
	h.queued(3)
	if first := string(h.places()[0].Value); first != name("third", 1).String() {
		t.Errorf("%s is the first", first)
	}
	resign(t, term)
	resign(t, campaigns[2].won(t))
	for range 2 {
		select {
		case <-campaigns[0].done:
			resign(t, campaigns[0].won(t))
			campaigns[0].done = nil
		case <-campaigns[1].done:
			resign(t, campaigns[1].won(t))
			campaigns[1].done = nil
		}
	}
}

// robbed loses its place in the queue while it makes the master's znode, and the answer too.
type robbed struct {
	election.Client
	rob  func()
	once sync.Once
}

func (r *robbed) Create(ctx context.Context, path string, data []byte, flags int32, acl []zk.ACL) (got string, err error) {
	got, err = r.Client.Create(ctx, path, data, flags, acl)
	if path == master {
		r.once.Do(func() {
			r.rob()
			<-ctx.Done()
			err = ctx.Err()
		})
	}
	return got, err
}

// Who is in office when it finds out that its place is lost stays there.
func TestPlaceLostInOffice(t *testing.T) {
	h := newHouse(t)
	s, _ := connect(t, h.shim("a"), 3*time.Second)
	client := &robbed{Client: s, rob: func() {
		for _, place := range h.places() {
			if _, err := h.etcd.Client.Revoke(t.Context(), clientv3.LeaseID(place.Lease)); err != nil {
				t.Error(err)
			}
		}
	}}
	e := elect(t, election.Options{Client: client, Server: name("a", 1), Etcd: h.etcd.Client, Prefix: prefix})
	term := (&candidate{Election: e}).campaign(t.Context()).won(t)
	if fence, err := term.Fence(); err != nil || !h.write(fence) {
		t.Errorf("refused in office: %v", err)
	}
}

// An etcd that is not there is told from an office that is taken.
func TestSilentEtcd(t *testing.T) {
	h := newHouse(t)
	s, _ := connect(t, h.shim("a"), time.Second)
	nobody, err := clientv3.New(clientv3.Config{Endpoints: []string{"127.0.0.1:1"}, Logger: zap.NewNop()})
	if err != nil {
		t.Fatal(err)
	}
	defer nobody.Close()
	e := elect(t, election.Options{Client: s, Server: name("a", 1), Etcd: nobody, Prefix: prefix})
	ctx, cancel := context.WithTimeout(t.Context(), 100*time.Millisecond)
	defer cancel()
	if _, err := e.Campaign(ctx); !errors.Is(err, context.DeadlineExceeded) || !strings.Contains(err.Error(), "etcd does not answer") {
		t.Error(err)
	}
}

func TestForeignEtcd(t *testing.T) {
	h := newHouse(t)
	server := h.shim("a")
	s, _ := connect(t, server, time.Minute)
	e := elect(t, election.Options{Client: s, Server: name("a", 1), Etcd: h.etcd.Client, Prefix: "/another/"})
	if _, err := e.Campaign(t.Context()); !errors.Is(err, election.ErrForeignEtcd) {
		t.Errorf("another prefix: %v", err)
	}
	poll.Until(t, soon, "the znode is given up", func() bool { return !exists(t, plain(t, server), master) })

	// Who waits finds out at once, and not when it is needed.
	term := h.candidate(server, "b", time.Minute).campaign(t.Context()).won(t)
	if _, err := e.Campaign(t.Context()); !errors.Is(err, election.ErrForeignEtcd) {
		t.Errorf("another prefix, behind another master: %v", err)
	}
	resign(t, term)

	// There may be another hquorum below that prefix, with a master of its own.
	st, err := etcd.New(h.etcd.Conn, etcd.Options{Prefix: "/another/", ID: "another"})
	if err != nil {
		t.Fatal(err)
	}
	defer st.Close()
	another, err := shim.New(t.Context(), shim.Config{}, st)
	if err != nil {
		t.Fatal(err)
	}
	defer another.Close()
	if _, err := plain(t, another).Create("/hbase", []byte{}, 0, open); err != nil {
		t.Fatal(err)
	}
	if _, err := plain(t, another).Create(master, nil, zk.FlagEphemeral, open); err != nil {
		t.Fatal(err)
	}
	if _, err := e.Campaign(t.Context()); !errors.Is(err, election.ErrForeignEtcd) {
		t.Errorf("another hquorum's prefix: %v", err)
	}

	elsewhere, err := shim.New(t.Context(), shim.Config{}, mem.New())
	if err != nil {
		t.Fatal(err)
	}
	defer elsewhere.Close()
	s, _ = connect(t, elsewhere, time.Minute)
	e = elect(t, election.Options{Client: s, Server: name("a", 1), Etcd: h.etcd.Client, Prefix: prefix})
	if _, err := e.Campaign(t.Context()); !errors.Is(err, election.ErrForeignEtcd) {
		t.Errorf("another etcd: %v", err)
	}
	s.Close()
}
