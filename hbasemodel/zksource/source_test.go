package zksource

import (
	"context"
	"errors"
	"math/rand/v2"
	"net"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/hbase/znodepaths"
	"github.com/hquorum/hquorum/internal/testkit/sourcetest"
	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/internal/zk/hosts"
)

func TestChangesAreTold(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t)
		defer r.down()
		c := r.client()
		defer c.Close()
		sourcetest.Create(t, c, "/a", "/a/b", "/other")
		m := &sourcetest.Mirror{Roots: []string{"/a", "/x/late"}}
		stop := r.follow(Options{Roots: m.Roots}, m)
		expect := func(want ...string) {
			t.Helper()
			synctest.Wait()
			got := slices.DeleteFunc(m.Log(), func(s string) bool { return s == "ready" })
			if !slices.Equal(got, want) {
				t.Errorf("told %q, want %q", got, want)
			}
			sourcetest.Same(t, m, c, m.Roots...)
		}
		expect("reset", "put /a", "put /a/b")
		if _, err := c.Set("/a/b", nil, -1); err != nil {
			t.Fatal(err)
		}
		expect("put /a/b")
		sourcetest.Create(t, c, "/other/x", "/ab")
		expect()
		sourcetest.Create(t, c, "/x", "/x/late")
		expect("put /x/late")
		sourcetest.Create(t, c, "/a/c")
		expect("put /a", "put /a/c")
		if err := c.Delete("/a/c", -1); err != nil {
			t.Fatal(err)
		}
		expect("delete /a/c", "put /a")
		for range 2 {
			if err := c.Delete("/x/late", -1); err != nil {
				t.Fatal(err)
			}
			expect("delete /x/late")
			sourcetest.Create(t, c, "/x/late")
			expect("put /x/late")
		}
		if err, times := stop(); !errors.Is(err, context.Canceled) || times != 1 {
			t.Errorf("%v after %d", err, times)
		}
	})
}

// TestDeletionsHaveTheirZxid where the parent shows it.
func TestDeletionsHaveTheirZxid(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t)
		defer r.down()
		c := r.client()
		defer c.Close()
		sourcetest.Create(t, c, "/a", "/a/b", "/a/c")
		d := &deletions{}
		stop := r.follow(Options{Roots: []string{"/a"}}, d)
		synctest.Wait()
		if err := c.Delete("/a/b", -1); err != nil {
			t.Fatal(err)
		}
		synctest.Wait()
		_, stat, err := c.Exists("/a")
		if err != nil {
			t.Fatal(err)
		}
		stop()
		if len(d.zxids) != 1 || d.zxids[0] != stat.Pzxid {
			t.Errorf("deleted at %x, the parent's last at %x", d.zxids, stat.Pzxid)
		}
	})
}

type deletions struct {
	sourcetest.Mirror
	zxids []int64
}

func (d *deletions) Delete(path string, zxid int64) { d.zxids = append(d.zxids, zxid) }

func TestClustersAreFound(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t)
		defer r.down()
		c := r.client()
		defer c.Close()
		sourcetest.Create(t, c, "/hbase", "/hbase/hbaseid", "/app", "/app/config")
		m := &sourcetest.Mirror{}
		defer r.follow(Options{}, m)()
		sourcetest.Same(t, m, c, "/hbase")
		sourcetest.Create(t, c, "/new", "/new/table")
		time.Sleep(2 * tick)
		sourcetest.Same(t, m, c, "/hbase")
		sourcetest.Create(t, c, "/new/rs")
		time.Sleep(2 * tick)
		sourcetest.Same(t, m, c, "/hbase", "/new")
		// Marks that go change nothing; only the root's deletion does.
		for _, p := range []string{"/new/rs", "/new/table"} {
			if err := c.Delete(p, -1); err != nil {
				t.Fatal(err)
			}
		}
		time.Sleep(2 * tick)
		sourcetest.Same(t, m, c, "/hbase", "/new")
		if err := c.Delete("/new", -1); err != nil {
			t.Fatal(err)
		}
		sourcetest.Same(t, m, c, "/hbase") // at once
		sourcetest.Create(t, c, "/new", "/new/x")
		time.Sleep(2 * tick)
		sourcetest.Same(t, m, c, "/hbase")
		sourcetest.Create(t, c, "/new/master")
		time.Sleep(2 * tick)
		sourcetest.Same(t, m, c, "/hbase", "/new")
	})
}

// TestRandom compares after each burst of changes, also when the connection was
// cut, or the server was away, in the middle of one.
func TestRandom(t *testing.T) {
	suite.In(t, suite.Quick, suite.LongRace)
	for seed := range uint64(12) {
		synctest.Test(t, func(t *testing.T) {
			rnd := rand.New(rand.NewPCG(seed, 1))
			r := newRig(t)
			defer r.down()
			c, d := r.client(), r.client()
			defer c.Close()
			defer d.Close()
			sourcetest.Create(t, c, "/r", "/r/s")
			roots := [][]string{{"/r"}, {"/r/s", "/r/a"}, {"/"}, nil}[seed%4]
			m := &sourcetest.Mirror{Roots: roots}
			if roots == nil {
				sourcetest.Create(t, c, "/r/running")
				roots = []string{"/r"}
			}
			defer r.follow(Options{Roots: m.Roots}, m)()
			for round := range 12 {
				other := make(chan error, 1)
				rest := rand.New(rand.NewPCG(seed, uint64(round)))
				go func() { other <- sourcetest.Churn(d, rest, "/r", 100) }()
				if err := sourcetest.Churn(c, rnd, "/r", 50); err != nil {
					t.Fatal(err)
				}
				if round%4 == 2 {
					r.cut()
				}
				if err := errors.Join(sourcetest.Churn(c, rnd, "/r", 50), <-other); err != nil {
					t.Fatal(err)
				}
				if round%4 == 2 || len(m.Roots) == 0 {
					time.Sleep(5 * time.Second)
				}
				if round == 7 {
					r.down()
					time.Sleep(time.Second)
					r.up()
					time.Sleep(20 * time.Second)
					if m.Resets() < 2 {
						t.Error("not connected again")
					}
				}
				sourcetest.Same(t, m, c, roots...)
			}
		})
	}
}

// TestNothingAnswers: without a server there is an error at once, which says why, and
// attempts are rare.
func TestNothingAnswers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t)
		r.down()
		m := &sourcetest.Mirror{}
		began := time.Now()
		if err := r.source(Options{}).Follow(t.Context(), m); !errors.Is(err, ErrUnreachable) || !errors.Is(err, errDown) {
			t.Error(err)
		}
		if took := time.Since(began); took > 0 {
			t.Errorf("that nobody listens was told after %v", took)
		}
		before := r.dialled()
		stop := r.follow(Options{}, m)
		time.Sleep(10 * time.Minute)
		_, times := stop()
		if n := r.dialled() - before; n > 600 || times < 300 {
			t.Errorf("%d connections and %d times in 10 minutes", n, times)
		}
		if m.Resets() != 0 {
			t.Error("something was told")
		}
	})
}

// TestOtherServers: those that refuse, or are silent, leave the session to the next.
func TestOtherServers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t)
		defer r.down()
		source, err := New(Options{Servers: []string{"refuses", "silent", "hangs-up", "good"}, Dial: func(ctx context.Context, network, address string) (net.Conn, error) {
			client, server := net.Pipe()
			switch address {
			case "refuses:2181":
				return nil, errDown
			case "hangs-up:2181":
				return client, server.Close()
			case "good:2181":
				return r.dial(ctx, network, address)
			}
			return client, nil
		}})
		if err != nil {
			t.Fatal(err)
		}
		began := time.Now()
		if n, _, err := source.Read(t.Context(), "/"); err != nil || n.Path != "/" || time.Since(began) > time.Second {
			t.Errorf("%+v %v after %v", n, err, time.Since(began))
		}
	})
}

// silent is the source of a server that takes connections and says nothing.
func silent(t *testing.T) *Source {
	t.Helper()
	s, err := New(Options{Servers: []string{"127.0.0.1"}, Dial: func(context.Context, string, string) (net.Conn, error) {
		client, _ := net.Pipe()
		return client, nil
	}})
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// TestSilentServer: one that takes connections and says nothing holds nobody.
func TestSilentServer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		source := silent(t)
		err := source.Follow(t.Context(), &sourcetest.Mirror{})
		if !errors.Is(err, hosts.ErrSilent) ||
			!strings.Contains(err.Error(), "127.0.0.1:2181: it accepts connections") {
			t.Error(err)
		}
		ctx, cancel := context.WithTimeout(t.Context(), 2*time.Second)
		defer cancel()
		start := time.Now()
		if err := source.Follow(ctx, &sourcetest.Mirror{}); !errors.Is(err, context.DeadlineExceeded) {
			t.Error(err)
		}
		if took := time.Since(start); took > 10*time.Second {
			t.Errorf("ended after %v", took)
		}
	})
}

func TestAuth(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t)
		defer r.down()
		c := r.client()
		defer c.Close()
		if err := c.AddAuth("digest", []byte("u:p")); err != nil {
			t.Fatal(err)
		}
		sourcetest.Create(t, c, "/a")
		for _, p := range []string{"/a/secret", "/a/secret/below"} {
			if _, err := c.Create(p, []byte("x"), 0, zk.DigestACL(zk.PermAll, "u", "p")); err != nil {
				t.Fatal(err)
			}
		}
		m := &sourcetest.Mirror{Roots: []string{"/a"}}
		stop := r.follow(Options{Roots: m.Roots}, m)
		synctest.Wait()
		if tree, ready := m.Tree(); len(tree) != 2 || !tree["/a/secret"].Hidden || !ready {
			t.Errorf("without credentials: %v, ready %v", tree, ready)
		}
		// It is asked again.
		if _, err := c.SetACL("/a/secret", zk.WorldACL(zk.PermAll), -1); err != nil {
			t.Fatal(err)
		}
		sourcetest.Create(t, c, "/a/sibling")
		synctest.Wait()
		if tree, ready := m.Tree(); len(tree) != 4 || tree["/a/secret"].Data == nil || !ready {
			t.Errorf("after a sibling came: %v, ready %v", tree, ready)
		}
		stop()
		m = &sourcetest.Mirror{Roots: []string{"/a"}}
		stop = r.follow(Options{Roots: m.Roots, Auth: []Auth{{"digest", []byte("u:p")}}}, m)
		sourcetest.Same(t, m, c, "/a")
		stop()
		sourcetest.Create(t, c, "/b", "/b/rs")
		if _, err := c.Create("/b/rs/h,1,2", []byte("x"), zk.FlagEphemeral, zk.DigestACL(zk.PermAll, "u", "p")); err != nil {
			t.Fatal(err)
		}
		m = &sourcetest.Mirror{Roots: []string{"/b"}}
		stop = r.follow(Options{Roots: m.Roots}, m)
		synctest.Wait()
		if tree, ready := m.Tree(); !ready || !tree["/b/rs/h,1,2"].Hidden || tree["/b/rs/h,1,2"].Data != nil {
			t.Errorf("a region server whose data are hidden: %v, ready %v", tree, ready)
		}
		if err := c.Delete("/b/rs/h,1,2", -1); err != nil {
			t.Fatal(err)
		}
		synctest.Wait()
		if tree, _ := m.Tree(); len(tree) != 2 {
			t.Errorf("it is gone: %v", tree)
		}
		stop()
		if err := r.source(Options{Roots: []string{"/a/secret/below"}}).Follow(t.Context(), m); !errors.Is(err, zk.ErrNoAuth) {
			t.Errorf("a root that may not be read: %v", err)
		}
		bad := r.source(Options{Auth: []Auth{{"nonesuch", nil}}})
		if err := bad.Follow(t.Context(), m); err == nil {
			t.Error("an unknown scheme is no error")
		}
	})
}

// TestOverTCP follows a server behind a socket, as everybody will.
func TestOverTCP(t *testing.T) {
	r := newRig(t)
	defer r.down()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	served := make(chan error, 1)
	go func() { served <- r.server.Serve(listener) }()
	c := r.client()
	defer c.Close()
	sourcetest.Create(t, c, "/hbase", "/hbase/master")
	source, err := New(Options{Servers: []string{listener.Addr().String()}})
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	m := &sourcetest.Mirror{}
	ended := make(chan error, 1)
	go func() { ended <- source.Follow(ctx, m) }()
	if err := sourcetest.Churn(c, rand.New(rand.NewPCG(1, 1)), "/hbase", 200); err != nil {
		t.Fatal(err)
	}
	want := map[string]hbasemodel.Znode{}
	if err := sourcetest.Walk(c, "/hbase", want); err != nil {
		t.Fatal(err)
	}
	if err := m.Until(ctx, func(tree map[string]hbasemodel.Znode) string { return sourcetest.Differences(tree, want) }); err != nil {
		t.Error(err)
	}
	sourcetest.Faultless(t, m)
	cancel()
	if err := <-ended; !errors.Is(err, context.Canceled) {
		t.Error(err)
	}
}

func TestOptionsAreChecked(t *testing.T) {
	for name, o := range map[string]Options{
		"no servers":       {},
		"negative timeout": {Servers: []string{"a"}, SessionTimeout: -1},
	} {
		if _, err := New(o); err == nil {
			t.Errorf("%s: no error", name)
		}
	}
	if _, err := New(Options{Servers: []string{"a"}, Roots: []string{"hbase"}}); !errors.Is(err, znodepaths.ErrPath) {
		t.Error(err)
	}
}

// TestDeepClustersAreFound: a cluster below a chroot is told, whether it was there before or comes later, and other
// programs at that depth are not.
func TestDeepClustersAreFound(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t)
		defer r.down()
		c := r.client()
		defer c.Close()
		sourcetest.Create(t, c, "/z", "/z/hbase", "/z/hbase/hbaseid", "/z/app", "/z/app/master", "/z/app/rs")
		m := &sourcetest.Mirror{Roots: []string{"/z/hbase", "/a/b/c"}}
		stop := r.follow(Options{}, m)
		defer func() { _, _ = stop() }() // its error is that it was stopped
		same := func(roots ...string) {
			t.Helper()
			time.Sleep(5 * time.Second)
			sourcetest.Same(t, m, c, roots...)
		}
		same("/z/hbase")
		sourcetest.Create(t, c, "/a", "/a/b", "/a/b/c", "/a/b/c/rs")
		same("/z/hbase")
		sourcetest.Create(t, c, "/a/b/c/backup-masters", "/z/hbase/rs")
		same("/z/hbase", "/a/b/c")
		for _, p := range []string{"/a/b/c/rs", "/a/b/c/backup-masters", "/a/b/c"} {
			if err := c.Delete(p, -1); err != nil {
				t.Fatal(err)
			}
		}
		sourcetest.Create(t, c, "/a/b/c", "/a/b/c/x")
		same("/z/hbase")
	})
}
