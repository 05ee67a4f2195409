package zkclient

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

	"github.com/hquorum/hquorum/internal/storage/memstore"
	"github.com/hquorum/hquorum/internal/zk/proto"
	"github.com/hquorum/hquorum/internal/zkserver"
	"github.com/hquorum/hquorum/shim/znode"
)

// rig is a quorum in this process that can be reached or not.
type rig struct {
	server *zkserver.Server

	mu    sync.Mutex
	down  bool
	lines []net.Conn
	heard []Event
}

func bubble(t *testing.T, test func(t *testing.T, r *rig)) {
	synctest.Test(t, func(t *testing.T) {
		store := memstore.New()
		defer store.Close()
		server, err := zkserver.New(t.Context(), zkserver.Config{MaxSessionTimeout: 20 * time.Second}, store)
		if err != nil {
			t.Fatal(err)
		}
		defer server.Close()
		test(t, &rig{server: server})
	})
}

var errRoute = errors.New("no route to host")

func (r *rig) dial(ctx context.Context) (net.Conn, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.down {
		return nil, errRoute
	}
	c, err := r.server.Dial(ctx)
	r.lines = append(r.lines, c)
	return c, err
}

// cut breaks all connections that dial made; until up no others are made.
func (r *rig) cut() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.down = true
	for _, c := range r.lines {
		c.Close()
	}
	r.lines = nil
}

func (r *rig) up() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.down = false
}

func (r *rig) note(e Event) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.heard = append(r.heard, e)
}

// told gives what was heard since the last call.
func (r *rig) told() (said []string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, e := range r.heard {
		said = append(said, map[znode.EventType]string{
			znode.EventCreated: "created ", znode.EventDeleted: "deleted ", znode.EventDataChanged: "changed ", znode.EventChildrenChanged: "children ",
		}[e.Type]+string(e.Path))
	}
	r.heard = nil
	return said
}

// open gives a session whose connections cut breaks.
func (r *rig) open(t *testing.T) *Session {
	t.Helper()
	return r.connect(t, Options{Dial: r.dial, OnEvent: r.note, Timeout: 10 * time.Second, CallTimeout: 30 * time.Second})
}

func (r *rig) connect(t *testing.T, o Options) *Session {
	t.Helper()
	s, err := Connect(t.Context(), o)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(s.Close)
	return s
}

// other gives a session that is never cut off.
func (r *rig) other(t *testing.T) *Session {
	t.Helper()
	return r.connect(t, Options{Dial: r.server.Dial, Timeout: 10 * time.Second, CallTimeout: 30 * time.Second})
}

func must[T any](t *testing.T) func(v T, err error) T {
	return func(v T, err error) T {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
		return v
	}
}

func (s *Session) make(t *testing.T, paths ...znode.Path) {
	t.Helper()
	for _, p := range paths {
		must[znode.Path](t)(s.Create(t.Context(), p, []byte{}, znode.OpenACL, znode.ModePersistent, 0))
	}
}

// TestEventsComeFirst: an event has been heard when the answer that could show its
// change comes.
func TestEventsComeFirst(t *testing.T) {
	bubble(t, func(t *testing.T, r *rig) {
		s := r.open(t)
		s.make(t, "/a")
		if err := s.AddWatch(t.Context(), "/a", true); err != nil {
			t.Fatal(err)
		}
		must[znode.Stat](t)(s.Set(t.Context(), "/a", []byte("x"), -1))
		if got := r.told(); !slices.Equal(got, []string{"changed /a"}) {
			t.Errorf("heard %q", got)
		}
		if err := s.RemoveWatches(t.Context(), "/a", proto.WatcherPersistent, false); !errors.Is(err, proto.NoWatcher) {
			t.Errorf("removed a watch that is not there: %v", err)
		}
		if err := s.RemoveWatches(t.Context(), "/a", proto.WatcherAny, false); err != nil {
			t.Error(err)
		}
		r.told()
		must[znode.Stat](t)(s.Set(t.Context(), "/a", []byte("y"), -1))
		if got := r.told(); got != nil {
			t.Errorf("heard %q of what is not watched", got)
		}
	})
}

// TestGoesOnElsewhere: after a break the session is the same, with its identity, its
// ephemeral znodes and its watches, and hears what it missed.
func TestGoesOnElsewhere(t *testing.T) {
	bubble(t, func(t *testing.T, r *rig) {
		s, other := r.open(t), r.other(t)
		if err := s.AddIdentity(t.Context(), Identity{"digest", []byte("me:secret")}); err != nil {
			t.Fatal(err)
		}
		s.make(t, "/data", "/list", "/once", "/tree", "/flat")
		must[znode.Path](t)(s.Create(t.Context(), "/mine", nil, znode.OpenACL, znode.ModeEphemeral, 0))
		must[znode.Stat](t)(s.Exists(t.Context(), "/data", true))
		if _, err := s.Exists(t.Context(), "/later", true); !errors.Is(err, proto.NoNode) {
			t.Fatalf("/later: %v", err)
		}
		if _, _, err := s.Children(t.Context(), "/list", true); err != nil {
			t.Fatal(err)
		}
		if _, _, err := s.Get(t.Context(), "/once", true); err != nil {
			t.Fatal(err)
		}
		must[znode.Stat](t)(s.Set(t.Context(), "/once", nil, -1)) // used up
		if err := errors.Join(s.AddWatch(t.Context(), "/tree", true), s.AddWatch(t.Context(), "/flat", false)); err != nil {
			t.Fatal(err)
		}
		r.told()
		id := s.ID()

		r.cut()
		synctest.Wait()
		if online, _, _ := s.Connected(); online {
			t.Fatal("still connected")
		}
		must[znode.Stat](t)(other.Set(t.Context(), "/data", nil, -1))
		must[znode.Stat](t)(other.Set(t.Context(), "/once", nil, -1))
		other.make(t, "/later", "/list/a")
		r.up()
		who := must[[]znode.ID](t)(s.WhoAmI(t.Context()))
		if s.ID() != id || !slices.Contains(who, znode.ID{Scheme: "digest", ID: "me"}) {
			t.Errorf("session %d is now %d, of %v", id, s.ID(), who)
		}
		if got := must[[]znode.Path](t)(s.Ephemerals(t.Context(), "/")); !slices.Equal(got, []znode.Path{"/mine"}) {
			t.Errorf("its ephemerals are %q", got)
		}
		got := r.told()
		slices.Sort(got)
		if want := []string{"changed /data", "children /list", "created /later"}; !slices.Equal(got, want) {
			t.Errorf("heard %q of what was missed, want %q", got, want)
		}
		other.make(t, "/tree/a", "/flat/a")
		must[znode.Stat](t)(other.Set(t.Context(), "/data", nil, -1))
		synctest.Wait()
		if got, want := r.told(), []string{"created /tree/a", "children /flat"}; !slices.Equal(got, want) {
			t.Errorf("heard %q, want %q", got, want)
		}
	})
}

// TestGoesOnWithOneWatch: nor do kinds of watches that a session lacks keep it from
// coming back.
func TestGoesOnWithOneWatch(t *testing.T) {
	for name, watch := range map[string]func(s *Session, ctx context.Context) error{
		"once":    func(s *Session, ctx context.Context) error { _, err := s.Exists(ctx, "/", true); return err },
		"for all": func(s *Session, ctx context.Context) error { return s.AddWatch(ctx, "/", true) },
	} {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(t *testing.T, r *rig) {
				s := r.open(t)
				if err := watch(s, t.Context()); err != nil {
					t.Fatal(err)
				}
				r.cut()
				synctest.Wait()
				r.up()
				must[[]znode.ID](t)(s.WhoAmI(t.Context()))
			})
		})
	}
}

// TestExpires: a session that was away for too long has ended, for good.
func TestExpires(t *testing.T) {
	bubble(t, func(t *testing.T, r *rig) {
		s := r.open(t)
		r.cut()
		time.Sleep(20 * time.Second)
		r.up()
		<-s.Context().Done()
		if _, err := s.WhoAmI(t.Context()); !errors.Is(err, ErrExpired) || !errors.Is(context.Cause(s.Context()), ErrExpired) {
			t.Errorf("after the end: %v, %v", err, context.Cause(s.Context()))
		}
	})
}

// TestLastsWhenIdle: pings keep a session that nobody uses.
func TestLastsWhenIdle(t *testing.T) {
	bubble(t, func(t *testing.T, r *rig) {
		s := r.open(t)
		time.Sleep(5 * time.Minute)
		if must[[]znode.ID](t)(s.WhoAmI(t.Context())); len(r.lines) != 1 {
			t.Errorf("%d connections", len(r.lines))
		}
	})
}

// TestCloseEnds: ephemeral znodes are gone when Close returns, which nobody is told.
func TestCloseEnds(t *testing.T) {
	bubble(t, func(t *testing.T, r *rig) {
		s, other := r.open(t), r.other(t)
		must[znode.Path](t)(s.Create(t.Context(), "/mine", nil, znode.OpenACL, znode.ModeEphemeral, 0))
		if err := s.AddWatch(t.Context(), "/", true); err != nil {
			t.Fatal(err)
		}
		began := time.Now()
		s.Close()
		if took := time.Since(began); took > 0 {
			t.Errorf("took %v", took)
		}
		if _, err := other.Exists(t.Context(), "/mine", false); !errors.Is(err, proto.NoNode) {
			t.Errorf("/mine is still there: %v", err)
		}
		if got := r.told(); got != nil {
			t.Errorf("heard %q", got)
		}
		if _, err := s.WhoAmI(t.Context()); !errors.Is(err, ErrClosed) {
			t.Errorf("after Close: %v", err)
		}
	})
}

// TestCloseOfTheStuck: a server that reads nothing more holds neither calls nor Close.
func TestCloseOfTheStuck(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, err := Connect(t.Context(), Options{Timeout: 10 * time.Second, Dial: func(context.Context) (net.Conn, error) {
			c, far := net.Pipe()
			t.Cleanup(func() { far.Close() })
			go func() { _ = welcome(far) }()
			return c, nil
		}})
		if err != nil {
			t.Fatal(err)
		}
		began := time.Now()
		for range 3 { // the first is being sent, the others wait for that
			ctx, cancel := context.WithTimeout(t.Context(), time.Second)
			if err := s.Delete(ctx, "/a", -1); !errors.Is(err, context.DeadlineExceeded) {
				t.Error(err)
			}
			cancel()
		}
		s.Close()
		if took := time.Since(began); took != 3*time.Second+closeTimeout {
			t.Errorf("took %v", took)
		}
	})
}

// TestOnce: a session that is to have one connection ends with it, and says why there
// was none.
func TestOnce(t *testing.T) {
	bubble(t, func(t *testing.T, r *rig) {
		o := Options{Dial: r.dial, Timeout: 10 * time.Second, NoReconnect: true}
		s := r.connect(t, o)
		r.cut()
		<-s.Context().Done()
		began := time.Now()
		if _, err := Connect(t.Context(), o); !errors.Is(err, errRoute) || time.Since(began) > 0 {
			t.Errorf("%v after %v", err, time.Since(began))
		}
	})
}

// TestWatchOfTheImpatient: a watch that nobody waited for is set again all the same.
func TestWatchOfTheImpatient(t *testing.T) {
	w := watches{}
	w.update(proto.GetDataRequest{Path: "/a", Watch: true}, proto.OK)
	w.update(proto.GetDataRequest{Path: "/b"}, proto.OK)
	w.update(proto.ExistsRequest{Path: "/c", Watch: true}, proto.NoNode)
	w.update(proto.GetChildrenRequest{Path: "/d", Watch: true}, proto.NoAuth)
	again := w.requests(7)
	if len(again) != 1 || again[0].RelativeZxid != 7 || !slices.Equal(again[0].Data, []znode.Path{"/a"}) || !slices.Equal(again[0].Exist, []znode.Path{"/c"}) || len(again[0].Child) > 0 {
		t.Errorf("%+v", again)
	}
}

// TestManyWatches: they are set again by requests that servers take.
func TestManyWatches(t *testing.T) {
	w, count := watches{}, 0
	for i := range 10000 {
		w.add(watchKind(i)%watchKinds, znode.Path(fmt.Sprintf("/%0100d", i)))
	}
	for _, r := range w.requests(1) {
		if size := len(r.Append(nil)); size > 2*maxPathBytes {
			t.Errorf("%d bytes", size)
		}
		count += len(r.Data) + len(r.Exist) + len(r.Child) + len(r.Persistent) + len(r.PersistentRecursive)
	}
	if count != 10000 {
		t.Errorf("%d watches", count)
	}
}

// TestPatience: no call waits for ever, whether the server is silent or away.
func TestPatience(t *testing.T) {
	bubble(t, func(t *testing.T, r *rig) {
		s := r.connect(t, Options{Dial: r.dial, Timeout: 10 * time.Second, CallTimeout: 3 * time.Second})
		r.cut()
		synctest.Wait()
		began := time.Now()
		if _, err := s.WhoAmI(t.Context()); !errors.Is(err, ErrNoConnection) {
			t.Errorf("away: %v", err)
		}
		if waited := time.Since(began); waited != 3*time.Second {
			t.Errorf("waited %v", waited)
		}
		ctx, cancel := context.WithCancel(t.Context())
		cancel()
		if _, err := s.WhoAmI(ctx); !errors.Is(err, context.Canceled) {
			t.Errorf("cancelled: %v", err)
		}
		ctx, cancel = context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		silent := Options{Timeout: time.Second, CallTimeout: time.Second, Dial: func(context.Context) (net.Conn, error) {
			c, far := net.Pipe()
			t.Cleanup(func() { far.Close() })
			return c, nil
		}}
		if _, err := Connect(ctx, silent); !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("silent: %v", err)
		}
	})
}

// welcome gives a session to the client at the far side.
func welcome(c net.Conn) error {
	if _, err := proto.ReadFrame(c, 1<<20); err != nil {
		return err
	}
	frame, mark := proto.BeginFrame(nil)
	session := proto.ConnectResponse{Timeout: 10000, SessionID: 7, Password: make([]byte, 16), HasReadOnly: true}
	_, err := c.Write(proto.EndFrame(session.Append(frame), mark))
	return err
}

// TestBreaks: a request that was under way when the connection broke is neither sent
// again nor waited for.
func TestBreaks(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		asked := make(chan struct{}, 10) // more than are asked
		o := Options{Timeout: 10 * time.Second, CallTimeout: 30 * time.Second, Dial: func(context.Context) (net.Conn, error) {
			c, far := net.Pipe()
			go func() { // welcomes, and hangs up at the first request
				defer far.Close()
				if err := welcome(far); err != nil {
					return
				}
				if _, err := proto.ReadFrame(far, 1<<20); err == nil {
					asked <- struct{}{}
				}
			}()
			return c, nil
		}}
		s, err := Connect(t.Context(), o)
		if err != nil {
			t.Fatal(err)
		}
		failed := make(chan error, 1)
		go func() { failed <- s.Delete(t.Context(), "/a", -1) }()
		<-asked
		if err := <-failed; !errors.Is(err, ErrConnectionLoss) {
			t.Errorf("the request: %v", err)
		}
		s.Close()
	})
}

// TestDeleteAll: all or nothing, and which was in the way.
func TestDeleteAll(t *testing.T) {
	bubble(t, func(t *testing.T, r *rig) {
		s := r.open(t)
		s.make(t, "/a", "/a/b", "/a/c", "/a/c/d")
		err := s.DeleteAll(t.Context(), []znode.Path{"/a/b", "/a/c"})
		if e := new(Error); !errors.As(err, &e) || *e != (Error{proto.NotEmpty, "/a/c"}) {
			t.Errorf("a znode with a child: %v", err)
		}
		if n := must[int32](t)(s.Descendants(t.Context(), "/a")); n != 3 {
			t.Errorf("%d are left", n)
		}
		if err := s.DeleteAll(t.Context(), []znode.Path{"/a/c/d", "/a/c", "/a/b", "/a"}); err != nil {
			t.Error(err)
		}
		if names, _, err := s.Children(t.Context(), "/", false); err != nil || !slices.Equal(names, []string{"zookeeper"}) {
			t.Errorf("%q are left: %v", names, err)
		}
	})
}

// TestPausesBetweenRefusals: a server that hangs up is not asked again and again without
// a pause; one that refuses who the client is is asked once.
func TestPausesBetweenRefusals(t *testing.T) {
	bubble(t, func(t *testing.T, r *rig) {
		ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
		defer cancel()
		dials := 0
		o := Options{Timeout: 10 * time.Second, CallTimeout: 5 * time.Second, Dial: func(context.Context) (net.Conn, error) {
			dials++
			here, there := net.Pipe()
			return here, there.Close()
		}}
		if _, err := Connect(ctx, o); !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("connected: %v", err)
		}
		if dials < 2 || dials > 20 {
			t.Errorf("%d connections in 10 s", dials)
		}
		dials, o.Identities = 0, []Identity{{Scheme: "nope"}}
		o.Dial = func(ctx context.Context) (net.Conn, error) {
			dials++
			return r.dial(ctx)
		}
		if _, err := Connect(t.Context(), o); !errors.Is(err, proto.AuthFailed) || dials != 1 {
			t.Errorf("connected: %v, after %d connections", err, dials)
		}
	})
}

// TestWord: a four-letter word is answered beside the session.
func TestWord(t *testing.T) {
	bubble(t, func(t *testing.T, r *rig) {
		if text, err := r.open(t).Word(t.Context(), "ruok"); err != nil || text != "imok" {
			t.Errorf("%q %v", text, err)
		}
	})
}
