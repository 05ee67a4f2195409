package conn

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hquorum/hquorum/internal/zkserver/auth"
	"github.com/hquorum/hquorum/internal/zkserver/replica"
	"github.com/hquorum/hquorum/internal/zkserver/session"
	"github.com/hquorum/hquorum/sasl"
	"github.com/hquorum/hquorum/shim/znode"
)

// Why the server ends a connection. What is not errDone is logged.
var (
	// errDone: the last reply has been sent, or nothing was to be said.
	errDone = errors.New("conn: done")
	// errDrained: the server drains and all that came in is answered.
	errDrained = errors.New("conn: drained")
	// errMalformed: a frame from which no request can be told.
	errMalformed = refuse("malformed frame", "the client does not speak ZooKeeper's protocol, or breaks it")
	// errAborted: another goroutine has closed the socket and has said why.
	errAborted = errors.New("conn: cut")
	// errSlowReader: too much waits to be sent.
	errSlowReader = refuse("the client does not read what it is sent",
		"the client or its network has stalled, or it requests more than it can read")
	// errClosed and errSuspended: all connections are closed.
	errClosed    = errors.New("conn: the server is closed")
	errSuspended = errors.New("conn: clients are sent away")
	// errReadWrite: the store is back; the client may have more than a view.
	errReadWrite = errors.New("conn: the server is no longer read-only")
	// errReadOnlyTimeout: a read-only client's timeout has passed without a word.
	errReadOnlyTimeout = errors.New("conn: the client is silent")
)

const (
	// maxOutstanding is how many writes of a connection may wait for the store
	// (ZooKeeper's globalOutstandingLimit, which is for all of them). A large
	// one counts for several: one more for each outWeight bytes.
	maxOutstanding = 1000
	outWeight      = 8 << 10
	// outBurst is how many bytes of replies the reader gathers before it sends
	// them.
	outBurst = 64 << 10
	// lingerTime is how long a connection that was answered for the last time
	// stays for the client to read that, if the client does not close it.
	lingerTime = time.Second
)

// Conn is a client's connection. It is a watch.Watcher and what a session is
// bound to.
type Conn struct {
	hub       *Hub
	o         *Options
	nc        net.Conn
	addr      netip.Addr
	inProcess bool // the client is in this process
	transport Transport
	beyond    error           // the limit that it exceeds; nil: none
	claimed   znode.SessionID // the session for which it is let in beyond that; under Hub.mu
	// address is the client's host:port, for people; made once.
	address     string
	since       time.Time
	in          input
	out         *output
	outstanding *outstanding // the session's, once bound is set
	stats       connStats

	ctx    context.Context // ends when the socket is closed
	cancel context.CancelFunc
	ending sync.Once
	why    error // why it ended, once ctx has
	// endedBy says whether that was the client's doing.
	endedBy endCause

	identity atomic.Pointer[auth.Identity]
	bound    atomic.Pointer[session.Session] // set by the handshake
	resumed  znode.SessionID                 // the session that the client has asked for; 0 for a new one
	readOnly atomic.Bool                     // set by the handshake, before bound

	waits atomic.Bool // it is, or is about to be, in the Outbox
	next  *Conn       // in the Outbox

	// The rest belongs to the reader.
	session  session.Session
	exchange sasl.Exchange // of SASL, once the client has begun
	// registration is the Sessions.Registration under which the session was last claimed.
	registration int64
	// wrote says that the client has sent a write.
	wrote bool
	// stranger says that the client has asked for something that the Reserve is not for.
	stranger bool
	// saslWarned says that the client wants SASL where there is none.
	saslWarned bool
	burst      burst
	pending    int                 // bytes appended since the last flush
	frame      []byte              // the request that reads starts with
	reads      func(*replica.View) // readBurst, bound once
	inquiry    *Inquiry            // the read that has ended a burst, and is not answered yet
}

func newConn(h *Hub, nc net.Conn, addr netip.Addr, transport Transport) *Conn {
	c := &Conn{
		hub: h, o: &h.o, nc: nc, addr: addr, address: nc.RemoteAddr().String(), since: time.Now(),
		in: input{r: readerOf(nc), limit: h.o.MaxFrame}, out: newOutput(nc, h.o.MaxQueued), transport: transport,
	}
	c.reads = c.readBurst
	c.out.budget, c.out.cut = &h.budget, c.abort
	c.Reset()
	c.ctx, c.cancel = context.WithCancel(h.ctx)
	identity := h.o.Auth.Connect(addr)
	c.identity.Store(&identity)
	return c
}

// run serves the connection until it ends. It is the reader's goroutine.
func (c *Conn) run() {
	err := c.serve()
	if errors.Is(err, errDone) || errors.Is(err, errDrained) {
		c.linger()
	}
	c.abort(err)
	c.countBurst()
	c.o.Watches.RemoveAll(c)
	c.log()
	c.hub.remove(c)
	if s := c.bound.Load(); s != nil && !c.readOnly.Load() {
		c.o.Sessions.Unbind(s.ID, c)
		c.hub.leave(s.ID, c.outstanding)
		if c.o.Disconnected != nil && c.endedBy != unknownEnd {
			c.o.Disconnected(s.ID, c.endedBy == clientClosed)
		}
	}
}

func (c *Conn) serve() error {
	if c.beyond != nil {
		defer time.AfterFunc(reserveTimeout, c.endUnlessReserved).Stop()
	}
	if err := c.detectTransport(); err != nil {
		return err
	}
	if err := c.handshake(); err != nil {
		return err
	}
	for {
		frame, ok, err := c.in.next()
		switch {
		case ok:
			err = c.handle(frame)
		case err == nil:
			err = c.more()
		case errors.Is(err, errLong):
			err = c.handleLong(err)
		}
		if err != nil {
			c.noteRejection(err)
			return err
		}
		if c.pending >= outBurst {
			if err := c.flush(); err != nil {
				return err
			}
		}
	}
}

// more sends what the burst has brought about, which is counted before the client
// can see it, and reads on.
func (c *Conn) more() error {
	if c.in.begun() {
		c.touch()
	}
	c.countBurst()
	if err := c.flush(); err != nil {
		return err
	}
	if err := c.listen(); err != nil {
		return err
	}
	if err := c.in.fill(); err != nil {
		switch {
		case c.ctx.Err() != nil:
			return errAborted
		case !errors.Is(err, os.ErrDeadlineExceeded):
			return err
		case c.hub.draining():
			return c.drain()
		}
		return errReadOnlyTimeout
	}
	c.burst.start = time.Now()
	return c.awaitLease()
}

// touch notes a sign of life, once a burst.
func (c *Conn) touch() {
	if !c.burst.touched {
		c.burst.touched = true
		c.o.Sessions.Touch(c.session.ID)
	}
}

// drain lets the writes under way be answered.
func (c *Conn) drain() error {
	if err := c.waitForWrites(); err != nil {
		return err
	}
	if err := c.out.flush(); err != nil {
		return err
	}
	return errDrained
}

func (c *Conn) flush() error {
	if c.pending == 0 {
		return nil
	}
	c.pending = 0
	return c.out.flush()
}

// abort closes the socket at once, whatever is not sent yet. It never blocks and
// may be called by anybody; the first call tells why.
func (c *Conn) abort(why error) {
	c.ending.Do(func() {
		c.why, c.endedBy = why, endCauseOf(c.nc, why)
		c.cancel()
		c.out.close()
		c.nc.Close()
	})
}

// linger sends what is left and gives the client time to read it: closing with
// unread input would make the network drop it.
func (c *Conn) linger() {
	if c.out.flush() != nil {
		return
	}
	half, ok := c.out.nc.(interface{ CloseWrite() error }) // of TLS it is the farewell
	if !ok || half.CloseWrite() != nil {
		return
	}
	if c.nc.SetReadDeadline(time.Now().Add(lingerTime)) != nil {
		return
	}
	scratch := make([]byte, 1<<10)
	for range 64 {
		if _, err := c.in.r.Read(scratch); err != nil {
			return
		}
	}
}

// Kick implements session.Conn: the session is no longer this connection's.
func (c *Conn) Kick(reason error) { c.abort(reason) }

// Busy implements session.Conn.
func (c *Conn) Busy() bool { return c.queued() > 0 || c.stats.hasUncounted() }

// Address implements session.Conn.
func (c *Conn) Address() string { return c.address }

func (c *Conn) queued() int {
	if c.bound.Load() == nil {
		return 0
	}
	return c.outstanding.count()
}

// SessionID implements watch.Watcher.
func (c *Conn) SessionID() znode.SessionID {
	if s := c.bound.Load(); s != nil {
		return s.ID
	}
	return 0
}

// Allowed implements watch.Watcher: it says whether the client may see an event
// of a znode with that ACL.
func (c *Conn) Allowed(acl []znode.ACL) bool { return c.allow(acl, znode.Read) }

func (c *Conn) allow(acl []znode.ACL, perms znode.Perms) bool {
	if len(acl) == 1 && &acl[0] == &znode.OpenACL[0] {
		return true // what nearly every znode has
	}
	return c.identity.Load().Allow(acl, perms)
}
