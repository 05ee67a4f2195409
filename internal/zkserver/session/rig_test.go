package session_test

import (
	"context"
	"errors"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rs/zerolog"

	"github.com/hquorum/hquorum/internal/storage/memstore"
	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/internal/zkserver/commit"
	"github.com/hquorum/hquorum/internal/zkserver/replica"
	"github.com/hquorum/hquorum/internal/zkserver/replica/replicatest"
	"github.com/hquorum/hquorum/internal/zkserver/session"
	"github.com/hquorum/hquorum/internal/zkserver/tree"
	"github.com/hquorum/hquorum/shim/store"
	"github.com/hquorum/hquorum/shim/znode"
)

const (
	minTimeout = 4 * time.Second
	maxTimeout = 90 * time.Second
)

// shim is one process. It must be made inside of a synctest bubble.
type shim struct {
	*session.Manager
	t         *testing.T
	store     store.Store
	replica   *replica.Replica
	committer *commit.Committer
	stop      func()
}

// newServer holds the znodes of an empty tree.
func newServer(t *testing.T, o memstore.Options) *memstore.Server {
	t.Helper()
	server := memstore.NewServer(o)
	replicatest.Create(t, server.Open("", nil))
	return server
}

// noted are the znodes of whom it is kept why they are gone.
func noted(p znode.Path) bool { return strings.HasPrefix(string(p), "/noted") }

func start(t *testing.T, name string, st store.Store, more ...func(*session.Options)) *shim {
	t.Helper()
	s := &shim{t: t, store: st}
	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	s.replica = replica.New(zerolog.Nop(), replica.Hooks{Session: func(id znode.SessionID, rec *record.Session) {
		if s.Manager != nil { // it is nil during the first load
			s.OnSession(id, rec)
		}
	}})
	if err := replicatest.Load(ctx, s.replica, st); err != nil {
		t.Fatal(err)
	}
	s.committer = commit.New(commit.Options{Store: st, Replica: s.replica, Noted: noted, Log: zerolog.Nop()})
	o := session.Options{
		Store: st, Replica: s.replica, Committer: s.committer, Server: name,
		Min: minTimeout, Max: maxTimeout, Log: zerolog.Nop(),
	}
	for _, set := range more {
		set(&o)
	}
	s.Manager = session.New(o)
	running.Go(func() { replicatest.Follow(ctx, s.replica, st, s.committer.Apply) })
	if err := s.Register(ctx); err != nil {
		t.Fatal(err)
	}
	s.stop = sync.OnceFunc(func() {
		if err := errors.Join(s.Close(), s.committer.Close()); err != nil {
			t.Error(err)
		}
		cancel()
		running.Wait()
	})
	t.Cleanup(s.stop)
	return s
}

// open opens a session and gives it a connection.
func (s *shim) open(timeout time.Duration) (session.Session, *conn) {
	s.t.Helper()
	got, err := s.Open(s.t.Context(), timeout)
	if err != nil {
		s.t.Fatal(err)
	}
	return got, s.bind(got)
}

func (s *shim) bind(to session.Session) *conn {
	s.t.Helper()
	c := &conn{}
	if err := s.Bind(to, c); err != nil {
		s.t.Fatal(err)
	}
	return c
}

func (s *shim) resume(old session.Session) session.Session {
	s.t.Helper()
	got, err := s.Resume(s.t.Context(), old.ID, old.Password[:], old.Timeout, "")
	if err != nil {
		s.t.Fatal(err)
	}
	return got
}

// ephemeral makes a znode for the session and returns what the write came to.
func (s *shim) ephemeral(of session.Session, p znode.Path) error {
	out := s.committer.Do(s.t.Context(), tree.Request{
		Session: of.ID, Epoch: of.Epoch, Identity: anyone{}, Now: time.Now().UnixMilli(),
		Op: tree.Create{Path: p, ACL: znode.OpenACL, Mode: znode.ModeEphemeral},
	})
	return errors.Join(out.Err, out.Result.Err)
}

// anyone may do anything.
type anyone struct{}

func (anyone) Allow([]znode.ACL, znode.Perms) bool      { return true }
func (anyone) User() string                             { return "" }
func (anyone) Fix(acl []znode.ACL) ([]znode.ACL, error) { return acl, nil }

// conn is a connection.
type conn struct {
	mu     sync.Mutex
	kicked []error
	at     time.Time
	busy   bool
}

func (c *conn) Kick(reason error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.kicked = append(c.kicked, reason)
	c.at = time.Now()
}

func (*conn) Address() string { return "client:1" }

func (c *conn) Busy() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.busy
}

func (c *conn) setBusy(busy bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.busy = busy
}

// check says why c was kicked, nil for not at all.
func (c *conn) check(t *testing.T, want error) {
	t.Helper()
	c.mu.Lock()
	defer c.mu.Unlock()
	if want == nil && len(c.kicked) > 0 || want != nil && (len(c.kicked) != 1 || !errors.Is(c.kicked[0], want)) {
		t.Errorf("kicked because of %v, want %v", c.kicked, want)
	}
}

// stored returns the session's record in the server, nil if there is none.
func stored(t *testing.T, server *memstore.Server, id znode.SessionID) (rec *record.Session) {
	t.Helper()
	replicatest.Stored(t, server.Open("", nil)).View(func(v *replica.View) { rec = v.Session(id) })
	return rec
}

// znodes returns how many znodes are in the server.
func znodes(t *testing.T, server *memstore.Server) (n int) {
	t.Helper()
	replicatest.Stored(t, server.Open("", nil)).View(func(v *replica.View) { n = v.NodeCount() - 1 })
	return n
}

// pass lets d pass, and what is due by then happen.
func pass(d time.Duration) {
	time.Sleep(d)
	synctest.Wait()
}

// born is the number of znodes of an empty tree.
var born = len(record.BuiltIn())
