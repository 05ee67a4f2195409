package probe

import (
	"context"
	"errors"
	"net"
	"strings"
	"sync"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/hbaserpc"
	"github.com/hquorum/hquorum/internal/hbase/pb"
	"github.com/hquorum/hquorum/internal/hbaseclient"
)

// This file has the RPC clients of a cluster, and the budget that limits how often a master is asked for large replies.

var errServerLeft = errors.New("the server has left")

// caller calls the servers of one cluster, and is safe for concurrent use. Clusters share neither connections nor
// routes, because any client can create a fake cluster that names the servers of a real one.
type caller struct {
	rpc *hbaserpc.Client
	// slowRPC reads users' regions, with a long timeout. It has its own connections, because a call that times out can
	// close one.
	slowRPC         *hbaserpc.Client
	web             *hbaseclient.WebClient
	webTimeout      time.Duration
	mayReadCounters bool     // Options.Counters
	routes          sync.Map // by host:port
	budget          replyBudget
}

// route is the address at which a server has accepted a connection.
type route struct {
	address string // ip:port
	guessed bool   // the server's name does not resolve to it
}

// newCaller returns a caller for the cluster under parent. It must be closed.
func (p *Prober) newCaller(parent string) *caller {
	c, o := &caller{}, hbaseclient.Trust{Model: p.o.Model, Named: p.o.Named}.Options(p.o.RPC, parent)
	c.web, c.webTimeout, c.mayReadCounters = hbaseclient.NewWebClient(o), p.deadline/3, p.o.Counters
	o.ConnectTimeout, o.CallTimeout = p.deadline, p.deadline
	o.Indirect = func(name string) bool { return c.routeTo(name).guessed }
	// Dial the address that resolveAndConnect has found, even if the name resolves to another one by now.
	o.Dial = func(ctx context.Context, network, name string) (net.Conn, error) {
		address := c.routeTo(name).address
		if address == "" {
			return nil, errServerLeft
		}
		return p.o.RPC.Dial(ctx, network, address)
	}
	c.rpc = hbaserpc.NewClient(o)
	o.CallTimeout = readTimeout
	c.slowRPC = hbaserpc.NewClient(o)
	return c
}

func (c *caller) close() {
	c.rpc.Close()
	c.slowRPC.Close()
}

// routeTo returns the route to a host:port, the zero value if there is none.
func (c *caller) routeTo(name string) route {
	stored, _ := c.routes.Load(name)
	r, _ := stored.(route)
	return r
}

func (c *caller) callMaster(ctx context.Context, at payload.ServerName, method string, in, out hbaserpc.Message) error {
	reply := &sizedReply{Message: out}
	_, err := c.rpc.Call(ctx, at.Address(), hbaserpc.MasterService, method, in, nil, reply)
	c.budget.charge(method, in, reply.bytes, err)
	return err
}

func (c *caller) callServer(ctx context.Context, at payload.ServerName, method string, in, out hbaserpc.Message) error {
	_, err := c.rpc.Call(ctx, at.Address(), hbaserpc.ClientService, method, in, nil, out)
	return err
}

// protoMessage adapts a generated message of package pb to hbaserpc.Message.
type protoMessage struct{ proto.Message }

// Append implements hbaserpc.Message.
func (m protoMessage) Append(dst []byte) []byte {
	dst, _ = proto.MarshalOptions{AllowPartial: true}.MarshalAppend(dst, m.Message) // only required fields can fail
	return dst
}

// Decode implements hbaserpc.Message.
func (m protoMessage) Decode(b []byte) error {
	return proto.UnmarshalOptions{DiscardUnknown: true}.Unmarshal(b, m.Message)
}

func serverName(p *pb.ServerName) payload.ServerName {
	return payload.ServerName{
		Host: strings.ToLower(p.GetHostName()), Port: uint16(p.GetPort()), StartCode: int64(p.GetStartCode()),
	}
}

func tableName(p *pb.TableName) string {
	return payload.TableName{Namespace: string(p.GetNamespace()), Qualifier: string(p.GetQualifier())}.String()
}

const (
	// bytesPerSecond bounds the average size of a master's replies to one kind of request. A reply cannot be made
	// smaller, so a large one is requested less often.
	bytesPerSecond = 256 << 10
	// largeReplyBytes is the smallest reply that would exceed bytesPerSecond at the usual intervals.
	largeReplyBytes = bytesPerSecond * int(recheckDelay/time.Second)
	// maxReplyBytes is the size limit of a reply in hbaserpc.
	maxReplyBytes = 64 << 20
)

// requestKey identifies the calls that get replies of about the same size.
type requestKey struct{ method, request string }

// replyBudget spaces out the requests that have large replies. It is safe for concurrent use.
type replyBudget struct {
	next sync.Map // by requestKey: the earliest time of the next request
}

// allows reports whether enough time has passed since the last large reply to this request.
func (b *replyBudget) allows(method string, in hbaserpc.Message) bool {
	next, large := b.next.Load(requestKey{method, string(in.Append(nil))})
	return !large || !time.Now().Before(next.(time.Time))
}

// charge records the outcome of a call.
func (b *replyBudget) charge(method string, in hbaserpc.Message, bytes int, err error) {
	if errors.Is(err, hbaserpc.ErrTooLarge) {
		bytes = 2 * maxReplyBytes // a guess
	}
	if bytes >= largeReplyBytes {
		b.postpone(method, in, time.Duration(bytes)*time.Second/bytesPerSecond)
	}
}

// postpone disallows a request for the duration rest.
func (b *replyBudget) postpone(method string, in hbaserpc.Message, rest time.Duration) {
	b.next.Store(requestKey{method, string(in.Append(nil))}, time.Now().Add(rest))
}

// sizedReply is a reply that records its encoded size.
type sizedReply struct {
	hbaserpc.Message
	bytes int
}

// Decode implements hbaserpc.Message.
func (m *sizedReply) Decode(b []byte) error {
	m.bytes = len(b)
	return m.Message.Decode(b)
}
