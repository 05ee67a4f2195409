package zkserver

import (
	"context"
	"errors"
	"net"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hquorum/hquorum/internal/base/version"
	"github.com/hquorum/hquorum/internal/storage/memstore"
	"github.com/hquorum/hquorum/internal/zk/proto"
	"github.com/hquorum/hquorum/internal/zkserver/conn/conntest"
	"github.com/hquorum/hquorum/internal/zkserver/replica"
	"github.com/hquorum/hquorum/internal/zkserver/tree"
	"github.com/hquorum/hquorum/shim/store"
	"github.com/hquorum/hquorum/shim/znode"
)

func open(t *testing.T, cfg Config, st store.Store) *Server {
	t.Helper()
	s, err := New(context.Background(), cfg, st)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func dial(t *testing.T, s *Server) *conntest.Client {
	t.Helper()
	nc, err := s.Dial(context.Background())
	if err != nil {
		t.Fatal(err)
	}
	return conntest.New(t, nc)
}

func client(t *testing.T, s *Server) *conntest.Client {
	t.Helper()
	c := dial(t, s)
	c.Open(time.Minute)
	return c
}

func create(p znode.Path, mode znode.CreateMode) func([]byte) []byte {
	return proto.CreateRequest{Path: p, ACL: znode.OpenACL, Mode: mode}.Append
}

func mustCreate(c *conntest.Client, p znode.Path, mode znode.CreateMode) znode.Stat {
	var r proto.Create2Response
	c.Must(proto.OpCreate2, create(p, mode), &r)
	return r.Stat
}

func exists(c *conntest.Client, p znode.Path) bool {
	return c.Call(proto.OpExists, proto.ExistsRequest{Path: p}.Append).Err == proto.OK
}

func node(s *Server, p znode.Path) (n *tree.Node) {
	s.replica.View(func(v *replica.View) { n = v.Node(p) })
	return n
}

func TestBirth(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		server := memstore.NewServer(memstore.Options{})
		a := open(t, Config{}, server.Open("/x/", nil))
		defer a.Close()
		c := client(t, a)
		var got proto.GetChildren2Response
		c.Must(proto.OpGetChildren2, proto.GetChildrenRequest{Path: "/zookeeper"}.Append, &got)
		if len(got.Children) != 2 || got.Stat.Czxid != 0 || got.Stat.Ctime != 0 {
			t.Errorf("/zookeeper: %+v", got)
		}
		mustCreate(c, "/a", 0)
		// Another server finds the tree and leaves it alone; another prefix is
		// another tree.
		b := open(t, Config{}, server.Open("/x/", nil))
		defer b.Close()
		other := open(t, Config{}, server.Open("/y/", nil))
		defer other.Close()
		if !exists(client(t, b), "/a") || exists(client(t, other), "/a") {
			t.Error("the trees are mixed up")
		}
	})
}

func TestBirthWithAnUnsureStore(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		tries := 0
		hook := func(c memstore.Call) memstore.Fault {
			if c.Method == memstore.Commit && tries < 3 {
				tries++
				outcomes := []memstore.Outcome{memstore.Unavailable, memstore.LostRequest, memstore.LostAnswer}
				return memstore.Fault{Outcome: outcomes[tries-1]}
			}
			return memstore.Fault{}
		}
		s := open(t, Config{}, memstore.NewServer(memstore.Options{}).Open("/x/", hook))
		defer s.Close()
		if !exists(client(t, s), "/zookeeper/config") {
			t.Error("no tree")
		}
	})
}

func TestSessionsSurviveARestart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		server := memstore.NewServer(memstore.Options{})
		s := open(t, Config{}, server.Open("/x/", nil))
		c := client(t, s)
		made := mustCreate(c, "/e", znode.ModeEphemeral)
		session := c.Session
		if err := s.Close(); err != nil {
			t.Fatal(err)
		}
		c.Closed()
		time.Sleep(30 * time.Second)
		s = open(t, Config{}, server.Open("/x/", nil))
		defer s.Close()
		again := dial(t, s)
		request := proto.ConnectRequest{
			LastZxidSeen: made.Czxid, Timeout: session.Timeout, SessionID: session.SessionID, Password: session.Password,
		}
		if got, ok := again.Handshake(request); !ok || got.SessionID != session.SessionID {
			t.Fatalf("resumed as %+v", got)
		}
		var stat proto.StatResponse
		again.Must(proto.OpExists, proto.ExistsRequest{Path: "/e"}.Append, &stat)
		if stat.Stat != made {
			t.Errorf("stat %+v, was %+v", stat.Stat, made)
		}
		if next := mustCreate(again, "/next", 0); next.Czxid <= made.Czxid {
			t.Errorf("zxid %d after %d", next.Czxid, made.Czxid)
		}
	})
}

// Another server ends the session of one that died, and tells the watchers of its znodes.
func TestDeathOfAServer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		server := memstore.NewServer(memstore.Options{})
		dying := open(t, Config{}, server.Open("/x/", nil))
		survivor := open(t, Config{}, server.Open("/x/", nil))
		defer survivor.Close()
		c, w := client(t, dying), dial(t, survivor)
		w.Open(3 * time.Minute)
		mustCreate(w, "/p", 0)
		sync := func(c *conntest.Client) {
			c.Must(proto.OpSync, proto.SyncRequest{Path: "/"}.Append, &proto.SyncResponse{})
		}
		sync(c)
		mustCreate(c, "/p/e", znode.ModeEphemeral)
		sync(w)
		w.Must(proto.OpGetChildren, proto.GetChildrenRequest{Path: "/p", Watch: true}.Append, &proto.GetChildrenResponse{})
		dying.Close()
		time.Sleep(80 * time.Second)
		if e, _ := w.Event(); e.Type != znode.EventChildrenChanged || e.Path != "/p" {
			t.Errorf("event %+v", e)
		}
		var stat proto.StatResponse
		w.Must(proto.OpExists, proto.ExistsRequest{Path: "/p"}.Append, &stat)
		if s := stat.Stat; s.NumChildren != 0 || s.Cversion != 2 {
			t.Errorf("parent %+v", s)
		}
		later := open(t, Config{}, server.Open("/x/", nil)) // sees what is stored
		defer later.Close()
		if n := node(later, "/p"); n.Stat() != stat.Stat {
			t.Errorf("stored %+v, shown %+v", n.Stat(), stat.Stat)
		}
	})
}

// Zxids rise through restarts, above a floor, and with Restored by a day at least. While they are ahead of the clock, a
// start skips up to a minute of them.
func TestZxidsNeverGoBack(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		server := memstore.NewServer(memstore.Options{})
		s := open(t, Config{}, server.Open("/x/", nil))
		last := mustCreate(client(t, s), "/a", 0).Czxid
		s.Close()
		for _, test := range []struct {
			name string
			cfg  Config
			most znode.Zxid // that zxids rise by
		}{
			{"plain restart", Config{}, 10 * aSecond},
			{"a floor that is known", Config{ZxidFloor: last}, 10 * aSecond},
			{"a floor beyond", Config{ZxidFloor: last + 1<<40}, 1<<40 + 70*aSecond},
			{"said to be restored", Config{Restored: true}, zxidsPerDay + 70*aSecond},
			{"plain restart after that", Config{}, 61 * aSecond},
		} {
			s := open(t, test.cfg, server.Open("/x/", nil))
			made := mustCreate(client(t, s), "/n", znode.ModePersistentSequential).Czxid
			if made <= last || made <= test.cfg.ZxidFloor || made-last > test.most {
				t.Errorf("%s: zxid %d after %d", test.name, made, last)
			}
			if test.cfg.Restored && made-last < zxidsPerDay {
				t.Errorf("%s: zxids went from %d to %d", test.name, last, made)
			}
			last = made
			s.Close()
			time.Sleep(time.Second)
		}
	})
}

// aSecond is by how many zxids a new writer is ahead of one that began a second before.
const aSecond znode.Zxid = 1 << 20

// A client whose session a backup lacks is told that it has expired, whatever zxid it has seen. An empty store turns it
// away instead. A new session with a zxid of the future is let in only with Restored.
func TestRestoredBackup(t *testing.T) {
	for name, test := range map[string]struct {
		restored, old, ok bool
		later             znode.Zxid
	}{
		"backup":                   {old: true, ok: true, later: 100},
		"backup of an hour ago":    {old: true, ok: true, later: 3600 * aSecond},
		"zookeeper":                {ok: true, later: 0x2f00000abc - 946684800*aSecond}, // by then it had elected 47 leaders
		"time to come":             {later: 7200 * aSecond},
		"time to come, by a flag":  {later: 7200 * aSecond, restored: true, ok: true},
		"backup, and time to come": {old: true, later: 7200 * aSecond},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				began := znode.Zxid(time.Now().Unix()) * aSecond
				restored := memstore.NewServer(memstore.Options{ClusterID: 7})
				lost := proto.ConnectRequest{Timeout: 10000, SessionID: 7, LastZxidSeen: began + test.later}
				want := turnedAway
				if test.old {
					old := memstore.NewServer(memstore.Options{})
					s := open(t, Config{}, old.Open("/x/", nil))
					mustCreate(client(t, s), "/a", 0)
					copyTo(t, old, restored)
					lost, want = comeback(client(t, s), lost.LastZxidSeen), expired
					s.Close()
				}
				time.Sleep(time.Hour)
				s := open(t, Config{Restored: test.restored}, restored.Open("/x/", nil))
				defer s.Close()
				expectOutcome(t, "from before", s, lost, want)
				fresh := proto.ConnectRequest{Timeout: 10000, LastZxidSeen: began + test.later}
				if _, ok := dial(t, s).Handshake(fresh); ok != test.ok {
					t.Errorf("a new session is let in: %v; want %v", ok, test.ok)
				}
				if test.old && node(s, "/a") == nil {
					t.Error("/a is not there")
				}
			})
		})
	}
}

func copyTo(t *testing.T, from, to *memstore.Server) {
	t.Helper()
	var ops []store.Op
	ctx := context.Background()
	if _, err := from.Open("/x/", nil).Load(ctx, func(kv store.KV) error {
		if kv.Lease == 0 {
			ops = append(ops, store.Op{Key: kv.Key, Value: kv.Value})
		}
		return nil
	}); err != nil {
		t.Fatal(err)
	}
	if _, err := to.Open("/x/", nil).Commit(ctx, store.Txn{Ops: ops}); err != nil {
		t.Fatal(err)
	}
}

func TestStoreOutOfReach(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		server := memstore.NewServer(memstore.Options{})
		s := open(t, Config{NoReadOnly: true}, server.Open("/x/", nil))
		defer s.Close()
		c := client(t, s)
		mustCreate(c, "/e", znode.ModeEphemeral)
		session := c.Session
		server.SetDown(true)
		start := time.Now()
		c.Closed()
		if took := time.Since(start); took < 10*time.Second || took > 10*time.Second+probeInterval {
			t.Errorf("clients were sent away after %v; want five ticks after the first unanswered probe", took)
		}
		if s.Health() == nil {
			t.Error("healthy without a store")
		}
		refused := dial(t, s)
		start = time.Now()
		if got, ok := refused.Handshake(proto.ConnectRequest{Timeout: 10000, HasReadOnly: true, ReadOnly: true}); ok {
			t.Errorf("a session without a store: %+v", got)
		}
		if took := time.Since(start); took > 0 {
			t.Errorf("refused after %v", took)
		}
		word, err := s.Dial(context.Background())
		if err != nil {
			t.Fatal(err)
		}
		if got := conntest.Text(t, word, "srvr"); got != "This ZooKeeper instance is not currently serving requests\n" {
			t.Errorf("srvr: %q", got)
		}
		time.Sleep(5 * time.Minute)
		server.SetDown(false)
		time.Sleep(time.Second)
		if err := s.Health(); err != nil {
			t.Errorf("not recovered: %v", err)
		}
		again := dial(t, s)
		request := proto.ConnectRequest{Timeout: session.Timeout, SessionID: session.SessionID, Password: session.Password}
		if got, ok := again.Handshake(request); !ok || got.SessionID != session.SessionID {
			t.Errorf("the session has not outlived the outage: %+v", got)
		}
		if !exists(again, "/e") {
			t.Error("its znode has not")
		}
	})
}

// What the store has forgotten is made up for by loading again; watchers are told.
func TestCompaction(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		server := memstore.NewServer(memstore.Options{})
		a, b := open(t, Config{}, server.Open("/x/", nil)), open(t, Config{}, server.Open("/x/", nil))
		defer a.Close()
		defer b.Close()
		w := client(t, a)
		w.Call(proto.OpExists, proto.ExistsRequest{Path: "/new", Watch: true}.Append)
		cb := client(t, b)
		server.BreakStreams() // a follows again after a pause
		synctest.Wait()
		mustCreate(cb, "/other", 0)
		mustCreate(cb, "/new", 0)
		server.Compact(server.Revision())
		if e, _ := w.Event(); e.Type != znode.EventCreated || e.Path != "/new" {
			t.Errorf("event %+v", e)
		}
		if !exists(w, "/other") {
			t.Error("/other is missing")
		}
		mustCreate(cb, "/later", 0)
		w.Must(proto.OpSync, proto.SyncRequest{Path: "/"}.Append, &proto.SyncResponse{})
		if !exists(w, "/later") {
			t.Error("/later is missing: the stream does not go on")
		}
	})
}

func TestReaping(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := open(t, Config{ContainerCheckInterval: 10 * time.Second}, memstore.New())
		defer s.Close()
		c := dial(t, s)
		c.Open(3 * time.Minute)
		for _, p := range []znode.Path{"/used", "/unused"} {
			c.Must(proto.OpCreateContainer, create(p, znode.ModeContainer), &proto.Create2Response{})
		}
		mustCreate(c, "/used/x", 0)
		ttl := proto.CreateTTLRequest{TTL: 15_000}
		ttl.ACL, ttl.Mode = znode.OpenACL, znode.ModePersistentTTL
		for _, ttl.Path = range []znode.Path{"/ttl", "/ttl-with-child"} {
			c.Must(proto.OpCreateTTL, ttl.Append, &proto.Create2Response{})
		}
		mustCreate(c, "/ttl-with-child/x", 0)
		time.Sleep(12 * time.Second)
		if !exists(c, "/used") || !exists(c, "/ttl") {
			t.Error("reaped too early")
		}
		c.Must(proto.OpDelete, proto.DeleteRequest{Path: "/used/x", Version: -1}.Append, nil)
		time.Sleep(20 * time.Second)
		for p, want := range map[znode.Path]bool{"/used": false, "/unused": true, "/ttl": false, "/ttl-with-child": true} {
			if exists(c, p) != want {
				t.Errorf("%s exists: %v", p, !want)
			}
		}
	})
}

func TestDrain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		server := memstore.NewServer(memstore.Options{})
		hook := func(c memstore.Call) memstore.Fault {
			if c.Method == memstore.Commit {
				return memstore.Fault{Before: time.Second}
			}
			return memstore.Fault{}
		}
		s := open(t, Config{}, server.Open("/x/", hook))
		c, idle := client(t, s), client(t, s)
		silent := dial(t, s)
		l := &listener{accept: make(chan net.Conn), closed: make(chan struct{})}
		served := make(chan error, 1)
		go func() { served <- s.Serve(l) }()
		c.Send(proto.OpCreate, create("/a", 0))
		c.Send(proto.OpGetData, proto.GetDataRequest{Path: "/a"}.Append)
		synctest.Wait()
		ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
		defer cancel()
		if err := s.Drain(ctx); err != nil {
			t.Errorf("drain: %v", err)
		}
		for range 2 {
			if f := c.Recv(); f.Err != proto.OK {
				t.Errorf("in flight: %+v", f)
			}
		}
		for _, c := range []*conntest.Client{c, idle, silent} {
			c.Closed()
		}
		if err := <-served; err != nil {
			t.Errorf("Serve: %v", err)
		}
		if _, err := s.Dial(ctx); err == nil {
			t.Error("a drained server takes clients")
		}
		if err := s.Close(); err != nil {
			t.Error(err)
		}
		s = open(t, Config{}, server.Open("/x/", nil))
		defer s.Close()
		again := dial(t, s)
		request := proto.ConnectRequest{Timeout: 10000, SessionID: idle.Session.SessionID, Password: idle.Session.Password}
		if got, ok := again.Handshake(request); !ok || got.SessionID != idle.Session.SessionID {
			t.Errorf("not resumable: %+v", got)
		}
	})
}

// A drain that takes too long ends with its context.
func TestDrainGivesUp(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var stuck atomic.Bool
		s := open(t, Config{}, memstore.NewServer(memstore.Options{}).Open("/x/", func(c memstore.Call) memstore.Fault {
			if stuck.Load() && c.Method == memstore.Commit {
				return memstore.Fault{Before: time.Minute}
			}
			return memstore.Fault{}
		}))
		c := client(t, s)
		stuck.Store(true)
		c.Send(proto.OpCreate, create("/a", 0))
		synctest.Wait()
		ctx, cancel := context.WithTimeout(context.Background(), time.Second)
		defer cancel()
		if err := s.Drain(ctx); !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("drain: %v", err)
		}
		s.Close()
		c.Closed()
	})
}

// A drain does not wait for answers of a store that is away, whether that is known when
// it begins or found out meanwhile.
func TestDrainWhileTheStoreIsAway(t *testing.T) {
	for known, most := range map[time.Duration]time.Duration{0: 6 * time.Second, 5 * time.Second: 1100 * time.Millisecond} {
		t.Run(known.String(), func(t *testing.T) { synctest.Test(t, func(t *testing.T) { drainAway(t, known, most) }) })
	}
}

func drainAway(t *testing.T, known, most time.Duration) {
	var silent atomic.Bool
	s := open(t, Config{}, memstore.NewServer(memstore.Options{}).Open("/x/", func(memstore.Call) memstore.Fault {
		if silent.Load() {
			return memstore.Fault{Before: time.Hour}
		}
		return memstore.Fault{}
	}))
	defer s.Close()
	clients := []*conntest.Client{client(t, s), client(t, s), client(t, s)}
	silent.Store(true)
	for _, c := range clients { // the store has one of their writes, the others wait behind it
		c.Send(proto.OpCreate, create("/a", 0))
		synctest.Wait()
	}
	time.Sleep(known)
	start := time.Now()
	if err := s.Drain(context.Background()); err != nil {
		t.Errorf("drain: %v", err)
	}
	if took := time.Since(start); took > most {
		t.Errorf("drained in %v", took)
	}
	for _, c := range clients {
		c.Closed()
	}
}

// listener hands out what the test gives it.
type listener struct {
	accept chan net.Conn
	closed chan struct{}
}

func (l *listener) Accept() (net.Conn, error) {
	select {
	case nc := <-l.accept:
		return nc, nil
	case <-l.closed:
		return nil, net.ErrClosed
	}
}

func (l *listener) Close() error {
	select {
	case <-l.closed:
	default:
		close(l.closed)
	}
	return nil
}

func (l *listener) Addr() net.Addr { return &net.TCPAddr{Port: 2181} }

func TestConfig(t *testing.T) {
	c, err := Config{}.withDefaults()
	if err != nil {
		t.Fatal(err)
	}
	if c.MinSessionTimeout != 4*time.Second || c.MaxSessionTimeout < 90*time.Second || c.MaxClientCnxns != 60 || c.MaxBuffer != 0xfffff || c.ID == "" || c.Version != version.Number {
		t.Errorf("defaults: %+v", c)
	}
	for tick, want := range map[time.Duration]time.Duration{30 * time.Second: 10 * time.Minute, 3 * time.Hour: 24 * time.Hour} {
		if c, err := (Config{TickTime: tick}).withDefaults(); err != nil || c.MaxSessionTimeout != want {
			t.Errorf("ticks of %v: sessions of up to %v, %v", tick, c.MaxSessionTimeout, err)
		}
	}
	for name, c := range map[string]Config{
		"negative tick":    {TickTime: -1},
		"max below min":    {MinSessionTimeout: time.Minute, MaxSessionTimeout: time.Second},
		"timeout of weeks": {MaxSessionTimeout: 1000 * time.Hour},
		"tiny buffer":      {MaxBuffer: 10},
		"negative floor":   {ZxidFloor: -1},
	} {
		if _, err := c.withDefaults(); err == nil {
			t.Errorf("%s is accepted", name)
		}
	}
}
