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

var errLeft = errors.New("the server has left")

// caller calls the servers of one cluster. Clusters share neither connections nor routes, because one that a client has
// made up can name the servers of another.
type caller struct {
	rpc *hbaserpc.Client
	// patient reads the users' regions. It has its own connections, because a call that times out can close one.
	patient    *hbaserpc.Client
	web        *hbaseclient.WebClient
	webTimeout time.Duration
	mayCount   bool     // Options.Counters
	routes     sync.Map // by host:port
	budget     budget
}

// route is where a server has accepted a connection.
type route struct {
	address string // ip:port
	guessed bool   // the server's name does not resolve to it
}

// newCaller returns a caller for the cluster under parent. It must be closed.
func (p *Prober) newCaller(parent string) *caller {
	c, o := &caller{}, hbaseclient.Trust{Model: p.o.Model, Named: p.o.Named}.Options(p.o.RPC, parent)
	c.web, c.webTimeout, c.mayCount = hbaseclient.NewWebClient(o), p.deadline/3, p.o.Counters
	o.ConnectTimeout, o.CallTimeout = p.deadline, p.deadline
	o.Indirect = func(name string) bool { return c.routeTo(name).guessed }
	// It connects to the address that reach has found, whatever the name resolves to by now.
	o.Dial = func(ctx context.Context, network, name string) (net.Conn, error) {
		address := c.routeTo(name).address
		if address == "" {
			return nil, errLeft
		}
		return p.o.RPC.Dial(ctx, network, address)
	}
	c.rpc = hbaserpc.NewClient(o)
	o.CallTimeout = readTimeout
	c.patient = hbaserpc.NewClient(o)
	return c
}

func (c *caller) close() {
	c.rpc.Close()
	c.patient.Close()
}

// routeTo returns the route to a host:port, the zero value if there is none.
func (c *caller) routeTo(name string) route {
	stored, _ := c.routes.Load(name)
	r, _ := stored.(route)
	return r
}

func (c *caller) callMaster(ctx context.Context, at payload.ServerName, method string, in, out hbaserpc.Message) error {
	reply := &measured{Message: out}
	_, err := c.rpc.Call(ctx, at.Address(), hbaserpc.MasterService, method, in, nil, reply)
	c.budget.charge(method, in, reply.bytes, err)
	return err
}

func (c *caller) callServer(ctx context.Context, at payload.ServerName, method string, in, out hbaserpc.Message) error {
	_, err := c.rpc.Call(ctx, at.Address(), hbaserpc.ClientService, method, in, nil, out)
	return err
}

// generated makes a message of package pb an hbaserpc.Message.
type generated struct{ proto.Message }

// Append implements hbaserpc.Message.
func (m generated) Append(dst []byte) []byte {
	dst, _ = proto.MarshalOptions{AllowPartial: true}.MarshalAppend(dst, m.Message) // only required fields can fail
	return dst
}

// Decode implements hbaserpc.Message.
func (m generated) Decode(b []byte) error {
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
	// bytesPerSecond bounds, on average, the replies that one question costs a master. It cannot be asked for less.
	bytesPerSecond = 256 << 10
	// largeReplyBytes is the size from which the usual intervals would exceed that.
	largeReplyBytes = bytesPerSecond * int(recheckDelay/time.Second)
	// maxReplyBytes is the size from which hbaserpc refuses a reply.
	maxReplyBytes = 64 << 20
)

// question identifies the calls that get replies of about the same size.
type question struct{ method, request string }

// budget spaces out the questions that have large replies. It is safe for concurrent use.
type budget struct {
	next sync.Map // by question: the time from which it may be asked again
}

// allows reports whether the last reply to a question is long enough ago.
func (b *budget) allows(method string, in hbaserpc.Message) bool {
	next, large := b.next.Load(question{method, string(in.Append(nil))})
	return !large || !time.Now().Before(next.(time.Time))
}

// charge records the outcome of a call.
func (b *budget) charge(method string, in hbaserpc.Message, bytes int, err error) {
	if errors.Is(err, hbaserpc.ErrTooLarge) {
		bytes = 2 * maxReplyBytes // a guess
	}
	if bytes >= largeReplyBytes {
		b.postpone(method, in, time.Duration(bytes)*time.Second/bytesPerSecond)
	}
}

// postpone disallows a question for some time.
func (b *budget) postpone(method string, in hbaserpc.Message, rest time.Duration) {
	b.next.Store(question{method, string(in.Append(nil))}, time.Now().Add(rest))
}

// measured is a reply that notes its size.
type measured struct {
	hbaserpc.Message
	bytes int
}

// Decode implements hbaserpc.Message.
func (m *measured) Decode(b []byte) error {
	m.bytes = len(b)
	return m.Message.Decode(b)
}
