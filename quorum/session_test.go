package quorum

import (
	"context"
	"errors"
	"net"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/hquorum/hquorum/internal/storage/memstore"
	"github.com/hquorum/hquorum/shim"
)

var open = zk.WorldACL(zk.PermAll)

// rig is a quorum in this process that can be reached or not.
type rig struct {
	t      *testing.T
	store  *memstore.Server
	server *shim.Server

	mu    sync.Mutex
	down  bool
	dials int
	lines []net.Conn
}

func bubble(t *testing.T, test func(t *testing.T, r *rig)) {
	synctest.Test(t, func(t *testing.T) {
		r := &rig{t: t, store: memstore.NewServer(memstore.Options{})}
		var err error
		if r.server, err = shim.New(t.Context(), shim.Config{MaxSessionTimeout: 20 * time.Second}, r.store.Open("/x/", nil)); err != nil {
			t.Fatal(err)
		}
		defer r.server.Close()
		test(t, r)
	})
}

var errRoute = errors.New("no route to host")

func (r *rig) dial(ctx context.Context) (net.Conn, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.dials++
	if r.down {
		return nil, errRoute
	}
	nc, err := r.server.Dial(ctx)
	r.lines = append(r.lines, nc)
	return nc, err
}

// cut breaks all connections; until up no others are made.
func (r *rig) cut() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.down = true
	for _, nc := range r.lines {
		_ = nc.Close()
	}
	r.lines = nil
}

func (r *rig) up() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.down = false
}

func (r *rig) dialled() int {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.dials
}

func (r *rig) connect(timeout time.Duration) *Session {
	r.t.Helper()
	s, err := Connect(r.t.Context(), Options{Dial: r.dial, Timeout: timeout})
	if err != nil {
		r.t.Fatal(err)
	}
	r.t.Cleanup(s.Close)
	return s
}

func create(t *testing.T, s *Session, path string, flags int32) {
	t.Helper()
	if got, err := s.Create(t.Context(), path, []byte(path), flags, open); err != nil || got != path {
		t.Fatal(got, err)
	}
}

func fired(changed <-chan struct{}) bool {
	synctest.Wait()
	select {
	case <-changed:
		return true
	default:
		return false
	}
}

// The server grants its own maximum, whatever is asked for, and the session lives
// on and on.
func TestGranted(t *testing.T) {
	bubble(t, func(t *testing.T, r *rig) {
		for asked, want := range map[time.Duration]time.Duration{0: 20 * time.Second, time.Second: 4 * time.Second, 9 * time.Second: 9 * time.Second} {
			s := r.connect(asked)
			if got := s.Timeout(); got != want || s.ID() == 0 {
				t.Errorf("asked for %v, got %v", asked, got)
			}
			time.Sleep(time.Minute)
			if s.Context().Err() != nil {
				t.Error(context.Cause(s.Context()))
			}
		}
	})
}

func TestCalls(t *testing.T) {
	bubble(t, func(t *testing.T, r *rig) {
		s, ctx := r.connect(0), t.Context()
		create(t, s, "/a", 0)
		create(t, s, "/a/b", zk.FlagEphemeral)
		if _, err := s.Create(ctx, "/a", nil, 0, open); !errors.Is(err, zk.ErrNodeExists) {
			t.Error(err)
		}
		if _, err := s.Create(ctx, "/none/x", nil, 0, open); !errors.Is(err, zk.ErrNoNode) {
			t.Error(err)
		}
		if _, err := s.Create(ctx, "none", nil, 0, open); !errors.Is(err, zk.ErrInvalidPath) {
			t.Error(err)
		}
		stat, err := s.Set(ctx, "/a", []byte("x"), 0)
		if err != nil || stat.Version != 1 {
			t.Error(stat, err)
		}
		if err := s.Sync(ctx, "/a"); err != nil {
			t.Error(err)
		}
		data, stat, err := s.Get(ctx, "/a")
		if err != nil || string(data) != "x" || stat.NumChildren != 1 {
			t.Errorf("%q %+v %v", data, stat, err)
		}
		names, _, err := s.Children(ctx, "/a")
		if err != nil || !slices.Equal(names, []string{"b"}) {
			t.Error(names, err)
		}
		if err := s.Delete(ctx, "/a", 0); !errors.Is(err, zk.ErrBadVersion) {
			t.Error(err)
		}
		if err := s.Delete(ctx, "/a", 1); !errors.Is(err, zk.ErrNotEmpty) {
			t.Error(err)
		}
		s.Close()
		if _, _, err := s.Get(ctx, "/a"); !errors.Is(err, ErrClosed) {
			t.Error(err)
		}
		other := r.connect(0)
		if names, _, err := other.Children(ctx, "/a"); err != nil || len(names) != 0 {
			t.Errorf("after Close its ephemeral znodes are %q, %v", names, err)
		}
	})
}

func TestWatch(t *testing.T) {
	bubble(t, func(t *testing.T, r *rig) {
		s, other := r.connect(0), r.connect(0)
		var one, two <-chan struct{}
		look := func(want string) {
			t.Helper()
			for _, changed := range []*<-chan struct{}{&one, &two} {
				data, stat, c, err := s.Watch(t.Context(), "/a")
				if err != nil || string(data) != want || (stat == nil) != (want == "") {
					t.Fatalf("%q %+v %v, want %q", data, stat, err, want)
				}
				*changed = c
			}
			if one != two {
				t.Error("two watches of one znode")
			}
			if fired(one) {
				t.Error("fired at once")
			}
		}
		look("")
		create(t, other, "/a", 0)
		if !fired(one) {
			t.Error("not told that it was created")
		}
		look("/a")
		if _, err := other.Set(t.Context(), "/a", []byte("new"), -1); err != nil {
			t.Fatal(err)
		}
		if !fired(one) {
			t.Error("not told that it was changed")
		}
		look("new")
		r.cut()
		r.up()
		time.Sleep(5 * time.Second)
		look("new") // nothing has changed meanwhile
		r.cut()
		time.Sleep(5 * time.Second)
		r.up()
		time.Sleep(5 * time.Second)
		if err := other.Delete(t.Context(), "/a", -1); err != nil {
			t.Fatal(err)
		}
		if !fired(one) {
			t.Error("not told, after a break, that it was deleted")
		}
		look("")
		s.Close()
		if !fired(one) {
			t.Error("not told that the session has ended")
		}
	})
}

// What changed while there was no connection is told afterwards.
func TestWatchOverABreak(t *testing.T) {
	bubble(t, func(t *testing.T, r *rig) {
		s := r.connect(0)
		create(t, s, "/a", 0)
		_, _, changed, err := s.Watch(t.Context(), "/a")
		if err != nil {
			t.Fatal(err)
		}
		r.cut()
		synctest.Wait()
		// Asked by many, so that answers come as soon as there is a connection.
		var asking sync.WaitGroup
		for range 20 {
			asking.Go(func() { _, _, _ = s.Get(t.Context(), "/a") })
		}
		r.up()
		other, err := Connect(t.Context(), Options{Dial: r.server.Dial})
		if err != nil {
			t.Fatal(err)
		}
		defer other.Close()
		if err := other.Delete(t.Context(), "/a", -1); err != nil {
			t.Fatal(err)
		}
		asking.Wait()
		if !fired(changed) {
			t.Error("not told")
		}
	})
}

// TestOneOfSeveralWatches: a change of one znode leaves the session and its other watches
// as they are.
func TestOneOfSeveralWatches(t *testing.T) {
	bubble(t, func(t *testing.T, r *rig) {
		s := r.connect(0)
		var changed []<-chan struct{}
		for _, path := range []string{"/a", "/b", "/c"} {
			create(t, s, path, 0)
			_, _, c, err := s.Watch(t.Context(), path)
			if err != nil {
				t.Fatal(err)
			}
			changed = append(changed, c)
		}
		for i, path := range []string{"/a", "/b", "/c"} {
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			if err := s.Delete(ctx, path, -1); err != nil {
				t.Fatalf("%s: %v", path, err)
			}
			cancel()
			if !fired(changed[i]) {
				t.Errorf("%s: not told", path)
			}
			if online, _ := s.Connected(); !online {
				t.Errorf("%s: it says that there is no connection", path)
			}
		}
	})
}

func TestDisconnected(t *testing.T) {
	bubble(t, func(t *testing.T, r *rig) {
		s := r.connect(0)
		if online, _ := s.Connected(); !online {
			t.Error("not connected")
		}
		_, turned := s.Connected()
		r.cut()
		<-turned
		if online, _ := s.Connected(); online {
			t.Error("connected")
		}
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if _, err := s.Create(ctx, "/late", nil, 0, open); !errors.Is(err, context.DeadlineExceeded) || !errors.Is(err, errRoute) {
			t.Error(err)
		}
		r.up()
		time.Sleep(5 * time.Second)
		if _, stat, _, err := s.Watch(t.Context(), "/late"); err != nil || stat != nil {
			t.Error("what was given up while there was no connection was sent with the next", stat, err)
		}
	})
}

// What follows a Sync shows what became of a request whose caller has given up.
func TestSyncSettlesWhatWasGivenUp(t *testing.T) {
	bubble(t, func(t *testing.T, r *rig) {
		s := r.connect(0)
		r.store.SetDown(true)
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if _, err := s.Create(ctx, "/a", nil, 0, open); !errors.Is(err, context.DeadlineExceeded) {
			t.Fatal(err)
		}
		synced := make(chan error, 1)
		go func() { synced <- s.Sync(t.Context(), "/a") }()
		synctest.Wait()
		if len(synced) != 0 {
			t.Error("synced before the request was carried out")
		}
		r.store.SetDown(false)
		if err := <-synced; err != nil {
			t.Error(err)
		}
		if _, _, err := s.Get(t.Context(), "/a"); err != nil {
			t.Error(err)
		}
	})
}

// A request that the connection breaks under has an unknown outcome.
func TestBrokenUnder(t *testing.T) {
	bubble(t, func(t *testing.T, r *rig) {
		s := r.connect(0)
		r.store.SetDown(true)
		answered := make(chan error)
		go func() {
			_, err := s.Create(t.Context(), "/a", nil, 0, open)
			answered <- err
		}()
		synctest.Wait()
		r.cut()
		if err := <-answered; !errors.Is(err, ErrDisconnected) {
			t.Error(err)
		}
		r.store.SetDown(false)
	})
}

// An expired session stays so: nothing is done in the name of another.
func TestExpired(t *testing.T) {
	bubble(t, func(t *testing.T, r *rig) {
		s := r.connect(0)
		_, _, changed, err := s.Watch(t.Context(), "/a")
		if err != nil {
			t.Fatal(err)
		}
		r.cut()
		time.Sleep(s.Timeout() + time.Second)
		r.up()
		<-s.Context().Done()
		if err := context.Cause(s.Context()); !errors.Is(err, ErrExpired) {
			t.Error(err)
		}
		if !fired(changed) {
			t.Error("a watch waits for ever")
		}
		dials := r.dialled()
		time.Sleep(time.Minute)
		if _, err := s.Create(t.Context(), "/a", nil, 0, open); !errors.Is(err, ErrExpired) {
			t.Error(err)
		}
		if n := r.dialled() - dials; n != 0 {
			t.Errorf("%d dials after the end", n)
		}
		s.Close()
		if err := context.Cause(s.Context()); !errors.Is(err, ErrExpired) {
			t.Error(err)
		}
	})
}

func TestConnectFails(t *testing.T) {
	bubble(t, func(t *testing.T, r *rig) {
		for _, o := range []Options{{}, {Dial: r.dial, Timeout: -1}, {Dial: r.dial, Timeout: 25 * time.Hour}} {
			if _, err := Connect(t.Context(), o); !errors.Is(err, ErrOptions) {
				t.Errorf("%+v: %v", o, err)
			}
		}
		r.cut()
		ctx, cancel := context.WithTimeout(t.Context(), 5*time.Second)
		defer cancel()
		if _, err := Connect(ctx, Options{Dial: r.dial}); !errors.Is(err, context.DeadlineExceeded) || !errors.Is(err, errRoute) {
			t.Error(err)
		}
		r.up()
		_, err := Connect(t.Context(), Options{Dial: r.dial, Auth: []Auth{{"unheard of", nil}}})
		if err == nil {
			t.Error("an unknown scheme is taken")
		}
		s, err := Connect(t.Context(), Options{Dial: r.dial, Auth: []Auth{{"digest", []byte("u:p")}}})
		if err != nil {
			t.Fatal(err)
		}
		if _, err := s.Create(t.Context(), "/mine", nil, 0, zk.DigestACL(zk.PermAll, "u", "p")); err != nil {
			t.Fatal(err)
		}
		if _, _, err := s.Get(t.Context(), "/mine"); err != nil {
			t.Error(err)
		}
		s.Close()
	})
}

// Calls that end with their contexts while nobody answers, and Close in the middle
// of it all.
func TestCloseInTheMiddle(t *testing.T) {
	bubble(t, func(t *testing.T, r *rig) {
		s := r.connect(0)
		create(t, s, "/a", 0)
		r.store.SetDown(true)
		var calls sync.WaitGroup
		for range 128 {
			calls.Go(func() {
				if _, err := s.Set(t.Context(), "/a", nil, -1); err == nil {
					t.Error("written")
				}
			})
		}
		synctest.Wait()
		s.Close()
		calls.Wait()
		r.store.SetDown(false)
	})
}
