package hbaserpc

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"os/user"
	"sync"
	"time"

	"github.com/rs/zerolog"

	"github.com/hquorum/hquorum/internal/base/dialer"
	"github.com/hquorum/hquorum/internal/base/supervisor"
	"github.com/hquorum/hquorum/kerberos"
)

// The times that hold where Options say nothing. HBase's are 10 s and 60 s, and
// two seconds (hbase.ipc.client.failed.servers.expiry).
const (
	defaultConnectTimeout = 3 * time.Second
	defaultCallTimeout    = 20 * time.Second
	failedFor             = 2 * time.Second
)

// Options are what a Client may be told.
type Options struct {
	// User is who the client says it is, the user of this process if empty. Who has
	// proved to be somebody is that.
	User string
	// Authentication is how the client shows who it is: Simple, unless it is said.
	Authentication Authentication
	// Credentials opens those of Kerberos when they are needed first, again after an
	// error; nil where Authentication is Simple.
	Credentials func() (*kerberos.Client, error)
	// Principal is the servers' of Kerberos, service/_HOST or service/_HOST@REALM:
	// DefaultPrincipal if it is empty. _HOST is the host of the server's address.
	Principal string
	// AllowSimple goes on with servers that want no Kerberos though the client does,
	// which then have proved nothing (hbase.ipc.client.fallback-to-simple-auth-allowed).
	AllowSimple bool
	// Indirect, if set, reports whether Dial reaches addr at a machine that its name does not vouch for. That machine
	// could pass a login by Kerberos on to the real server and then take over the connection. So the login is given
	// up there, unless the server insists on integrity or privacy, or TLS has verified it.
	Indirect func(addr string) bool
	// MayLogIn, if set, is asked twice in each login by Kerberos, which its error ends: with true before anything is
	// sent, and before the last token with whether integrity, privacy or TLS protects the connection. Only such
	// protection keeps the other side from passing the login on.
	MayLogIn func(protected bool) error
	// TLS, if set, is spoken on all connections (hbase.server.netty.tls.enabled). Without a ServerName, a server's
	// certificate must have the host of its address.
	TLS *tls.Config
	// ConnectTimeout bounds the making of a connection, except for looking the name up: 3 s if it is 0.
	ConnectTimeout time.Duration
	// CallTimeout bounds a call with all that belongs to it, besides its context:
	// 20 s if it is 0. The server is told, so that it does not work in vain.
	CallTimeout time.Duration
	// MaxFrame bounds calls and answers in bytes: 64 MiB if it is 0.
	MaxFrame int
	// Dial makes connections; nil is net.Dialer's.
	Dial func(ctx context.Context, network, address string) (net.Conn, error)
	Log  zerolog.Logger
}

// Client calls servers. A connection stays until its server ends it, or Forget, or
// Close. Make it with NewClient.
type Client struct {
	o     Options
	ctx   context.Context // ends with Close
	stop  context.CancelFunc
	group sync.WaitGroup // reads of connections, and ends

	mu     sync.Mutex
	lines  map[target]*line
	closed bool

	opening sync.Mutex
	own     *kerberos.Client // nil until it was needed
}

// target is what a connection is for.
type target struct {
	addr    string
	service Service
}

// line is the place of the one connection to a target.
type line struct {
	// lock holds one token. Who took it out may make a connection.
	lock   chan struct{}
	conn   *conn // under the lock
	proof  bool  // the server wants to know by Kerberos who calls; under the lock
	failed error // the last attempt's, under the lock
	until  time.Time
	ended  bool // it is no longer in use; under the lock
}

// NewClient makes a client that has no connections yet.
func NewClient(o Options) *Client {
	o.ConnectTimeout = cmp.Or(o.ConnectTimeout, defaultConnectTimeout)
	o.CallTimeout = cmp.Or(o.CallTimeout, defaultCallTimeout)
	o.MaxFrame = cmp.Or(o.MaxFrame, defaultMaxFrame)
	if o.Dial == nil {
		o.Dial = new(net.Dialer).DialContext
	}
	if o.MayLogIn == nil {
		o.MayLogIn = func(bool) error { return nil }
	}
	if o.User == "" {
		o.User = "hquorum"
		if u, err := user.Current(); err == nil {
			o.User = u.Username
		}
	}
	ctx, stop := context.WithCancel(context.Background())
	return &Client{o: o, ctx: ctx, stop: stop, lines: map[target]*line{}}
}

// Call calls a method of a service at addr, host:port, with cells behind the
// message if there are any. It fills out and gives the cells behind the answer.
// Errors are a *RemoteError, the server's exception; or match ErrUnreachable,
// ErrLost, ErrTooLarge, ErrMalformed or ErrClosed, and the context's beside those.
func (c *Client) Call(ctx context.Context, addr string, service Service, method string, in Message, cells []Cell, out Message) (Block, error) {
	if err := checkCells(cells); err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, c.o.CallTimeout)
	defer cancel()
	to := target{addr, service}
	conn, err := c.connect(ctx, to, c.o.Authentication == Kerberos)
	if err != nil {
		return nil, err
	}
	block, err := conn.call(ctx, method, in, cells, out)
	refused := refusal(err)
	if c.o.Authentication == IfAsked && !conn.proved && HasClass(refused, AccessDenied) {
		if conn, err = c.connect(ctx, to, true); err != nil {
			return nil, fmt.Errorf("%w; %w", refused, err)
		}
		block, err = conn.call(ctx, method, in, cells, out)
		refused = refusal(err)
	}
	if refused != nil {
		return nil, refused
	}
	return block, err
}

// refusal is the exception of a server that did not want the connection, and has done
// nothing; nil if err is something else.
func refusal(err error) error {
	var remote *RemoteError
	if errors.Is(err, ErrLost) && errors.As(err, &remote) {
		return remote
	}
	return nil
}

// connect gives the connection to a target, and makes it where there is none; with
// proof one by which the server knows who calls.
func (c *Client) connect(ctx context.Context, to target, proof bool) (*conn, error) {
	l, err := c.lockLine(ctx, to)
	if err != nil {
		return nil, err
	}
	defer func() { l.lock <- struct{}{} }()
	l.proof = l.proof || proof
	if l.conn != nil && l.conn.over() == nil {
		return l.conn, nil
	}
	if l.failed != nil && time.Now().Before(l.until) {
		return nil, l.failed
	}
	conn, err := c.dial(ctx, to, l.proof)
	l.conn, l.failed = conn, nil
	if err != nil {
		err = unreachable(to.addr, err)
		if ctx.Err() == nil { // else it is the caller who had enough
			l.failed, l.until = err, time.Now().Add(failedFor)
		}
		return nil, err
	}
	return conn, c.start(conn)
}

// lockLine returns the line to a target, with its lock taken.
func (c *Client) lockLine(ctx context.Context, to target) (*line, error) {
	for {
		c.mu.Lock()
		if c.closed {
			c.mu.Unlock()
			return nil, ErrClosed
		}
		l := c.lines[to]
		if l == nil {
			l = &line{lock: make(chan struct{}, 1)}
			l.lock <- struct{}{}
			c.lines[to] = l
		}
		c.mu.Unlock()
		select {
		case <-l.lock:
		case <-ctx.Done():
			return nil, unreachable(to.addr, ctx.Err())
		}
		if !l.ended {
			return l, nil
		}
		l.lock <- struct{}{}
	}
}

func (c *Client) dial(ctx context.Context, to target, proof bool) (*conn, error) {
	ctx, cancel := dialer.WithTimeout(ctx, c.o.ConnectTimeout)
	defer cancel()
	defer context.AfterFunc(c.ctx, cancel)()
	n, err := c.o.Dial(ctx, "tcp", to.addr)
	if err != nil {
		return nil, err
	}
	ctx, cancel = context.WithTimeout(ctx, c.o.ConnectTimeout) // the greeting needs a deadline
	defer cancel()
	conn, err := c.greet(ctx, n, to, proof)
	if err != nil {
		_ = n.Close()
	}
	return conn, err
}

// greet does all that precedes the first call on a connection.
func (c *Client) greet(ctx context.Context, n net.Conn, to target, proof bool) (_ *conn, err error) {
	if c.o.TLS != nil {
		if n, err = handshake(ctx, n, to.addr, c.o.TLS); err != nil {
			return nil, err
		}
	}
	if !proof {
		return open(ctx, n, to, []byte(preamble), c.o.User, c.o.MaxFrame)
	}
	user, layer, err := c.authenticate(ctx, n, to.addr)
	if err != nil {
		return nil, err
	}
	if layer != nil {
		n = protect(n, layer, c.o.MaxFrame)
	}
	conn, err := open(ctx, n, to, nil, user, c.o.MaxFrame)
	if err == nil {
		conn.proved = true
	}
	return conn, err
}

// start begins to read, unless the client was closed meanwhile.
func (c *Client) start(conn *conn) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.closed {
		conn.end(ErrClosed)
		return ErrClosed
	}
	c.group.Go(func() {
		conn.end(supervisor.Catch(conn.read)) // read has ended it already, unless it panicked
		c.o.Log.Debug().Str("server", conn.addr).Str("service", string(conn.service)).Err(conn.over()).Msg("connection ended")
	})
	return nil
}

// Forget drops the connections to addr, and what is remembered of it: the calls
// under way end with ErrLost.
func (c *Client) Forget(addr string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.closed {
		return
	}
	var lines []*line
	for to, l := range c.lines {
		if to.addr == addr {
			lines = append(lines, l)
			delete(c.lines, to)
		}
	}
	c.group.Go(func() { end(lines, errForgotten) })
}

var errForgotten = errors.New("the server is given up")

// end ends lines and their connections. It waits for those that are being made.
func end(lines []*line, why error) {
	for _, l := range lines {
		<-l.lock
		if l.conn != nil {
			l.conn.end(why)
		}
		l.ended = true
		l.lock <- struct{}{}
	}
}

// Close ends all connections, and the calls under way with ErrLost, and waits.
func (c *Client) Close() {
	c.mu.Lock()
	c.closed = true
	lines := make([]*line, 0, len(c.lines))
	for _, l := range c.lines {
		lines = append(lines, l)
	}
	c.mu.Unlock()
	c.stop()
	end(lines, ErrClosed)
	c.group.Wait()
}
