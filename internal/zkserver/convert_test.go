package zkserver

import (
	"context"
	"fmt"
	"maps"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hquorum/hquorum/internal/storage/memstore"
	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/internal/zk/proto"
	"github.com/hquorum/hquorum/internal/zkserver/replica"
	"github.com/hquorum/hquorum/shim/store"
	"github.com/hquorum/hquorum/shim/znode"
)

// legacy is a store as build 70f9f03 leaves it, together with its expected content.
type legacy struct {
	*memstore.Server
	session proto.ConnectResponse
	want    map[znode.Path]znode.Stat
}

// znodes returns the stats of all znodes.
func znodes(s *Server) map[znode.Path]znode.Stat {
	all := map[znode.Path]znode.Stat{}
	s.replica.View(func(v *replica.View) {
		for key := range v.Format1Records() {
			if kind, p, _ := record.ParseKey(key); kind == record.KindNode {
				all[p] = v.Node(p).Stat()
			}
		}
	})
	return all
}

// firstRelease creates a store that takes many steps to convert. It has a session like HBase's, with an
// ephemeral znode.
func firstRelease(t *testing.T) *legacy {
	t.Helper()
	s := open(t, Config{}, memstore.New())
	defer s.Close()
	c := dial(t, s)
	c.Open(90 * time.Second)
	limits := store.Limits{Ops: 40, Compares: 40, Bytes: 300_000}
	l := &legacy{Server: memstore.NewServer(memstore.Options{Limits: limits}), session: c.Session}
	for i := range 12 {
		large := proto.CreateRequest{
			Path: znode.Path(fmt.Sprintf("/n%d", i)), Data: make([]byte, 90_000), ACL: znode.OpenACL,
		}
		c.Must(proto.OpCreate2, large.Append, &proto.Create2Response{})
	}
	mustCreate(c, "/n1/rs", 0)
	mustCreate(c, "/n1/rs/here", znode.ModeEphemeral)
	l.want = znodes(s)

	st, lease := l.Open("/x/", nil), store.LeaseID(c.Session.SessionID)
	if _, err := st.Grant(t.Context(), lease, 90*time.Second); err != nil {
		t.Fatal(err)
	}
	var last znode.Zxid
	s.replica.View(func(v *replica.View) {
		last = v.Zxid()
		for key, value := range v.Format1Records() {
			op := store.Op{Key: store.Key(key), Value: value}
			kind, p, _ := record.ParseKey(key)
			if kind == record.KindSession || kind == record.KindNode && v.Node(p).Owner != 0 {
				op.Lease = lease
			}
			l.put(t, op)
		}
	})
	l.put(t, store.Op{Key: record.MetaKey, Value: record.Meta{Base: last}.Append(nil)})
	l.put(t, store.Op{Key: record.WriterKey, Value: record.Writer{ID: "old", Address: "old:1"}.Append(nil)})
	l.note(t)
	return l
}

func (l *legacy) put(t *testing.T, ops ...store.Op) {
	t.Helper()
	if _, err := l.Open("/x/", nil).Commit(t.Context(), store.Txn{Ops: ops}); err != nil {
		t.Fatal(err)
	}
}

// note writes the time, as each server of build 70f9f03 does once a minute.
func (l *legacy) note(t *testing.T) {
	t.Helper()
	l.put(t, store.Op{Key: record.ClockKey, Value: record.Clock{Time: time.Now().UnixMilli()}.Append(nil)})
}

// check reports any difference between s and build 70f9f03's store.
func (l *legacy) check(t *testing.T, s *Server) {
	t.Helper()
	if got := znodes(s); !maps.Equal(got, l.want) {
		t.Errorf("there is %v, want %v", got, l.want)
	}
	c := dial(t, s)
	defer c.Close()
	request := proto.ConnectRequest{
		Timeout: l.session.Timeout, SessionID: l.session.SessionID, Password: l.session.Password,
	}
	if _, ok := c.Handshake(request); !ok {
		t.Error("the session has ended")
	}
}

// dies returns a hook that lets the given number of commits pass, and then makes the store unreachable. last
// is the outcome of the first commit that fails, at which the hook calls then.
func dies(commits int, last memstore.Outcome, then func()) memstore.Hook {
	return func(c memstore.Call) memstore.Fault {
		switch {
		case commits < 0:
			return memstore.Fault{Outcome: memstore.Unavailable}
		case c.Method != memstore.Commit || len(c.Txn.Ops) == 0:
			return memstore.Fault{}
		case commits == 0:
			then()
			commits--
			return memstore.Fault{Outcome: last}
		}
		commits--
		return memstore.Fault{}
	}
}

// A server may die at any step of a conversion, whether or not that step was committed. The next server
// completes the conversion.
func TestConvertInterrupted(t *testing.T) {
	suite.In(t, suite.Quick, suite.LongRace)
	for _, last := range []memstore.Outcome{memstore.LostRequest, memstore.LostAnswer} {
		for steps, died := 0, true; died; steps++ {
			synctest.Test(t, func(t *testing.T) {
				l := firstRelease(t)
				ctx, cancel := context.WithCancel(t.Context())
				defer cancel()
				s, err := New(ctx, Config{}, l.Open("/x/", dies(steps, last, cancel)))
				if died = err != nil; !died {
					s.Close()
					return
				}
				s = open(t, Config{}, l.Open("/x/", nil))
				defer s.Close()
				l.check(t, s)
				time.Sleep(time.Minute)
				if left := l.former(t); len(left) > 0 {
					t.Errorf("after step %d: left over is %q", steps, left)
				}
			})
		}
	}
}

// former returns the keys of build 70f9f03.
func (l *legacy) former(t *testing.T) (keys []store.Key) {
	t.Helper()
	if _, err := l.Open("/x/", nil).Load(t.Context(), func(kv store.KV) error {
		if record.IsFormat1(string(kv.Key)) {
			keys = append(keys, kv.Key)
		}
		return nil
	}); err != nil {
		t.Fatal(err)
	}
	return keys
}

// Several servers that start at once on a slow store produce a single, complete tree.
func TestConvertTogether(t *testing.T) {
	for seed := range uint64(10) {
		synctest.Test(t, func(t *testing.T) {
			l := firstRelease(t)
			random, mu := rand.New(rand.NewPCG(seed, 0)), sync.Mutex{}
			slow := func(memstore.Call) memstore.Fault {
				mu.Lock()
				defer mu.Unlock()
				return memstore.Fault{
					Before: time.Duration(random.IntN(1000)) * time.Millisecond,
					After:  time.Duration(random.IntN(300)) * time.Millisecond,
				}
			}
			servers, starting := make([]*Server, 3), sync.WaitGroup{}
			for i := range servers {
				starting.Go(func() { servers[i] = open(t, Config{}, l.Open("/x/", slow)) })
			}
			starting.Wait()
			for i, s := range servers {
				defer s.Close()
				if got := znodes(s); !maps.Equal(got, l.want) {
					t.Errorf("seed %d: server %d has %v, want %v", seed, i, got, l.want)
				}
			}
		})
	}
}

// A write by a server of build 70f9f03 during the conversion is not lost, and one after the conversion
// does no harm.
func TestConvertUnderAWriter(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := firstRelease(t)
		write := func(p znode.Path) {
			l.put(t, store.Op{Key: record.WriterKey, Value: record.Writer{ID: "old", Address: "old:1"}.Append(nil)},
				store.Op{
					Key:   store.Key(record.NodeKey(p)),
					Value: record.AppendNode(nil, record.Node{ACL: znode.OpenACL}),
				})
		}
		var steps atomic.Int64
		s := open(t, Config{}, l.Open("/x/", func(c memstore.Call) memstore.Fault {
			if c.Method == memstore.Commit {
				if steps.Add(1) == 5 {
					write("/late")
				}
			}
			return memstore.Fault{}
		}))
		if node(s, "/late") == nil {
			t.Error("a write is lost")
		}
		write("/later")
		mustCreate(client(t, s), "/new", 0)
		if err := s.Close(); err != nil {
			t.Error(err)
		}
		s = open(t, Config{}, l.Open("/x/", nil))
		defer s.Close()
		if node(s, "/new") == nil || node(s, "/late") == nil || node(s, "/later") != nil {
			t.Errorf("there is %v", znodes(s))
		}
	})
}

// A server stalls while it deletes a second server's leftovers. It then finds a third server's tree, and
// deletes none of it.
func TestConvertTakenOver(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := firstRelease(t)
		ctx, cancel := context.WithCancel(t.Context())
		if _, err := New(ctx, Config{}, l.Open("/x/", dies(8, memstore.LostRequest, cancel))); err == nil {
			t.Fatal("it has not died")
		}
		var heldUp atomic.Bool
		s := open(t, Config{}, l.Open("/x/", func(c memstore.Call) memstore.Fault {
			if c.Method == memstore.Commit && len(c.Txn.Ops) > 0 && c.Txn.Ops[0].Delete &&
				heldUp.CompareAndSwap(false, true) {
				l.put(t, store.Op{Key: record.WriterKey, Delete: true}) // as if its lease had ended
				if err := open(t, Config{}, l.Open("/x/", nil)).Close(); err != nil {
					t.Error(err)
				}
			}
			return memstore.Fault{}
		}))
		defer s.Close()
		if !heldUp.Load() {
			t.Error("there was nothing to delete")
		}
		l.check(t, s)
	})
}
