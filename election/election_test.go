package election_test

import (
	"context"
	"errors"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/hquorum/hquorum/election"
	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/storage/memstore"
	"github.com/hquorum/hquorum/quorum"
)

// In these tests there is no etcd: nobody queues, as over ZooKeeper.

func bubble(t *testing.T, test func(t *testing.T, r *rig)) {
	synctest.Test(t, func(t *testing.T) { test(t, newRig(t)) })
}

func exists(t *testing.T, c *zk.Conn, path string) bool {
	t.Helper()
	ok, _, err := c.Exists(path)
	if err != nil {
		t.Fatal(err)
	}
	return ok
}

func children(t *testing.T, c *zk.Conn, path string) []string {
	t.Helper()
	names, _, err := c.Children(path)
	if err != nil {
		t.Fatal(err)
	}
	slices.Sort(names)
	return names
}

func TestATerm(t *testing.T) {
	bubble(t, func(t *testing.T, r *rig) {
		a, b, see := r.candidate("a", 1), r.candidate("b", 1), plain(t, r.server)
		if _, err := a.Leader(t.Context()); !errors.Is(err, election.ErrNoLeader) {
			t.Errorf("leader of nothing: %v", err)
		}
		first := a.campaign(t.Context()).won(t)
		if _, err := first.Fence(); !errors.Is(err, election.ErrNoFence) {
			t.Errorf("a fence without etcd: %v", err)
		}
		data, stat, err := see.Get(master)
		if err != nil || stat.EphemeralOwner != a.session.ID() || stat.Czxid != first.Epoch() {
			t.Fatalf("%+v %v", stat, err)
		}
		frame, err := payload.Open(data)
		if err != nil || !frame.Framed || frame.Writer != "master:16000" {
			t.Errorf("%+v %v", frame, err)
		}
		if m, form, err := payload.DecodeMaster(frame.Body); err != nil || form != payload.FormPBUF || m.Server != a.name || m.InfoPort != 16010 {
			t.Errorf("%+v %v %v", m, form, err)
		}

		waiting := b.campaign(t.Context())
		synctest.Wait()
		if got := children(t, see, backups); !slices.Equal(got, []string{b.name.String()}) {
			t.Errorf("backups %q", got)
		}
		time.Sleep(10 * timeout)
		if waiting.over() {
			t.Fatal("elected although the office is taken", waiting.err)
		}
		if first.Reason() != nil || first.Deadline().Sub(time.Now()) < (timeout-margin)*3/4 {
			t.Errorf("reason %v, deadline in %v", first.Reason(), time.Until(first.Deadline()))
		}
		if err := first.Resign(t.Context()); err != nil {
			t.Error(err)
		}
		lost(t, first, election.ErrResigned)
		if context.Cause(first.Context()) != first.Reason() {
			t.Error(context.Cause(first.Context()))
		}
		second := waiting.won(t)
		if second.Epoch() <= first.Epoch() {
			t.Errorf("epochs %#x, %#x", first.Epoch(), second.Epoch())
		}
		if got := children(t, see, backups); len(got) != 0 {
			t.Errorf("backups %q", got)
		}
		l, err := a.Leader(t.Context())
		if err != nil || l.Server != b.name || l.InfoPort != 16010 || l.Epoch != second.Epoch() || l.Session != b.session.ID() || l.Err != nil {
			t.Errorf("%+v %v", l, err)
		}
		b.Close()
		lost(t, second, election.ErrResigned)
		if exists(t, see, master) {
			t.Error("the znode outlives Close")
		}
		if _, err := b.Campaign(t.Context()); !errors.Is(err, election.ErrClosed) {
			t.Error(err)
		}
		a.campaign(t.Context()).won(t)
	})
}

// Whoever has been told that its term is over may campaign, also while what was
// left of it is being taken away.
func TestAgainAtOnce(t *testing.T) {
	bubble(t, func(t *testing.T, r *rig) {
		a := r.candidate("a", 1)
		ended, cancel := context.WithCancel(t.Context())
		cancel()
		for range 20 {
			term, err := a.Campaign(t.Context())
			if err != nil {
				t.Fatal(err)
			}
			if err := term.Resign(ended); err != nil && !errors.Is(err, context.Canceled) {
				t.Fatal(err)
			}
		}
	})
}

func TestBusyAndCancelled(t *testing.T) {
	bubble(t, func(t *testing.T, r *rig) {
		a, b, see := r.candidate("a", 1), r.candidate("b", 1), plain(t, r.server)
		term := a.campaign(t.Context()).won(t)
		if _, err := a.Campaign(t.Context()); !errors.Is(err, election.ErrBusy) {
			t.Error(err)
		}
		ctx, cancel := context.WithCancel(t.Context())
		waiting := b.campaign(ctx)
		synctest.Wait()
		if _, err := b.Campaign(t.Context()); !errors.Is(err, election.ErrBusy) {
			t.Error(err)
		}
		cancel()
		<-waiting.done
		if !errors.Is(waiting.err, context.Canceled) {
			t.Error(waiting.err)
		}
		synctest.Wait()
		if got := children(t, see, backups); len(got) != 0 {
			t.Errorf("backups %q", got)
		}
		again := b.campaign(t.Context())
		if err := term.Resign(t.Context()); err != nil {
			t.Error(err)
		}
		again.won(t)
	})
}

// A Java master and a candidate, both ways.
func TestJava(t *testing.T) {
	bubble(t, func(t *testing.T, r *rig) {
		a := r.candidate("a", 1)
		term := a.campaign(t.Context()).won(t)
		j := newJava(t, r.server, "j", 1)
		synctest.Wait()
		if j.active.Load() {
			t.Fatal("two masters")
		}
		if err := term.Resign(t.Context()); err != nil {
			t.Error(err)
		}
		synctest.Wait()
		l, err := a.Leader(t.Context())
		if !j.active.Load() || err != nil || l.Server.String() != j.name || l.Epoch <= term.Epoch() {
			t.Fatalf("active %v, leader %+v %v", j.active.Load(), l, err)
		}
		waiting := a.campaign(t.Context())
		time.Sleep(5 * timeout)
		if waiting.over() {
			t.Fatal("two masters")
		}
		j.conn.Close()
		if next := waiting.won(t); next.Epoch() <= l.Epoch {
			t.Errorf("epochs %#x, %#x", l.Epoch, next.Epoch())
		}
	})
}

// Whatever became of the create that lost its answer, there is one term, and the
// znode is its own.
func TestUnknownOutcome(t *testing.T) {
	for _, outcome := range []memstore.Outcome{
		memstore.LostAnswer, memstore.LostRequest, memstore.Late, memstore.Unavailable,
	} {
		bubble(t, func(t *testing.T, r *rig) {
			a, see := r.candidate("a", 1), plain(t, r.server)
			r.failing(outcome, 200*time.Millisecond)
			term := a.campaign(t.Context()).won(t)
			_, stat, err := see.Get(master)
			if err != nil || stat.Czxid != term.Epoch() || stat.EphemeralOwner != a.session.ID() {
				t.Errorf("%v: %+v %v, epoch %#x", outcome, stat, err, term.Epoch())
			}
			time.Sleep(10 * timeout)
			if term.Reason() != nil {
				t.Errorf("%v: %v", outcome, term.Reason())
			}
		})
	}
}

// A campaign that is given up while its create is under way leaves nothing.
func TestGivenUpInMidCreate(t *testing.T) {
	bubble(t, func(t *testing.T, r *rig) {
		a, see := r.candidate("a", 1), plain(t, r.server)
		ctx, cancel := context.WithCancel(t.Context())
		h := memstore.Hook(func(c memstore.Call) memstore.Fault {
			if elects(c) {
				cancel()
				return memstore.Fault{Before: time.Second}
			}
			return memstore.Fault{}
		})
		r.hook.Store(&h)
		if _, err := a.Campaign(ctx); !errors.Is(err, context.Canceled) {
			t.Fatal(err)
		}
		time.Sleep(2 * time.Second)
		if exists(t, see, master) || len(children(t, see, backups)) != 0 {
			t.Error("something is left")
		}
	})
}

// A campaign that is given up when its create has lost its answer, and whose server
// lags behind what the create did, leaves nothing either.
func TestGivenUpAtALaggard(t *testing.T) {
	bubble(t, func(t *testing.T, r *rig) {
		ctx, cancel := context.WithCancel(t.Context())
		see := plain(t, r.server)
		a := r.candidate("a", 1, func(o *election.Options) { o.Client = &laggard{Client: o.Client, lost: cancel} })
		if _, err := a.Campaign(ctx); !errors.Is(err, context.Canceled) {
			t.Fatal(err)
		}
		synctest.Wait()
		if exists(t, see, master) {
			t.Error("the znode is left")
		}
	})
}

// The quorum grants a shorter session than was asked for, and the margin is longer than
// that: the term lasts all the same.
func TestMarginBeyondTheSession(t *testing.T) {
	bubble(t, func(t *testing.T, r *rig) {
		a := r.candidate("a", 1, func(o *election.Options) { o.Margin = 2 * timeout })
		term := a.campaign(t.Context()).won(t)
		time.Sleep(10 * timeout)
		if left := time.Until(term.Deadline()); term.Reason() != nil || left <= 0 {
			t.Errorf("%v, %v left", term.Reason(), left)
		}
	})
}

// Close waits for a quorum that was away for long only as long as it takes to try once more.
func TestCloseWhileAway(t *testing.T) {
	for before, most := range map[time.Duration]time.Duration{0: 5 * time.Second, 6 * time.Second: 1500 * time.Millisecond} {
		t.Run(before.String(), func(t *testing.T) {
			bubble(t, func(t *testing.T, r *rig) {
				a := r.candidate("a", 1)
				a.campaign(t.Context()).won(t)
				a.line.set(true)
				time.Sleep(before)
				began := time.Now()
				a.Close()
				if took := time.Since(began); took > most {
					t.Errorf("closed after %v", took)
				}
			})
		})
	}
}

// laggard loses the answer of the master's creation, and shows it after Sync only.
type laggard struct {
	election.Client
	lost   func()
	synced atomic.Bool
}

func (l *laggard) Create(ctx context.Context, path string, data []byte, flags int32, acl []zk.ACL) (string, error) {
	got, err := l.Client.Create(ctx, path, data, flags, acl)
	if path == master && err == nil {
		l.lost()
		return "", quorum.ErrDisconnected
	}
	return got, err
}

func (l *laggard) Get(ctx context.Context, path string) ([]byte, *zk.Stat, error) {
	if path == master && !l.synced.Load() {
		return nil, nil, zk.ErrNoNode
	}
	return l.Client.Get(ctx, path)
}

func (l *laggard) Sync(ctx context.Context, path string) error {
	l.synced.Store(true)
	return l.Client.Sync(ctx, path)
}

func TestSameAddress(t *testing.T) {
	for _, test := range []struct {
		name  string
		holds payload.ServerName
		wait  bool
		wins  bool // before the holder's session ends
	}{
		{"an earlier process", name("a", 1), false, true},
		{"an earlier session of this one", name("a", 2), false, true},
		{"an earlier process, to wait for", name("a", 1), true, false},
		{"another port", payload.ServerName{Host: "a", Port: 16001, StartCode: 1}, false, false},
		{"another host", name("b", 1), false, false},
	} {
		t.Run(test.name, func(t *testing.T) {
			bubble(t, func(t *testing.T, r *rig) {
				old, see := plain(t, r.server), plain(t, r.server)
				for _, p := range []string{"/hbase", backups} {
					if _, err := see.Create(p, []byte{}, 0, open); err != nil {
						t.Fatal(err)
					}
				}
				data := payload.Encode("master:16000", payload.Master{Server: test.holds})
				for _, p := range []string{master, backups + "/" + name("a", 2).String()} {
					if _, err := old.Create(p, data, zk.FlagEphemeral, open); err != nil {
						t.Fatal(err)
					}
				}
				wait := func(o *election.Options) { o.WaitForPredecessor = test.wait }
				a := r.candidate("a", 2, under("/hbase"), wait)
				g := a.campaign(t.Context())
				time.Sleep(timeout / 2)
				if g.over() != test.wins {
					t.Fatalf("over %v: %v", g.over(), g.err)
				}
				old.Close()
				g.won(t)
			})
		})
	}
}

// Data that say nothing hold the office until the znode goes, and nobody spins.
func TestStrangeData(t *testing.T) {
	for name, data := range map[string][]byte{
		"null": nil, "empty": {}, "text": []byte("who?"), "broken frame": {0xff, 0, 0}, "frame of nothing": {0xff, 0, 0, 0, 0},
		"broken": append(payload.Seal("m", []byte("PBUF")), 0x0a, 0xff),
	} {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(t *testing.T, r *rig) {
				see := plain(t, r.server)
				for _, p := range []string{"/hbase", master} {
					if _, err := see.Create(p, data, 0, open); err != nil {
						t.Fatal(err)
					}
				}
				counted := &counter{}
				a := r.candidate("a", 1, func(o *election.Options) { counted.Client, o.Client = o.Client, counted })
				l, err := a.Leader(t.Context())
				if err != nil || l.Err == nil || l.Server != (payload.ServerName{}) || l.Epoch == 0 {
					t.Errorf("%+v %v", l, err)
				}
				counted.reset()
				g := a.campaign(t.Context())
				time.Sleep(10*timeout - time.Second)
				if asked := counted.all(); g.over() || asked > 25 { // two each session timeout, and the start
					t.Errorf("over %v %v after %d requests", g.over(), g.err, asked)
				}
				if err := see.Delete(master, -1); err != nil {
					t.Fatal(err)
				}
				g.won(t)
			})
		})
	}
}

func TestObserve(t *testing.T) {
	bubble(t, func(t *testing.T, r *rig) {
		a, b := r.candidate("a", 1), r.candidate("b", 1)
		told := make(chan election.Leader, 10)
		ctx, cancel := context.WithCancel(t.Context())
		ended := make(chan error)
		go func() { ended <- b.Observe(ctx, func(l election.Leader) { told <- l }) }()
		want := func(server string) {
			t.Helper()
			synctest.Wait()
			if len(told) != 1 {
				t.Fatalf("%d told, want one, of %q", len(told), server)
			}
			if l := <-told; l.Server.String() != server || (l.Epoch == 0) != (server == "") {
				t.Errorf("%+v, want %q", l, server)
			}
		}
		want("")
		term := a.campaign(t.Context()).won(t)
		want(a.name.String())
		b.line.set(true)
		time.Sleep(timeout / 2)
		b.line.set(false)
		time.Sleep(timeout)
		see := plain(t, r.server)
		data, _, err := see.Get(master)
		if err != nil {
			t.Fatal(err)
		}
		if _, err := see.Set(master, data, -1); err != nil { // says nothing new
			t.Fatal(err)
		}
		synctest.Wait()
		if err := term.Resign(t.Context()); err != nil {
			t.Error(err)
		}
		want("")
		j := newJava(t, r.server, "j", 7)
		want(j.name)
		cancel()
		if err := <-ended; !errors.Is(err, context.Canceled) {
			t.Error(err)
		}
		go func() { ended <- b.Observe(t.Context(), func(election.Leader) {}) }()
		synctest.Wait()
		b.session.Close()
		if err := <-ended; !errors.Is(err, election.ErrSession) {
			t.Error(err)
		}
	})
}

func TestRefusals(t *testing.T) {
	bubble(t, func(t *testing.T, r *rig) {
		see := plain(t, r.server)
		if _, err := see.Create("/hbase", []byte{}, 0, zk.WorldACL(zk.PermRead)); err != nil {
			t.Fatal(err)
		}
		a := r.candidate("a", 1)
		if _, err := a.Campaign(t.Context()); !errors.Is(err, zk.ErrNoAuth) {
			t.Error(err)
		}
		a.session.Close()
		if _, err := a.Campaign(t.Context()); !errors.Is(err, election.ErrSession) || !errors.Is(err, quorum.ErrClosed) {
			t.Error(err)
		}
		good := election.Options{Client: a.session, Server: name("a", 1)}
		for what, change := range map[string]func(*election.Options){
			"no client":        func(o *election.Options) { o.Client = nil },
			"no server":        func(o *election.Options) { o.Server = payload.ServerName{} },
			"no start code":    func(o *election.Options) { o.Server.StartCode = payload.NoStartCode },
			"a bad host":       func(o *election.Options) { o.Server.Host = "a/b" },
			"an empty element": func(o *election.Options) { o.Parent = "/a//b" },
			"a relative path":  func(o *election.Options) { o.Parent = "/a/../b" },
			"a negative time":  func(o *election.Options) { o.Margin = -1 },
			"a bare prefix":    func(o *election.Options) { o.Prefix = "/hquorum" },
			"a loose prefix":   func(o *election.Options) { o.Prefix = "hquorum/" },
		} {
			o := good
			change(&o)
			if _, err := election.New(o); !errors.Is(err, election.ErrOptions) {
				t.Errorf("%s: %v", what, err)
			}
		}
	})
}

// The root, a deep path, and one with its slash at the wrong end, as parents.
func TestParents(t *testing.T) {
	for _, parent := range []string{"/", "/a/b/c", "hbase/"} {
		bubble(t, func(t *testing.T, r *rig) {
			a := r.candidate("a", 1, func(o *election.Options) { o.Parent = parent })
			term := a.campaign(t.Context()).won(t)
			if err := term.Resign(t.Context()); err != nil {
				t.Error(err)
			}
		})
	}
}
