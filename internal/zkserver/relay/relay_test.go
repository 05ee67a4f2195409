package relay_test

import (
	"bytes"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rs/zerolog"

	"github.com/hquorum/hquorum/internal/storage/memstore"
	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/internal/zkserver/commit"
	"github.com/hquorum/hquorum/internal/zkserver/relay"
	"github.com/hquorum/hquorum/internal/zkserver/replica"
	"github.com/hquorum/hquorum/internal/zkserver/tree"
	"github.com/hquorum/hquorum/shim/znode"
)

// slow delays every change that the watch delivers.
func slow(d time.Duration) func(memstore.Call) memstore.Fault {
	return func(c memstore.Call) memstore.Fault {
		if c.Method == memstore.Emit {
			return memstore.Fault{Before: d}
		}
		return memstore.Fault{}
	}
}

// Forwarded writes are answered between the right events.
func TestForwardedWritesAreAnsweredBetweenTheRightEvents(t *testing.T) {
	for _, late := range []time.Duration{0, 50 * time.Millisecond} {
		synctest.Test(t, func(t *testing.T) {
			_, ann, bob := two(t, nil, slow(late))
			who := bob.open(1)
			pass(time.Second)
			before := len(bob.notes())
			var want []string
			var replies []*reply
			for i := range 20 {
				// The second create fails, because the znode exists.
				replies = append(replies, bob.submit(who, create(child(i))), bob.submit(who, create(child(i))))
				want = append(want, "event "+string(child(i)), "reply "+string(child(i)), "reply "+string(child(i)))
			}
			pass(2 * time.Second)
			if got := bob.notes()[before:]; !slices.Equal(got, want) {
				t.Errorf("got %q, want %q", got, want)
			}
			for i, r := range replies {
				made := i%2 == 0
				if r.times != 1 || r.Err != nil || errors.Is(r.Result.Err, tree.ErrNodeExists) == made || made && r.Zxid != r.Result.Stat.Czxid || i > 0 && r.Zxid <= replies[i-1].Zxid {
					t.Errorf("reply %d: %d times, %+v", i, r.times, r.Outcome)
				}
			}
			if got := bob.Stats(); got.Forwarded < 40 || got.Batches > 0 || ann.Stats().Relayed != got.Forwarded {
				t.Errorf("%+v, and for others %+v", got, ann.Stats())
			}
		})
	}
}

// An error is returned only once this server's replica shows its cause.
func TestErrorIsAnsweredOnceTheReplicaShowsItsCause(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, ann, bob := two(t, nil, slow(100*time.Millisecond))
		ann.must(session{}, create("/p/x"))
		r := bob.submit(session{}, create("/p/x"))
		<-r.done
		if _, _, shows := look(bob, "/p/x"); !errors.Is(r.Result.Err, tree.ErrNodeExists) || r.Err != nil || !shows || r.Zxid > bob.replica.Zxid() {
			t.Errorf("%+v, shown: %v, at %d", r.Outcome, shows, bob.replica.Zxid())
		}
		m := bob.submit(session{}, tree.Multi{Ops: []tree.Op{create("/p/y"), tree.Check{Path: "/p/none", Version: -1}, create("/p/z")}})
		<-m.done
		if len(m.Result.Multi) != 3 || !errors.Is(m.Result.Multi[1].Err, tree.ErrNoNode) || m.Result.Multi[2].Op != tree.Op(nil) && m.Result.Multi[2].Err == nil {
			t.Errorf("%+v", m.Result)
		}
		if c, ok := m.Result.Multi[0].Op.(tree.Create); !ok || c.Path != "/p/y" {
			t.Errorf("the ops are not those asked for: %+v", m.Result.Multi)
		}
	})
}

// Another server may accept longer requests from its clients than this one does.
func TestLongRequest(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, _, bob := two(t, nil, nil)
		long := create("/p/x")
		long.Data = make([]byte, 8<<20)
		for _, r := range []*reply{bob.submit(session{}, create("/p/y")), bob.submit(session{}, long)} {
			if <-r.done; r.Err != nil {
				t.Error(r.Err)
			}
		}
	})
}

// An answer may be longer than any request.
func TestLongAnswer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, ann, bob := two(t, nil, nil)
		ann.must(session{}, create("/p/x"))
		const ops = 16_000
		r := bob.submit(session{}, tree.Multi{Ops: slices.Repeat([]tree.Op{tree.SetData{Path: "/p/x", Version: -1}}, ops)})
		<-r.done
		if r.Err != nil || len(r.Result.Multi) != ops || r.Result.Multi[ops-1].Stat.Version != ops {
			t.Errorf("%v, %d results", r.Err, len(r.Result.Multi))
		}
	})
}

func look(n *node, p znode.Path) (data []byte, version int32, ok bool) {
	n.replica.View(func(v *replica.View) {
		if x := v.Node(p); x != nil {
			data, version, ok = x.Data, x.Version, true
		}
	})
	return data, version, ok
}

// No matter when the writer dies, forwarded writes are performed once and in order, and each is answered.
func TestWriterDies(t *testing.T) {
	for name, fault := range map[string]memstore.Fault{
		"before it writes": {Outcome: memstore.LostRequest}, "when it has written": {Outcome: memstore.LostAnswer},
		"while it writes":           {Outcome: memstore.Late, Delay: 30 * time.Millisecond},
		"and its record comes late": {Outcome: memstore.Late, Delay: 3 * time.Second},
		"having heard nothing":      {Before: time.Minute},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var dying atomic.Bool
				_, ann, bob := two(t, func(c memstore.Call) memstore.Fault {
					if dying.Load() && c.Method == memstore.Commit {
						return fault
					}
					return memstore.Fault{}
				}, nil)
				who := bob.open(1)
				bob.must(who, create("/p/x"))
				dying.Store(true)
				var replies []*reply
				for range 10 {
					replies = append(replies, bob.submit(who, tree.Create{Path: "/p/s", ACL: znode.OpenACL, Mode: znode.ModePersistentSequential}))
					synctest.Wait()
				}
				pass(10 * time.Millisecond)
				ann.part()
				if err := errors.Join(ann.relay.Close(), ann.Close()); err != nil {
					t.Fatal(err)
				}
				pass(4 * time.Second)
				for i, r := range replies {
					if r.times != 1 || r.Err != nil || r.Result.Err != nil || !strings.HasSuffix(string(r.Result.Path), fmt.Sprint(i+1)) {
						t.Errorf("write %d: %d times, %+v", i, r.times, r.Outcome)
					}
				}
				pass(2 * time.Minute)
				bob.replica.View(func(v *replica.View) {
					if got := len(v.Children("/p")); got != 11 {
						t.Errorf("%d znodes", got)
					}
				})
				if bob.Blocked(1) {
					t.Error("the session is cut")
				}
			})
		})
	}
}

// The writer may stop at any time. The next one keeps the order of each session's writes, and performs none twice.
func TestTakeOverKeepsOrderAndRepeatsNothing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, ann, bob := two(t, nil, nil)
		cid := w.start("cid", nil)
		who := bob.open(1)
		var replies []*reply
		add := func(n int) {
			for range n {
				replies = append(replies, bob.submit(who, tree.Create{Path: "/p/s", ACL: znode.OpenACL, Mode: znode.ModePersistentSequential}))
			}
		}
		add(10)
		synctest.Wait()
		add(10)
		if err := ann.relay.Close(); err != nil {
			t.Fatal(err)
		}
		ann.part()
		add(10)
		cid.must(session{}, create("/p/cid"))
		pass(5 * time.Second)
		add(1)
		pass(5 * time.Second)
		for i, r := range replies {
			if r.times != 1 || r.Err != nil || r.Result.Err != nil {
				t.Fatalf("write %d: %d times, %+v", i, r.times, r.Outcome)
			}
			if i > 0 && r.Result.Path <= replies[i-1].Result.Path {
				t.Errorf("%s behind %s", r.Result.Path, replies[i-1].Result.Path)
			}
		}
		if !strings.HasSuffix(string(replies[30].Result.Path), "31") { // 30 before it, and cid's
			t.Errorf("the last one is %s", replies[30].Result.Path)
		}
		if who, me := ann.Head(); me || who.Writer.ID == "" {
			t.Errorf("%+v writes", who)
		}
	})
}

// A writer that has been replaced accepts no more writes. They go to the new writer.
func TestReplacedWriterAcceptsNoWrites(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, ann, bob := two(t, nil, slow(200*time.Millisecond))
		bob.must(session{}, create("/p/bob"))
		cid := w.start("cid", nil)
		w.mu.Lock()
		delete(w.nodes, "ann") // cid cannot reach ann, and takes over
		w.mu.Unlock()
		cid.must(session{}, create("/p/cid"))
		if _, me := cid.Head(); !me {
			t.Fatal("who cannot reach the one who writes does not take over")
		}
		r := bob.submit(session{}, create("/p/late")) // bob does not know yet
		<-r.done
		if r.Err != nil || r.Result.Err != nil || r.times != 1 {
			t.Errorf("%+v", r.Outcome)
		}
		pass(time.Second)
		if got := cid.Stats().Relayed; got != 1 {
			t.Errorf("who writes now has done %d writes for others", got)
		}
		ann.must(session{}, create("/p/ann"))
	})
}

// A server that finds its own address under another id takes over without a warning, unless the server with that id is
// still alive.
func TestRestartedServerTakesOverWithoutWarning(t *testing.T) {
	for _, lives := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			w := newWorld(t)
			former := w.start("ann", nil)
			former.must(session{}, create("/p"))
			if !lives {
				if err := errors.Join(former.relay.Close(), former.Close()); err != nil {
					t.Fatal(err)
				}
			}
			var log strings.Builder
			ann := w.startWith("ann", nil, func(o *commit.Options) { o.Log = zerolog.New(&log) })
			for i := range 3 {
				ann.must(session{}, create(child(2*i)))
				if lives {
					former.must(session{}, create(child(2*i+1)))
				}
			}
			pass(time.Second)
			if _, me := ann.Head(); me == lives || ann.dialed > 0 {
				t.Errorf("the former one lives: %v; this one writes for all: %v, and has called itself %d times", lives, me, ann.dialed)
			}
			if warned := strings.Contains(log.String(), `"warn"`); warned != lives {
				t.Errorf("the former one lives: %v, and the log is %s", lives, log.String())
			}
		})
	}
}

// Two servers that cannot reach each other each write to the store themselves.
func TestDisconnectedServersWriteForThemselves(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, ann, bob := two(t, nil, nil)
		w.reachOnly()
		for i := range 6 {
			ann.must(session{}, create(child(2*i)))
			bob.must(session{}, create(child(2*i+1)))
		}
		if a, b := ann.Stats(), bob.Stats(); a.Forwarded+b.Forwarded > 0 || a.Failed+b.Failed > 0 {
			t.Errorf("%+v, %+v", a, b)
		}
	})
}

// Two servers that have each failed to reach the other once do not go on competing for the store.
func TestServersForwardAgainAfterFailedDials(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, ann, bob := two(t, nil, nil)
		w.reachOnly()
		bob.must(session{}, create(child(0)))
		synctest.Wait()
		ann.must(session{}, create(child(1)))
		w.reachOnly(ann, bob)

		pass(200 * time.Millisecond)
		bob.must(session{}, create(child(2)))
		if got := bob.Stats().Forwarded; got != 1 {
			t.Errorf("bob has forwarded %d writes; want 1", got)
		}
	})
}

// A connection fails if the secret, the writer or the term is wrong. Compare CVE-2023-44981, which let unauthenticated
// servers join a ZooKeeper ensemble.
func TestWrongSecretWriterOrTermIsRefused(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, ann, bob := two(t, nil, nil)
		head, _ := ann.Head()
		other, former := head, head
		other.Writer.ID, former.Term = "another", head.Term-1
		for _, c := range []struct {
			name   string
			secret byte
			to     record.Head
			ok     bool
		}{{"the right one", 7, head, true}, {"another secret", 8, head, false}, {"another server", 7, other, false}, {"another term", 7, former, false}} {
			d := relay.Dialer{Secret: func() *record.Secret { return &record.Secret{c.secret} }, Connect: bob.dial}
			l, err := d.Dial(t.Context(), bob.ID(), c.to)
			if (err == nil) != c.ok {
				t.Errorf("%s: %v", c.name, err)
			}
			if err == nil {
				l.Close()
			}
		}
		mine, theirs := net.Pipe()
		ann.listener.conns <- theirs
		stranger := tls.Client(mine, &tls.Config{InsecureSkipVerify: true}) //nolint:gosec // any server will do
		_, err := stranger.Write([]byte("x"))
		if err == nil {
			_, err = stranger.Read(make([]byte, 1))
		}
		if err == nil {
			t.Error("a stranger is answered")
		}
	})
}

// Forwarded writes are not readable on the network.
func TestForwardedWritesAreEncrypted(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, ann, bob := two(t, nil, nil)
		var sent bytes.Buffer
		d := relay.Dialer{Secret: bob.replica.Secret, Connect: func(ctx context.Context, address string) (net.Conn, error) {
			nc, err := bob.dial(ctx, address)
			return recorded{nc, &sent}, err
		}}
		head, _ := ann.Head()
		l, err := d.Dial(t.Context(), bob.ID(), head)
		if err != nil {
			t.Fatal(err)
		}
		defer l.Close()
		data := []byte("what nobody is to know")
		w := &commit.Write{Request: tree.Request{Op: tree.Create{Path: "/p/secret", Data: data}}}
		if err := l.Send([]*commit.Write{w}); err != nil {
			t.Fatal(err)
		}
		synctest.Wait()
		if sent.Len() < len(data) || bytes.Contains(sent.Bytes(), data) {
			t.Errorf("%d bytes were sent, with the data as they are: %v", sent.Len(), bytes.Contains(sent.Bytes(), data))
		}
	})
}

// recorded is a connection that records what is written.
type recorded struct {
	net.Conn
	sent *bytes.Buffer
}

func (r recorded) Write(b []byte) (int, error) {
	r.sent.Write(b)
	return r.Conn.Write(b)
}

// A server that is better placed takes over as the writer, and writes stay in order.
func TestPreferredServerTakesOver(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, ann, _ := two(t, nil, nil)
		var better atomic.Bool
		cid := w.startWith("cid", nil, func(o *commit.Options) { o.ShouldWrite = better.Load })
		who := cid.open(1)
		cid.must(who, create("/p/0"))
		if _, me := ann.Head(); !me {
			t.Fatal("she does not write any more")
		}
		pass(time.Second)
		better.Store(true)
		var replies []*reply
		for i := range 80 {
			replies = append(replies, cid.submit(who, create(child(i))))
			ann.must(session{}, tree.SetData{Path: "/p", Version: -1})
			pass(100 * time.Millisecond)
		}
		if _, me := cid.Head(); !me {
			t.Error("whoever is better placed does not take over")
		}
		for i, r := range replies {
			if r.times != 1 || r.Err != nil || r.Result.Err != nil || i > 0 && r.Zxid <= replies[i-1].Zxid {
				t.Errorf("write %d: %+v", i, r.Outcome)
			}
		}
		if got := ann.Stats(); got.Forwarded == 0 || got.Failed > 0 {
			t.Errorf("%+v", got)
		}
	})
}

// A writer that cannot reach the store is replaced after a few seconds.
func TestStalledWriterIsReplaced(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var stuck atomic.Bool
		_, _, bob := two(t, func(c memstore.Call) memstore.Fault {
			if stuck.Load() && (c.Method == memstore.Commit || c.Method == memstore.Emit) {
				return memstore.Fault{Before: time.Minute}
			}
			return memstore.Fault{}
		}, nil)
		bob.must(session{}, create("/p/before"))
		stuck.Store(true)
		began := time.Now()
		r := bob.submit(session{}, create("/p/x"))
		<-r.done
		if took := time.Since(began); r.Err != nil || r.Result.Err != nil || took > 4*time.Second {
			t.Errorf("%+v after %v", r.Outcome, took)
		}
		stuck.Store(false)
		pass(2 * time.Minute)
		if _, version, there := look(bob, "/p/x"); !there || version != 0 {
			t.Errorf("it is there: %v, version %d", there, version)
		}
	})
}

// A write that was forwarded in a term that has ended is dropped, even if the same server is the writer again.
func TestWriteOfAnEndedTermIsDropped(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, ann, bob := two(t, nil, nil)
		head, _ := ann.Head()
		if err := ann.Submit(t.Context(), &commit.Write{Term: head.Term - 1, Request: tree.Request{
			Internal: true, ForwardedBy: record.Forwarder{Server: bob.ID(), Number: 1}, Op: create("/p/lost"),
		}}); err != nil {
			t.Fatal(err)
		}
		ann.must(session{}, create("/p/next"))
		if _, _, there := look(ann, "/p/lost"); there {
			t.Error("it is done")
		}
	})
}
