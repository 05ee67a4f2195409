package zkserver

import (
	"fmt"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hquorum/hquorum/internal/storage/memstore"
	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/internal/zk/proto"
	"github.com/hquorum/hquorum/internal/zkserver/conn/conntest"
	"github.com/hquorum/hquorum/internal/zkserver/replica"
	"github.com/hquorum/hquorum/shim/znode"
)

// stalling returns a hook, and a function after which the store is silent for a while.
func stalling() (memstore.Hook, func(time.Duration)) {
	var until atomic.Int64
	return func(memstore.Call) memstore.Fault {
			return memstore.Fault{Before: max(0, time.Until(time.Unix(0, until.Load())))}
		},
		func(d time.Duration) { until.Store(time.Now().Add(d).UnixNano()) }
}

func TestStallKeepsClientsAndShowsNoOldData(t *testing.T) {
	for d := 5 * time.Second; d < 10*time.Second; d += 700 * time.Millisecond {
		t.Run(fmt.Sprint(d), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				server := memstore.NewServer(memstore.Options{})
				hook, stall := stalling()
				s := open(t, Config{ID: "a"}, server.Open("/x/", hook))
				other := open(t, Config{ID: "b"}, server.Open("/x/", nil))
				defer s.Close()
				defer other.Close()
				reader, writer := dial(t, s), dial(t, s)
				reader.Open(30 * time.Second)
				writer.Open(30 * time.Second)
				mustCreate(reader, "/lock", znode.ModeEphemeral)
				synctest.Wait()
				stall(d)
				writer.Send(proto.OpCreate, proto.CreateRequest{Path: "/during", ACL: znode.OpenACL}.Append)
				mustCreate(client(t, other), "/news", znode.ModePersistent)
				time.Sleep(4100 * time.Millisecond)
				asked := time.Now()
				reader.Write(conntest.Request(proto.XidPing, proto.OpPing, nil))
				reader.Recv()
				if waited := time.Since(asked); waited > 0 || s.Health() == nil {
					t.Errorf("a ping waited %v, and Health() = %v; want no wait, and an error", waited, s.Health())
				}
				if !exists(reader, "/news") {
					t.Error("a read misses a znode that is more than two ticks old; want it to wait")
				}
				if got := writer.Recv().Err; got != proto.OK {
					t.Errorf("the write during the stall ends with %v; want OK", got)
				}
				mustCreate(reader, "/after", znode.ModeEphemeral)
				if node(s, "/lock") == nil {
					t.Error("the ephemeral znode is gone; want the session to live")
				}
			})
		})
	}
}

// A Go master counts on its session for a timeout from each answered sync. While its server is silent, the others may
// decide to end that session, so the answer must either void their decision or never come.
func TestHeldSyncKeepsItsPromise(t *testing.T) {
	for timeout, survives := range map[time.Duration]bool{4 * time.Second: false, 20 * time.Second: true} {
		synctest.Test(t, func(t *testing.T) {
			server := memstore.NewServer(memstore.Options{})
			hook, stall := stalling()
			s := open(t, Config{ID: "a"}, server.Open("/x/", hook))
			other := open(t, Config{ID: "b"}, server.Open("/x/", nil))
			defer s.Close()
			defer other.Close()
			c := dial(t, s)
			id := c.Open(timeout).SessionID
			time.Sleep(time.Second)
			stall(9 * time.Second)
			c.Send(proto.OpSync, proto.SyncRequest{Path: "/"}.Append)
			if !survives {
				c.Closed()
				return
			}
			got := c.Recv().Err
			var session *record.Session
			s.replica.View(func(v *replica.View) { session = v.Session(id) })
			if got != proto.OK || session == nil || session.Epoch != 1 {
				t.Errorf("sync ends with %v, and the session is %+v; want OK, and its next epoch", got, session)
			}
		})
	}
}

func TestSlowStoreServes(t *testing.T) {
	for _, d := range []time.Duration{600, 1500, 2500, 3500, 4500} {
		t.Run(fmt.Sprint(d*time.Millisecond), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				backend := memstore.NewServer(memstore.Options{})
				s := open(t, Config{}, backend.Open("/x/", func(c memstore.Call) memstore.Fault {
					if c.Method == memstore.Emit {
						return memstore.Fault{}
					}
					return memstore.Fault{Before: d * time.Millisecond / 2, After: d * time.Millisecond / 2}
				}))
				defer s.Close()
				c := client(t, s)
				for i := range 20 {
					path := znode.Path(fmt.Sprint("/", i))
					mustCreate(c, path, znode.ModeEphemeral)
					if !exists(c, path) {
						t.Fatalf("%s is missing; want the client to see its write", path)
					}
				}
				if got := s.sessions.Registration(); got != 1 {
					t.Errorf("the server has registered %d times; want it to keep its first lease", got)
				}
			})
		})
	}
}

// etcd renews leases although its disks hang. No client can resume its session then, so that time must not count.
func TestSessionsDoNotAgeWhileOnlyLeasesWork(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		hook, stall := stalling()
		backend := memstore.NewServer(memstore.Options{})
		s := open(t, Config{}, backend.Open("/x/", func(call memstore.Call) memstore.Fault {
			if call.Method == memstore.Renew {
				return memstore.Fault{}
			}
			return hook(call)
		}))
		defer s.Close()
		c := dial(t, s)
		c.Open(6 * time.Second)
		mustCreate(c, "/lock", znode.ModeEphemeral)
		synctest.Wait()
		stall(8 * time.Second)
		time.Sleep(10 * time.Second)
		if node(s, "/lock") == nil {
			t.Error("the session has expired during the stall; want it extended")
		}
		time.Sleep(5 * time.Second)
		if node(s, "/lock") != nil {
			t.Error("the silent session lives a whole timeout after the stall; want it expired")
		}
	})
}

// A welcome promises a whole timeout, too. A server without a lease must void what the others have counted so far.
func TestResumingWithoutALeaseKeepsItsPromise(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const timeout = 12 * time.Second
		server := memstore.NewServer(memstore.Options{})
		hook, stall := stalling()
		s := open(t, Config{ID: "a"}, server.Open("/x/", func(c memstore.Call) memstore.Fault {
			if c.Method == memstore.Renew || c.Method == memstore.Grant {
				return hook(c)
			}
			return memstore.Fault{}
		}))
		other := open(t, Config{ID: "b"}, server.Open("/x/", nil))
		defer s.Close()
		defer other.Close()
		c := dial(t, s)
		session := c.Open(timeout)
		mustCreate(c, "/lock", znode.ModeEphemeral)
		stall(30 * time.Second)
		time.Sleep(10 * time.Second)
		if got, _ := dial(t, s).Handshake(proto.ConnectRequest{
			SessionID: session.SessionID, Password: session.Password, Timeout: session.Timeout,
		}); got.SessionID != session.SessionID {
			t.Fatalf("got %+v; want the session to be resumed", got)
		}
		time.Sleep(timeout - time.Millisecond)
		if node(other, "/lock") == nil {
			t.Errorf("the session has ended less than %v after its welcome; want it to live that long", timeout)
		}
	})
}
