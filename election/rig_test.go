package election_test

import (
	"context"
	"errors"
	"net"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/hquorum/hquorum/election"
	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/storage/memstore"
	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/quorum"
	"github.com/hquorum/hquorum/shim"
	"github.com/hquorum/hquorum/shim/store"
)

const (
	master  = "/hbase/master"
	backups = "/hbase/backup-masters"
	timeout = 10 * time.Second
	margin  = time.Second
)

var open = zk.WorldACL(zk.PermAll)

// rig is a quorum in this process, over a store in memory, for a synctest bubble.
type rig struct {
	t      *testing.T
	server *shim.Server
	store  *memstore.Server
	hook   atomic.Pointer[memstore.Hook]
}

func newRig(t *testing.T) *rig {
	r := &rig{t: t, store: memstore.NewServer(memstore.Options{})}
	st := r.store.Open("/hquorum/", func(c memstore.Call) memstore.Fault {
		if h := r.hook.Load(); h != nil {
			return (*h)(c)
		}
		return memstore.Fault{}
	})
	var err error
	if r.server, err = shim.New(t.Context(), shim.Config{}, st); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := r.server.Close(); err != nil {
			t.Error(err)
		}
	})
	return r
}

// line is how a client reaches the quorum; it can be cut.
type line struct {
	server *shim.Server
	mu     sync.Mutex
	down   bool
	nc     net.Conn
}

func (l *line) dial(ctx context.Context) (net.Conn, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.down {
		return nil, errors.New("no route to host")
	}
	nc, err := l.server.Dial(ctx)
	if err == nil {
		l.nc = nc
	}
	return nc, err
}

// set cuts the line, or restores it.
func (l *line) set(down bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.down = down; down && l.nc != nil {
		_ = l.nc.Close()
	}
}

func connect(t *testing.T, server *shim.Server, timeout time.Duration) (*quorum.Session, *line) {
	t.Helper()
	l := &line{server: server}
	s, err := quorum.Connect(t.Context(), quorum.Options{Dial: l.dial, Timeout: timeout})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(s.Close)
	return s, l
}

// candidate is an Election with its session.
type candidate struct {
	*election.Election
	name    payload.ServerName
	session *quorum.Session
	line    *line
}

func name(host string, start int64) payload.ServerName {
	return payload.ServerName{Host: host, Port: 16000, StartCode: start}
}

func (r *rig) candidate(host string, start int64, change ...func(*election.Options)) *candidate {
	r.t.Helper()
	s, l := connect(r.t, r.server, timeout)
	c := &candidate{name: name(host, start), session: s, line: l}
	o := election.Options{Client: s, Server: c.name, InfoPort: 16010, Margin: margin}
	for _, f := range change {
		f(&o)
	}
	c.Election = elect(r.t, o)
	return c
}

func elect(t *testing.T, o election.Options) *election.Election {
	t.Helper()
	e, err := election.New(o)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(e.Close)
	return e
}

// campaign campaigns in the background.
func (c *candidate) campaign(ctx context.Context) *campaign {
	g := &campaign{done: make(chan struct{})}
	go func() {
		defer close(g.done)
		g.term, g.err = c.Campaign(ctx)
	}()
	return g
}

type campaign struct {
	done chan struct{}
	term *election.Term
	err  error
}

func (g *campaign) over() bool {
	select {
	case <-g.done:
		return true
	default:
		return false
	}
}

// won waits for the term.
func (g *campaign) won(t *testing.T) *election.Term {
	t.Helper()
	select {
	case <-g.done:
	case <-time.After(20 * time.Second):
		t.Fatal("not elected")
	}
	if g.err != nil {
		t.Fatal(g.err)
	}
	return g.term
}

// lost waits for the end of a term.
func lost(t *testing.T, term *election.Term, why error) {
	t.Helper()
	select {
	case <-term.Lost():
	case <-time.After(20 * time.Second):
		t.Fatal("still in office")
	}
	if !errors.Is(term.Reason(), why) {
		t.Fatalf("lost because %v, want %v", term.Reason(), why)
	}
}

// java is a client that takes HMaster's steps (ActiveMasterManager), with nothing
// of package election.
type java struct {
	t      *testing.T
	conn   *zk.Conn
	name   string
	data   []byte
	active atomic.Bool
	stop   chan struct{}
	done   chan struct{}
}

type silent struct{}

func (silent) Printf(string, ...any) {}

func plain(t *testing.T, server *shim.Server) *zk.Conn {
	t.Helper()
	c, _, err := zk.Connect([]string{"127.0.0.1"}, timeout, zk.WithLogInfo(false), zk.WithLogger(silent{}),
		zk.WithDialer(func(string, string, time.Duration) (net.Conn, error) { return server.Dial(context.Background()) }))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Close)
	return c
}

// newJava starts one that stands for the office until it is in it.
func newJava(t *testing.T, server *shim.Server, host string, start int64) *java {
	n := name(host, start)
	j := &java{
		t: t, conn: plain(t, server), name: n.String(), stop: make(chan struct{}), done: make(chan struct{}),
		data: payload.Encode("master:16000", payload.Master{Server: n}),
	}
	for _, p := range []string{"/hbase", backups} {
		if _, err := j.conn.Create(p, []byte{}, 0, open); err != nil && !errors.Is(err, zk.ErrNodeExists) {
			t.Fatal(err)
		}
	}
	go j.stand()
	t.Cleanup(func() {
		close(j.stop)
		<-j.done
	})
	return j
}

func (j *java) stand() {
	defer close(j.done)
	if _, err := j.conn.Create(backups+"/"+j.name, j.data, zk.FlagEphemeral, open); err != nil {
		j.t.Error(err)
		return
	}
	for {
		_, err := j.conn.Create(master, j.data, zk.FlagEphemeral, open)
		if err != nil && !errors.Is(err, zk.ErrNodeExists) {
			j.t.Error(err)
			return
		}
		exists, _, changed, watchErr := j.conn.ExistsW(master)
		switch {
		case watchErr != nil:
			j.t.Error(watchErr)
			return
		case !exists:
			continue
		case err == nil:
			if err := j.conn.Delete(backups+"/"+j.name, -1); err != nil {
				j.t.Error(err)
			}
			j.active.Store(true)
			return
		}
		select {
		case <-changed:
		case <-j.stop:
			return
		}
	}
}

// elects says that a call is the commit that puts a master's znode.
func elects(c memstore.Call) bool {
	return slices.ContainsFunc(c.Txn.Ops, func(op store.Op) bool {
		return strings.HasPrefix(string(op.Key), record.RegistrationPrefix+master+"/") && !op.Delete
	})
}

// failing makes the commits that put the master's znode end so, once.
func (r *rig) failing(outcome memstore.Outcome, delay time.Duration) {
	var once sync.Once
	h := memstore.Hook(func(c memstore.Call) (f memstore.Fault) {
		if elects(c) {
			once.Do(func() { f = memstore.Fault{Outcome: outcome, Delay: delay} })
		}
		return f
	})
	r.hook.Store(&h)
}
