package zkserver

import (
	"context"
	"fmt"
	"net"
	"strconv"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hquorum/hquorum/internal/storage/memstore"
	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/internal/zk/proto"
	"github.com/hquorum/hquorum/internal/zkserver/audit"
	"github.com/hquorum/hquorum/shim/znode"
)

// A transaction that takes the store almost as long as it may be silent is written and answered, although all
// other answers wait for it.
func TestSlowTransaction(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var done atomic.Int64 // when the store is done, in nanoseconds
		st := memstore.NewServer(memstore.Options{}).Open("/x/", func(c memstore.Call) memstore.Fault {
			if c.Method == memstore.Commit && c.Txn.Size() > 100_000 {
				done.CompareAndSwap(0, time.Now().Add(3*time.Second).UnixNano())
			}
			return memstore.Fault{Before: max(0, time.Until(time.Unix(0, done.Load())))}
		})
		s := open(t, Config{}, st)
		defer s.Close()
		c, other := client(t, s), client(t, s)
		mustCreate(c, "/import", znode.ModePersistent)
		c.Send(proto.OpMulti, creates("/import/", 9000))
		time.Sleep(time.Second)
		other.Must(proto.OpSync, proto.SyncRequest{Path: "/"}.Append, &proto.SyncResponse{})
		if c.Recv().Err != proto.OK || !exists(client(t, s), "/import/8999") {
			t.Error("it is not written")
		}
	})
}

// etcd confirms reads in batches, one batch at a time. Two batches may take longer than the limit for silence, as long
// as neither does.
func TestLateAnswerCounts(t *testing.T) {
	for _, tc := range []struct {
		first, second time.Duration
		served        bool
	}{
		{4 * time.Second, 8 * time.Second, true},
		{9 * time.Second, 9 * time.Second, true},
		{4 * time.Second, 12 * time.Second, false},
	} {
		synctest.Test(t, func(t *testing.T) {
			var slow atomic.Bool
			var end atomic.Pointer[time.Time] // of the second batch
			st := memstore.NewServer(memstore.Options{}).Open("/x/", func(c memstore.Call) memstore.Fault {
				if c.Method != memstore.Sync || !slow.Load() {
					return memstore.Fault{}
				}
				first := end.CompareAndSwap(nil, new(time.Now().Add(tc.first+tc.second)))
				if first {
					return memstore.Fault{Before: tc.first}
				}
				return memstore.Fault{Before: max(0, time.Until(*end.Load()))}
			})
			s := open(t, Config{}, st)
			defer s.Close()
			time.Sleep(time.Second + probeInterval/2)
			slow.Store(true)
			time.Sleep(tc.first + tc.second)
			if err := s.Suspended(); (err == nil) != tc.served {
				t.Errorf("batches of %v and %v: got %v; want served = %v", tc.first, tc.second, err, tc.served)
			}
		})
	}
}

// creates returns a multi that creates n znodes.
func creates(prefix string, n int) func([]byte) []byte {
	var r proto.MultiRequest
	for i := range n {
		p := znode.Path(prefix + strconv.Itoa(i))
		r.Ops = append(r.Ops, proto.MultiOp{Type: proto.OpCreate,
			Request: proto.CreateRequest{Path: p, ACL: znode.OpenACL, Data: make([]byte, 30)}})
	}
	return r.Append
}

// Transactions that together take the store far longer than it may be silent are slow but succeed, whichever
// server writes them. A client that connects in the meantime gets a session.
func TestSlowImport(t *testing.T) {
	suite.In(t, suite.Quick, suite.LongRace)
	const transactions, each, perByte = 60, 500, 20 * time.Microsecond
	for name, pick := range map[string]func(ann, bob *neighbour) *neighbour{
		"by itself":        func(ann, _ *neighbour) *neighbour { return ann },
		"over a neighbour": func(_, bob *neighbour) *neighbour { return bob },
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				ann, bob := neighbours(t)
				defer ann.Close()
				defer bob.Close()
				s := pick(ann, bob).Server
				c := client(t, s)
				mustCreate(c, "/import", znode.ModePersistent)
				ann.perByte.Store(int64(perByte))
				bob.perByte.Store(int64(perByte))
				began := time.Now()
				go func() {
					for i := range transactions {
						c.Send(proto.OpMulti, creates(fmt.Sprintf("/import/%d-", i), each))
					}
				}()
				time.Sleep(time.Second)
				late := dial(t, s)
				late.Patience = time.Minute // its session is queued after the import
				late.Open(10 * time.Second)
				mustCreate(late, "/late", znode.ModePersistent)
				for i := range transactions {
					if f := c.Recv(); f.Err != proto.OK {
						t.Fatalf("transaction %d: %v", i, f.Err)
					}
				}
				if took := time.Since(began); took < 2*ann.limits.Request {
					t.Errorf("it took only %v", took)
				}
			})
		})
	}
}

// A writer that makes no progress is replaced within about two seconds, unless a write may take longer on these disks.
func TestWriterTimeoutFollowsDiskSpeed(t *testing.T) {
	for flush, want := range map[time.Duration]time.Duration{
		time.Millisecond: 2 * time.Second, time.Second: 4 * time.Second, time.Hour: 6 * time.Second,
	} {
		synctest.Test(t, func(t *testing.T) {
			ann, bob := neighbours(t)
			defer ann.Close()
			defer bob.Close()
			bob.FollowEtcd(func() time.Duration { return flush }, func() time.Duration { return 0 })
			c := client(t, bob.Server)
			c.Patience = time.Minute
			ann.perByte.Store(int64(time.Second))
			defer ann.perByte.Store(0)
			began := time.Now()
			mustCreate(c, "/a", znode.ModePersistent)
			if got := time.Since(began).Round(time.Second); got != want {
				t.Errorf("with flushes of %v, the write took %v; want %v", flush, got, want)
			}
		})
	}
}

// Clients and their requests outlast a silence that slow disks explain, but none that a fast or hung disk does not.
func TestStoreTimeoutFollowsDiskSpeed(t *testing.T) {
	const s = time.Second
	for _, tc := range []struct {
		flush, silence time.Duration
		served         bool
	}{
		{2 * s, 18 * s, true},
		{4 * s, 28 * s, true},
		{2 * s, 21 * s, false},
		{time.Millisecond, 11 * s, false},
		{9 * s, 11 * s, false},
	} {
		synctest.Test(t, func(t *testing.T) {
			hook, stall := stalling()
			c := Config{Flush: func() time.Duration { return tc.flush }}
			server := open(t, c, memstore.NewServer(memstore.Options{}).Open("/x/", hook))
			defer server.Close()
			writer, syncer := dial(t, server), dial(t, server)
			writer.Open(90 * s)
			syncer.Open(90 * s)
			stall(tc.silence)
			writer.Send(proto.OpCreate, create("/during", znode.ModePersistent))
			syncer.Send(proto.OpSync, proto.SyncRequest{Path: "/"}.Append)
			time.Sleep(tc.silence - time.Millisecond)
			if err := server.Suspended(); (err == nil) != tc.served {
				t.Fatalf("flushes of %v, silent for %v: got %v; want served = %t", tc.flush, tc.silence, err, tc.served)
			}
			if !tc.served {
				return
			}
			if wrote, synced := writer.Recv().Err, syncer.Recv().Err; wrote != proto.OK || synced != proto.OK {
				t.Errorf("flushes of %v: the write ends with %v, and the sync with %v; want OK", tc.flush, wrote,
					synced)
			}
		})
	}
}

// neighbour is one of several servers on a store.
type neighbour struct {
	*Server
	leads   atomic.Bool  // its etcd member is the leader
	cut     atomic.Bool  // its store is unreachable
	perByte atomic.Int64 // nanoseconds that its store takes to write a byte
}

// neighbours starts two servers that can reach each other. The first one leads and writes. logs are their
// optional audit logs.
func neighbours(t *testing.T, logs ...*audit.Log) (ann, bob *neighbour) {
	t.Helper()
	server := memstore.NewServer(memstore.Options{})
	listeners := map[string]*listener{}
	logs = append(logs, nil, nil)
	start := func(name string, log *audit.Log) *neighbour {
		n, l := &neighbour{}, &listener{accept: make(chan net.Conn, 8), closed: make(chan struct{})}
		listeners[name] = l
		n.Server = open(t, Config{ID: name, Audit: log, Relay: &Relay{
			Listener: l, Address: name, Leads: n.leads.Load,
			Dial: func(_ context.Context, address string) (net.Conn, error) {
				mine, theirs := net.Pipe()
				select {
				case <-listeners[address].closed:
					return nil, net.ErrClosed
				case listeners[address].accept <- theirs:
					return mine, nil
				}
			},
		}}, server.Open("/x/", func(c memstore.Call) memstore.Fault {
			if n.cut.Load() {
				return memstore.Fault{Outcome: memstore.Unavailable}
			}
			return memstore.Fault{Before: time.Duration(int64(c.Txn.Size()) * n.perByte.Load())}
		}))
		return n
	}
	ann, bob = start("ann", logs[0]), start("bob", logs[1])
	ann.leads.Store(true)
	mustCreate(client(t, ann.Server), "/x", 0)
	if !ann.Writer().Here {
		t.Fatal("who writes first does not write for all")
	}
	return ann, bob
}
