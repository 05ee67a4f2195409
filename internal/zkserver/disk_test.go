package zkserver

import (
	"bytes"
	"context"
	"errors"
	"net"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hquorum/hquorum/internal/storage/journal"
	"github.com/hquorum/hquorum/internal/storage/journal/journaltest"
	"github.com/hquorum/hquorum/internal/storage/memstore"
	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/internal/zk/proto"
	"github.com/hquorum/hquorum/internal/zkserver/replica"
	"github.com/hquorum/hquorum/shim/store"
	"github.com/hquorum/hquorum/shim/znode"
)

// hanging returns a hook under which the calls that hangs selects ignore their contexts and block,
// from start until end.
func hanging(hangs func(memstore.Method) bool) (hook memstore.Hook, start, end func()) {
	var on atomic.Bool
	over := make(chan struct{})
	return func(c memstore.Call) memstore.Fault {
		if on.Load() && hangs(c.Method) {
			<-over
		}
		return memstore.Fault{}
	}, func() { on.Store(true) }, func() { close(over) }
}

func TestHungServerStopsServing(t *testing.T) {
	for name, hangs := range map[string]func(memstore.Method) bool{
		"every call":       func(memstore.Method) bool { return true },
		"all but renewals": func(m memstore.Method) bool { return m != memstore.Renew },
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				server := memstore.NewServer(memstore.Options{})
				hook, start, end := hanging(hangs)
				hung := open(t, Config{ID: "a"}, server.Open("/x/", hook))
				other := open(t, Config{ID: "b"}, server.Open("/x/", nil))
				defer hung.Close()
				defer other.Close()
				defer end()
				c := dial(t, hung)
				c.Open(10 * time.Second)
				mustCreate(c, "/lock", znode.ModeEphemeral)
				synctest.Wait() // until the other server's replica has both registrations
				start()
				for began := time.Now(); hung.Health() == nil; time.Sleep(100 * time.Millisecond) {
					if len(other.replica.Servers()) < 2 || time.Since(began) > time.Minute {
						t.Fatalf("after %v it serves, and the other sees %v; want it to stop first",
							time.Since(began), other.replica.Servers())
					}
				}
				time.Sleep(time.Second)
				c.Closed()
				time.Sleep(20 * time.Second)
				if node(other, "/lock") != nil {
					t.Error("the hung server's session lives on; want the other server to end it")
				}
			})
		})
	}
}

// Nothing suspends the server here, so the connection must notice by itself.
func TestConnectionChecksTheLease(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		hook, start, end := hanging(func(memstore.Method) bool { return true })
		s := open(t, Config{}, memstore.NewServer(memstore.Options{}).Open("/x/", hook))
		defer s.Close()
		defer end()
		c := client(t, s)
		s.running.Go(func() { // blinds the watchdog
			for wait(s.ctx, time.Second) {
				s.probes.silentSince.Store(nil)
				s.state.unleased.Store(0)
			}
		})
		start()
		time.Sleep(6 * time.Second)
		c.Send(proto.OpExists, proto.ExistsRequest{Path: "/"}.Append)
		time.AfterFunc(15*time.Second, s.hub.Suspend)
		c.Closed() // without an answer
		if err := s.Suspended(); err != nil {
			t.Errorf("the watchdog has noticed %q; want the connection to be on its own", err)
		}
	})
}

func TestHungJournalEndsNoSession(t *testing.T) {
	for _, restarted := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			var latency atomic.Int64
			disk := journaltest.Disk{Latency: func() time.Duration { return time.Duration(latency.Swap(0)) }}
			server := memstore.NewServer(memstore.Options{})
			serve := func() *Server {
				return open(t, Config{ID: "a", Journal: journal.New(disk.Open, "/x/")}, server.Open("/x/", nil))
			}
			s := serve()
			c := dial(t, s)
			c.Open(4 * time.Second)
			mustCreate(c, "/lock", znode.ModeEphemeral)
			if restarted { // the session is from the server's previous run
				if err := errors.Join(s.Drain(t.Context()), s.Close()); err != nil {
					t.Fatal(err)
				}
				s = serve()
				client(t, s)
			}
			defer s.Close()
			latency.Store(int64(30 * time.Second))
			go func() { _ = s.committer.AppendNoOp(context.Background()) }()
			time.Sleep(32 * time.Second)
			if err := s.Health(); err != nil || node(s, "/lock") == nil {
				t.Errorf("restarted %t: after the hang Health() = %v and /lock = %v; want nil and the znode",
					restarted, err, node(s, "/lock"))
			}
			time.Sleep(5 * time.Second)
			if node(s, "/lock") != nil {
				t.Errorf("restarted %t: the session outlives its timeout; want it to expire", restarted)
			}
		})
	}
}

func TestNoSessionAgesWithoutAListener(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := open(t, Config{AwaitListener: true}, memstore.New())
		defer s.Close()
		c := dial(t, s)
		c.Open(4 * time.Second)
		mustCreate(c, "/lock", znode.ModeEphemeral)
		time.Sleep(time.Minute)
		if node(s, "/lock") == nil {
			t.Fatal("the session has expired; want it to wait for a listener")
		}
		go func() { _ = s.Serve(&idleListener{closed: make(chan struct{})}) }()
		time.Sleep(6 * time.Second)
		if node(s, "/lock") != nil {
			t.Error("the session lives on; want it to expire once there is a listener")
		}
	})
}

// idleListener never has a connection.
type idleListener struct {
	closed chan struct{}
	once   atomic.Bool
}

func (l *idleListener) Accept() (net.Conn, error) { <-l.closed; return nil, net.ErrClosed }
func (*idleListener) Addr() net.Addr              { return &net.UnixAddr{} }

func (l *idleListener) Close() error {
	if !l.once.Swap(true) {
		close(l.closed)
	}
	return nil
}

// corruptingStore is a store whose Load passes each key through rot, if that is set.
type corruptingStore struct {
	store.Store
	rot atomic.Pointer[func(*store.KV)]
}

func (r *corruptingStore) Load(ctx context.Context, each func(store.KV) error) (store.Revision, error) {
	return r.Store.Load(ctx, func(kv store.KV) error {
		if rot := r.rot.Load(); rot != nil {
			(*rot)(&kv)
		}
		return each(kv)
	})
}

func TestDamageIsFoundInTheBackground(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		st := &corruptingStore{Store: memstore.New()}
		s := open(t, Config{}, st)
		defer s.Close()
		mustCreate(client(t, s), "/orders", 0)
		if c, err := s.Check(t.Context()); err != nil || !c.Checksums || !c.Compared || c.Znodes != 5 {
			t.Errorf("Check() = %+v, %v; want 5 znodes with checksums, compared", c, err)
		}
		st.rot.Store(new(func(kv *store.KV) {
			kv.Value = bytes.ReplaceAll(kv.Value, []byte("orders"), []byte("mrders"))
		}))
		time.Sleep(2 * minCheckInterval)
		if err := s.checks.damage.get(); !errors.Is(err, ErrDamaged) || !exists(client(t, s), "/orders") {
			t.Errorf("the check has found %v; want ErrDamaged, and /orders served from memory", err)
		}
		if _, err := New(t.Context(), Config{}, st); !errors.Is(err, ErrDamaged) ||
			!strings.Contains(err.Error(), "restore") {
			t.Errorf("New() = %v; want ErrDamaged with advice", err)
		}
	})
}

// A server whose disk has lost another server's key must not end that server's sessions.
func TestLostServerKeyEndsNoSession(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		server := memstore.NewServer(memstore.Options{})
		a := open(t, Config{ID: "a"}, server.Open("/x/", nil))
		defer a.Close()
		c := dial(t, a)
		c.Open(4 * time.Second)
		mustCreate(c, "/lock", znode.ModeEphemeral)
		st := &corruptingStore{Store: server.Open("/x/", nil)}
		st.rot.Store(new(func(kv *store.KV) {
			kv.Key = store.Key(strings.Replace(string(kv.Key), "server", "rerver", 1))
		}))
		b := open(t, Config{ID: "b"}, st)
		defer b.Close()
		for range 20 {
			if time.Sleep(time.Second); !exists(c, "/lock") {
				t.Fatal("/lock is gone; want its session to live")
			}
		}
	})
}

// corrupt changes a znode in one server's memory, as a bug would.
func corrupt(t *testing.T, s *Server, p znode.Path) {
	t.Helper()
	var r record.Record
	s.replica.View(func(v *replica.View) { r.Head, _ = v.Head() })
	change := record.Change{Kind: record.DataSet, Path: p, Data: []byte("wrong")}
	r.Before, r.Txns = r.Zxid, []record.Txn{{Changes: []record.Change{change}}}
	if err := s.replica.Apply(store.Change{}, &r, nil); err != nil {
		t.Fatal(err)
	}
}

// Whether the wrong tree is the writer's or a follower's, that server stops and the others continue.
func TestDigestMismatchStopsOnlyTheWrongServer(t *testing.T) {
	for wrong := range 2 {
		synctest.Test(t, func(t *testing.T) {
			server := memstore.NewServer(memstore.Options{})
			var servers []*Server
			for range 3 {
				s := open(t, Config{}, server.Open("/x/", nil))
				defer s.Close()
				servers = append(servers, s)
			}
			c := client(t, servers[0])
			mustCreate(c, "/a", 0)
			synctest.Wait()
			corrupt(t, servers[wrong], "/a")
			for _, p := range []znode.Path{"/b", "/c"} { // a record carries the digest of the previous one
				c.Send(proto.OpCreate2, create(p, 0))
				time.Sleep(5 * time.Second)
			}
			for i, s := range servers {
				if err := s.Health(); i == wrong && !errors.Is(err, ErrDiverged) || i != wrong && err != nil {
					t.Errorf("server %d has the wrong tree: Health() of server %d = %v", wrong, i, err)
				}
			}
		})
	}
}

// A tree that a release without checksums has written gets them without a client's write.
func TestUnsealedTreeIsSealed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		st := memstore.New()
		if _, err := replica.NewTree().Write(t.Context(), st, nil, 0, func() {}); err != nil {
			t.Fatal(err)
		}
		if c, err := CheckStore(t.Context(), st); err != nil || c.Checksums {
			t.Fatalf("CheckStore() = %+v, %v; want no checksums yet", c, err)
		}
		defer open(t, Config{}, st).Close()
		synctest.Wait()
		if c, err := CheckStore(t.Context(), st); err != nil || !c.Checksums {
			t.Errorf("CheckStore() = %+v, %v; want checksums", c, err)
		}
	})
}

// A damaged leader stops, and the election ends the calls of a member that is just starting.
func TestStartSurvivesAnElection(t *testing.T) {
	for _, method := range []memstore.Method{memstore.Load, memstore.Grant} {
		synctest.Test(t, func(t *testing.T) {
			server := memstore.NewServer(memstore.Options{})
			defer open(t, Config{}, server.Open("/x/", nil)).Close()
			var failed atomic.Bool
			s := open(t, Config{}, server.Open("/x/", func(c memstore.Call) memstore.Fault {
				if c.Method == method && !failed.Swap(true) {
					return memstore.Fault{Outcome: memstore.LostAnswer}
				}
				return memstore.Fault{}
			}))
			defer s.Close()
			if err := s.Health(); err != nil || !failed.Load() {
				t.Errorf("Health() = %v, and call %d has failed: %t; want nil, true", err, method, failed.Load())
			}
		})
	}
}

// Clients do not wait for a disk that hangs, and are served again once it answers.
func TestJournalHangs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var latency atomic.Int64
		disk := journaltest.Disk{Latency: func() time.Duration { return time.Duration(latency.Load()) }}
		s := open(t, Config{Journal: journal.New(disk.Open, "/x/")},
			memstore.NewServer(memstore.Options{}).Open("/x/", nil))
		defer s.Close()
		dial(t, s).Open(8 * time.Second) // this records the journal in the store
		latency.Store(int64(10 * time.Second))
		go func() { _ = s.committer.AppendNoOp(context.Background()) }()
		time.Sleep(6 * time.Second)
		if err := s.Health(); err == nil || !strings.Contains(err.Error(), "the disk of the journal") {
			t.Errorf("health: %v", err)
		}
		latency.Store(0)
		time.Sleep(6 * time.Second)
		if err := s.Health(); err != nil {
			t.Errorf("when it answers: %v", err)
		}
		if slow := s.historyCounts().SlowWrites; slow != 1 {
			t.Errorf("%d slow writes are told of", slow)
		}
	})
}
