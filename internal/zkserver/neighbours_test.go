package zkserver

import (
	"context"
	"net"
	"sync/atomic"
	"testing"
	"time"

	"github.com/hquorum/hquorum/internal/storage/memstore"
	"github.com/hquorum/hquorum/internal/zkserver/audit"
)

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
