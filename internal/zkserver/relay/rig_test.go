package relay_test

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rs/zerolog"

	"github.com/hquorum/hquorum/internal/storage/memstore"
	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/internal/zkserver/auth"
	"github.com/hquorum/hquorum/internal/zkserver/commit"
	"github.com/hquorum/hquorum/internal/zkserver/relay"
	"github.com/hquorum/hquorum/internal/zkserver/replica"
	"github.com/hquorum/hquorum/internal/zkserver/replica/replicatest"
	"github.com/hquorum/hquorum/internal/zkserver/tree"
	"github.com/hquorum/hquorum/shim/store"
	"github.com/hquorum/hquorum/shim/znode"
)

// world is some servers of one store, in a bubble of synctest.
type world struct {
	t      *testing.T
	server *memstore.Server

	mu    sync.Mutex
	nodes map[string]*node // those that can be reached, by address
}

func newWorld(t *testing.T) *world {
	t.Helper()
	w := &world{t: t, server: memstore.NewServer(memstore.Options{}), nodes: map[string]*node{}}
	st := w.server.Open("", nil)
	replicatest.Create(t, st)
	secret := store.Op{Key: record.RelayKey, Value: record.Secret{7}.Append(nil)}
	if _, err := st.Commit(t.Context(), store.Txn{Ops: []store.Op{secret}}); err != nil {
		t.Fatal(err)
	}
	return w
}

// node is one server: a replica fed by its watch, a committer, and a relay.
type node struct {
	*commit.Committer
	w        *world
	address  string
	store    *memstore.Store
	replica  *replica.Replica
	relay    *relay.Server
	listener *pipes

	dialed int // how often it has connected to others

	mu    sync.Mutex
	log   []string   // events and replies, in order
	conns []net.Conn // that it has made
}

// start starts a server; hook decides what its store does.
func (w *world) start(address string, hook func(memstore.Call) memstore.Fault) *node {
	w.t.Helper()
	return w.startWith(address, hook, func(*commit.Options) {})
}

func (w *world) startWith(address string, hook func(memstore.Call) memstore.Fault, with func(*commit.Options)) *node {
	w.t.Helper()
	n := &node{w: w, address: address, store: w.server.Open("", hook), listener: &pipes{conns: make(chan net.Conn, 8), closed: make(chan struct{})}}
	n.replica = replica.New(zerolog.Nop(), replica.Hooks{Event: func(_ znode.EventType, p znode.Path, _ znode.Zxid, _, _ []znode.ACL) {
		n.note("event " + string(p))
	}})
	if err := replicatest.Load(w.t.Context(), n.replica, n.store); err != nil {
		w.t.Fatal(err)
	}
	dialer := &relay.Dialer{Secret: n.replica.Secret, Connect: n.dial}
	o := commit.Options{
		Store: n.store, Replica: n.replica, Log: zerolog.Nop(), Relay: dialer, Address: address, Timeout: 4 * time.Second,
	}
	with(&o)
	n.Committer = commit.New(o)
	n.relay = relay.NewServer(relay.Options{
		Committer: n.Committer, Replica: n.replica, Log: zerolog.Nop(),
	})
	n.relay.Serve(n.listener)
	w.mu.Lock()
	w.nodes[address] = n
	w.mu.Unlock()

	ctx, cancel := context.WithCancel(context.Background())
	var watching sync.WaitGroup
	watching.Go(func() { replicatest.Follow(ctx, n.replica, n.store, n.Apply) })
	w.t.Cleanup(func() {
		n.part()
		if err := errors.Join(n.relay.Close(), n.Close()); err != nil {
			w.t.Error(err)
		}
		cancel()
		watching.Wait()
	})
	return n
}

var errRefused = errors.New("nobody is there")

func (n *node) dial(_ context.Context, address string) (net.Conn, error) {
	n.w.mu.Lock()
	to := n.w.nodes[address]
	n.w.mu.Unlock()
	if to == nil {
		return nil, errRefused
	}
	mine, theirs := net.Pipe()
	select {
	case to.listener.conns <- theirs:
	default:
		return nil, errRefused
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	n.conns = append(n.conns, mine)
	n.dialed++
	return mine, nil
}

// reachOnly makes the given nodes the only ones that can be reached.
func (w *world) reachOnly(nodes ...*node) {
	w.mu.Lock()
	defer w.mu.Unlock()
	clear(w.nodes)
	for _, n := range nodes {
		w.nodes[n.address] = n
	}
}

// part makes the node unreachable and cuts what it has made.
func (n *node) part() {
	n.w.mu.Lock()
	delete(n.w.nodes, n.address)
	n.w.mu.Unlock()
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, c := range n.conns {
		_ = c.Close()
	}
}

func (n *node) note(what string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.log = append(n.log, what)
}

func (n *node) notes() []string {
	n.mu.Lock()
	defer n.mu.Unlock()
	return slices.Clone(n.log)
}

// pipes is a listener of pipes.
type pipes struct {
	conns  chan net.Conn
	once   sync.Once
	closed chan struct{}
}

func (p *pipes) Accept() (net.Conn, error) {
	select {
	case c := <-p.conns:
		return c, nil
	case <-p.closed:
		return nil, net.ErrClosed
	}
}

func (p *pipes) Close() error {
	p.once.Do(func() { close(p.closed) })
	return nil
}

func (p *pipes) Addr() net.Addr { return &net.TCPAddr{} }

// reply is a submitted write's outcome, once done is closed.
type reply struct {
	done chan struct{}
	commit.Outcome
	times int
}

// session is a client's.
type session struct {
	id    znode.SessionID
	epoch int64
}

var anyone = auth.ForwardedIdentity([]znode.ID{{Scheme: "ip", ID: "127.0.0.1"}}, 0)

func (n *node) submit(who session, op tree.Op) *reply {
	n.w.t.Helper()
	r := &reply{done: make(chan struct{})}
	req := tree.Request{Session: who.id, Epoch: who.epoch, Identity: anyone, From: "10.0.0.1:1", Now: time.Now().UnixMilli(), Op: op, Internal: who.id == 0}
	if err := n.Submit(n.w.t.Context(), &commit.Write{Request: req, Done: func(o commit.Outcome) {
		if r.times++; r.times == 1 {
			r.Outcome = o
			close(r.done)
		}
		n.note("reply " + string(o.Result.Path))
	}}); err != nil {
		n.w.t.Fatal(err)
	}
	return r
}

// must does an op that has to succeed.
func (n *node) must(who session, op tree.Op) commit.Outcome {
	n.w.t.Helper()
	r := n.submit(who, op)
	<-r.done
	if err := errors.Join(r.Err, r.Result.Err); err != nil {
		n.w.t.Fatalf("%+v: %v", op, err)
	}
	return r.Outcome
}

func (n *node) open(id znode.SessionID) session {
	n.w.t.Helper()
	n.must(session{}, tree.OpenSession{ID: id, Session: record.Session{Timeout: 1000, Epoch: 1}})
	return session{id, 1}
}

func create(p znode.Path) tree.Create {
	return tree.Create{Path: p, ACL: znode.OpenACL, Kind: tree.KindCreate2}
}

// pass lets d pass, and what is due by then happen.
func pass(d time.Duration) {
	time.Sleep(d)
	synctest.Wait()
}

// two starts ann, who writes for all, and bob.
func two(t *testing.T, ann, bob func(memstore.Call) memstore.Fault) (w *world, a, b *node) {
	t.Helper()
	w = newWorld(t)
	a, b = w.start("ann", ann), w.start("bob", bob)
	a.must(session{}, create("/p"))
	pass(time.Second)
	if _, me := a.Head(); !me {
		t.Fatal("who wrote first does not write for all")
	}
	return w, a, b
}

func child(i int) znode.Path { return znode.Path(fmt.Sprintf("/p/%02d", i)) }
