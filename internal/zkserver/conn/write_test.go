package conn

import (
	"bytes"
	"fmt"
	"io"
	"net"
	"net/netip"
	"reflect"
	"testing"
	"time"

	"github.com/hquorum/hquorum/internal/zk/proto"
	"github.com/hquorum/hquorum/internal/zkserver/auth"
	"github.com/hquorum/hquorum/internal/zkserver/commit"
	"github.com/hquorum/hquorum/internal/zkserver/session"
	"github.com/hquorum/hquorum/internal/zkserver/tree"
	"github.com/hquorum/hquorum/shim/znode"
)

// toNobody is a connection with a session whose client reads everything. It is a pipe: time stands
// still in a synctest while somebody waits for a socket.
func toNobody(tb testing.TB) *Conn {
	tb.Helper()
	server, client := net.Pipe()
	return discarding(tb, server, client)
}

// toSocket is toNobody over TCP.
func toSocket(tb testing.TB) *Conn {
	tb.Helper()
	server, client := connected(tb)
	return discarding(tb, server, client)
}

func discarding(tb testing.TB, server, client net.Conn) *Conn {
	go func() { _, _ = io.Copy(io.Discard, client) }() // until it is closed
	h := NewHub(Options{Outbox: NewOutbox(), Auth: auth.NewRegistry(auth.Options{}), Sessions: session.New(session.Options{Min: time.Second})})
	tb.Cleanup(func() {
		client.Close()
		h.Close()
		h.o.Sessions.Close()
	})
	c := newConn(h, server, netip.IPv6Loopback(), Plain)
	c.session, c.outstanding = session.Session{ID: 1}, &outstanding{}
	c.burst.start = time.Now()
	return c
}

var writes = []struct {
	name   string
	op     proto.OpCode
	body   []byte
	allocs float64 // of the request and its reply, apart from the rest of the server
}{
	{"set", proto.OpSetData, proto.SetDataRequest{Path: "/hbase/table/x", Data: make([]byte, 100), Version: -1}.Append(nil), 5},
	{"delete", proto.OpDelete, proto.DeleteRequest{Path: "/hbase/table/x", Version: -1}.Append(nil), 4},
	{"create", proto.OpCreate, proto.CreateRequest{Path: "/hbase/table/x", Data: make([]byte, 100), ACL: znode.OpenACL}.Append(nil), 5},
	{"multi", proto.OpMulti, proto.MultiRequest{Ops: []proto.MultiOp{
		{Type: proto.OpDelete, Request: proto.DeleteRequest{Path: "/hbase/table/x", Version: -1}},
		{Type: proto.OpSetData, Request: proto.SetDataRequest{Path: "/hbase/table/y", Data: make([]byte, 100), Version: -1}},
	}}.Append(nil), 14},
}

// outcome is a success.
func outcome(op tree.Op) commit.Outcome {
	out := commit.Outcome{Zxid: 1, Result: tree.Result{Op: op, Path: "/hbase/table/x"}}
	if multi, ok := op.(tree.Multi); ok {
		for _, op := range multi.Ops {
			out.Result.Multi = append(out.Result.Multi, tree.Result{Op: op})
		}
	}
	return out
}

// roundTrip is the way of n writes through a connection, with the socket's.
func roundTrip(tb testing.TB, c *Conn, op proto.OpCode, body []byte, out commit.Outcome, n int) {
	for range n {
		r, ok := c.request(proto.RequestHeader{Xid: 1, Type: op}, body)
		if !ok {
			tb.Fatal("malformed")
		}
		c.outstanding.add(r.weight)
		r.Done(out)
	}
	c.hub.o.Outbox.Flush()
}

func TestWritesAllocateLittle(t *testing.T) {
	for _, w := range writes {
		c := toSocket(t)
		r, _ := c.request(proto.RequestHeader{Type: w.op}, w.body)
		out := outcome(r.Request.Op)
		const n = 20
		if got := testing.AllocsPerRun(100, func() { roundTrip(t, c, w.op, w.body, out, n) }) / n; got > w.allocs+0.2 {
			t.Errorf("%s: %.1f allocations, want %v", w.name, got, w.allocs)
		}
	}
}

// TestWritesOutliveTheirFrames: the next request is read into the same memory.
func TestWritesOutliveTheirFrames(t *testing.T) {
	for _, w := range writes {
		frame := bytes.Clone(w.body)
		op, _ := decodeWrite(w.op, frame)
		for i := range frame {
			frame[i] = '?'
		}
		if want, _ := decodeWrite(w.op, w.body); !reflect.DeepEqual(op, want) {
			t.Errorf("%s has become %+v", w.name, op)
		}
	}
}

func BenchmarkWrite(b *testing.B) {
	for _, w := range writes {
		for _, depth := range []int{1, 32} {
			b.Run(fmt.Sprintf("%s/pipelined=%d", w.name, depth), func(b *testing.B) {
				c := toSocket(b)
				r, _ := c.request(proto.RequestHeader{Type: w.op}, w.body)
				out := outcome(r.Request.Op)
				b.ReportAllocs()
				b.ResetTimer()
				for i := 0; i < b.N; i += depth {
					roundTrip(b, c, w.op, w.body, out, depth)
				}
			})
		}
	}
}

func BenchmarkDecodeWrite(b *testing.B) {
	for _, w := range writes {
		b.Run(w.name, func(b *testing.B) {
			b.ReportAllocs()
			for range b.N {
				if _, ok := decodeWrite(w.op, w.body); !ok {
					b.Fatal("malformed")
				}
			}
		})
	}
}

func BenchmarkEncodeReply(b *testing.B) {
	for _, w := range writes {
		b.Run(w.name, func(b *testing.B) {
			op, _ := decodeWrite(w.op, w.body)
			out := outcome(op)
			var buf []byte
			b.ReportAllocs()
			for range b.N {
				buf = appendReply(buf[:0], proto.RequestHeader{Type: w.op}, &out)
			}
		})
	}
}
