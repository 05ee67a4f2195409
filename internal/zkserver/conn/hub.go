package conn

import (
	"cmp"
	"context"
	"errors"
	"io"
	"maps"
	"net"
	"net/netip"
	"os"
	"slices"
	"sync"
	"syscall"
	"time"

	"github.com/rs/zerolog"

	"github.com/hquorum/hquorum/internal/base/timeouts"
	"github.com/hquorum/hquorum/internal/zkserver/audit"
	"github.com/hquorum/hquorum/internal/zkserver/auth"
	"github.com/hquorum/hquorum/internal/zkserver/commit"
	"github.com/hquorum/hquorum/internal/zkserver/replica"
	"github.com/hquorum/hquorum/internal/zkserver/session"
	"github.com/hquorum/hquorum/internal/zkserver/watch"
	"github.com/hquorum/hquorum/sasl"
	"github.com/hquorum/hquorum/shim/store"
	"github.com/hquorum/hquorum/shim/znode"
)

// Options of a Hub. The parts are required, the rest has defaults.
type Options struct {
	Store     store.Store
	Replica   *replica.Replica
	Watches   *watch.Manager // made with Frame
	Committer *commit.Committer
	Sessions  *session.Manager
	Auth      *auth.Registry
	Outbox    *Outbox // whose Flush the Committer calls
	// Confirmed is a time up to which the replica has all changes of the store.
	Confirmed *timeouts.Watermark
	// Journaled means that an answered write says nothing about the store.
	Journaled bool
	// SASL begins a client's exchange; nil: there is none, and tokens are answered
	// with null, as ZooKeeper does.
	SASL func() sasl.Exchange
	// AllowFailedSASL lets clients stay that failed (allowSaslFailedClients).
	AllowFailedSASL bool
	// RequireAuth are the schemes of which a client must have an identity before it
	// may ask for anything (enforce.auth.schemes); empty: none must. Clients in this
	// process need not.
	RequireAuth []string
	// Words answers a four-letter word; known is false if there is no such word.
	Words func(word string) (reply string, known bool)
	Log   zerolog.Logger
	// Audit is told what becomes of writes; nil: nobody is.
	Audit *audit.Log

	// Guard, if set, is asked of every create, setData and delete of a client, but
	// not of the super user's: an error refuses it, with BADARGUMENTS if it matches
	// ErrMalformed and NOAUTH otherwise. It is called under the replica's read lock.
	Guard func(Guarded) error
	// ReadOnly, if set, reports whether clients that allow it may look at the tree during a Suspend.
	ReadOnly func() bool
	// Server is what records of sessions that this server keeps say. Guard needs it.
	Server string
	// CountsAsMissing, if set, says which znodes count as a Miss when they are read and are
	// not there. It must be short, and not keep the path.
	CountsAsMissing func(znode.Path) bool
	// Departures, if set, returns the data that answer an Inquiry, or nil for NONODE. It is called without a lock.
	Departures func(Inquiry) []byte

	// Disconnected, if set, is told of sessions whose clients have ended their connections unprompted and without a
	// farewell, as the kernel does for a process that dies. orderly says that it was no reset. It must be short.
	Disconnected func(id znode.SessionID, orderly bool)
	// Returned, if set, is told of clients that ask for a session that they cannot have. It must be short.
	Returned func(id znode.SessionID, password []byte)

	// MaxFrame is the longest frame taken, in bytes (jute.maxbuffer, 0xfffff).
	MaxFrame int
	// MaxMulti, if it is larger, is the longest multi that an active master or a region server may send.
	MaxMulti int
	// MaxQueued is how many bytes of events and of replies to writes may wait
	// for a client that does not read, before it is cut; 16 MiB. Four times as much may wait for all
	// clients together.
	MaxQueued int
	// MaxPerAddress bounds the connections from one IP address
	// (maxClientCnxns), Max all of them (maxCnxns); 0 means no bound.
	MaxPerAddress, Max int
	// Reserve, if set, says who may resume a session beyond these bounds and the Throttle's.
	Reserve Reserve
	// Throttle bounds what clients may ask for at once.
	Throttle Throttle
	// HandshakeTimeout is how long a connection may take to ask for a session;
	// 10 s (zookeeper.nio.sessionlessCnxnTimeout).
	HandshakeTimeout time.Duration
	// TLS is for Secure and Either listeners, which need its Config.
	TLS TLS
	// Limits defaults to those of the default tick.
	Limits timeouts.Limits

	// SlowAfter is how long requests take that count as slow; 1 s. Slow, if set, is
	// told of them; it must be short.
	SlowAfter time.Duration
	Slow      func(Slow)
}

// Slow is a burst of requests of a connection, or of answers from the store, that
// took long.
type Slow struct {
	Session znode.SessionID
	Address string    // the client's
	Op      string    // the last of them, as Info.LastOp
	Ended   time.Time // when they were answered
	Took    time.Duration
}

// The limits that a connection may be refused for.
var (
	errTooMany = refuse("too many connections",
		"raise --max-cnxns (maxCnxns); hquorum sessions lists the clients")
	errTooManyFrom = refuse("too many connections from this address",
		"raise --max-client-cnxns (maxClientCnxns), or look for a client there that leaks connections; "+
			"hquorum sessions lists the clients")
)

// Hub holds the connections of a server.
type Hub struct {
	o       Options
	stats   counters
	traffic traffic
	budget  budget
	// refusals logs what hostile clients can make happen often.
	refusals   zerolog.Logger
	ctx        context.Context
	cancel     context.CancelFunc
	waiting    context.Context // while it is worth waiting for what is outstanding
	giveUp     context.CancelFunc
	running    sync.WaitGroup
	handshakes *handshakes
	throttle   *throttle
	bucket     *bucket

	mu          sync.Mutex
	state       state
	conns       map[*Conn]struct{}
	from        map[netip.Addr]int // counts those within the limits
	reserved    reservedConns      // the others
	outstanding map[znode.SessionID]*outstanding
}

// state says what a Hub does with connections.
type state int

const (
	serving   state = iota
	suspended       // four-letter words, and read-only clients if Options.ReadOnly
	retired         // four-letter words alone
	draining        // no new ones, no new requests
	closed
)

// NewHub returns a Hub that serves.
func NewHub(o Options) *Hub {
	o.MaxFrame = cmp.Or(o.MaxFrame, 0xfffff)
	o.MaxQueued = cmp.Or(o.MaxQueued, 16<<20)
	o.HandshakeTimeout = cmp.Or(o.HandshakeTimeout, 10*time.Second)
	o.Confirmed = cmp.Or(o.Confirmed, new(timeouts.Watermark))
	o.Limits = cmp.Or(o.Limits, timeouts.ForTick(timeouts.Tick))
	o.SlowAfter = cmp.Or(o.SlowAfter, time.Second)
	o.TLS.Handshakes = cmp.Or(o.TLS.Handshakes, 1000)
	o.TLS.Detect = cmp.Or(o.TLS.Detect, 5*time.Second)
	h := &Hub{o: o, handshakes: &handshakes{limit: o.TLS.Handshakes}, conns: map[*Conn]struct{}{}, from: map[netip.Addr]int{}, outstanding: map[znode.SessionID]*outstanding{}}
	h.throttle, h.bucket = newThrottle(o.Throttle), newBucket(o.Throttle.Connections, time.Now())
	h.budget.limit, h.budget.backlogs = budgetClients*o.MaxQueued, map[*output]backlog{}
	h.refusals = o.Log.Sample(&zerolog.BurstSampler{Burst: 10, Period: 10 * time.Second})
	h.ctx, h.cancel = context.WithCancel(context.Background())
	h.waiting, h.giveUp = context.WithCancel(h.ctx)
	return h
}

// Serve takes over a connection, and closes it at once if a limit says so. It
// does not wait.
func (h *Hub) Serve(nc net.Conn, speech Transport) {
	if tcp, ok := nc.(*net.TCPConn); ok {
		// Go sets TCP_NODELAY and keepalive by itself.
		_ = tcp.SetLinger(-1)
	}
	addr, inside := address(nc)
	c := newConn(h, nc, addr, speech)
	c.in.arrived, c.out.left = &h.stats.bytesReceived, &h.stats.bytesSent
	if c.inProcess = inside; inside {
		c.address = "in-process"
	}
	ousted, err := h.add(c)
	if ousted != nil {
		ousted.abort(ousted.beyond)
	}
	if err != nil {
		h.stats.count(func(s *Stats) { s.Rejected++ })
		h.refusals.Warn().Err(err).Func(withHint(err)).Stringer("client", addr).Msg("connection refused")
		c.abort(err)
		return
	}
	go func() {
		defer h.running.Done()
		c.run()
	}()
}

// address is the client's; inside is true of a client in this process, which
// counts as local.
func address(nc net.Conn) (addr netip.Addr, inside bool) {
	if a, err := netip.ParseAddrPort(nc.RemoteAddr().String()); err == nil {
		return a.Addr().Unmap(), false
	}
	return netip.AddrFrom4([4]byte{127, 0, 0, 1}), true
}

// add takes c in unless a limit forbids it. The caller ends the connection that had to make room, if one had to.
func (h *Hub) add(c *Conn) (ousted *Conn, err error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	switch within := len(h.conns) - h.reserved.len(); {
	case h.state == draining || h.state == closed:
		return nil, errClosed
	case c.inProcess:
	case h.o.Max > 0 && within >= h.o.Max:
		c.beyond = withLimit(errTooMany, int64(within)+1, int64(h.o.Max), "connections")
	case h.o.MaxPerAddress > 0 && h.from[c.addr] >= h.o.MaxPerAddress:
		c.beyond = withLimit(errTooManyFrom, int64(h.from[c.addr])+1, int64(h.o.MaxPerAddress), "connections")
	default:
		h.from[c.addr]++
	}
	if c.beyond != nil {
		if h.o.Reserve == nil || !h.o.Reserve.Expects(c.addr) {
			return nil, c.beyond
		}
		ousted = h.reserved.add(c)
	}
	h.conns[c] = struct{}{}
	h.running.Add(1)
	return ousted, nil
}

// remove forgets c.
func (h *Hub) remove(c *Conn) {
	if errors.Is(c.why, io.EOF) || errors.Is(c.why, syscall.ECONNRESET) {
		h.stats.count(func(s *Stats) { s.Left++ })
	}
	h.noteLimit(c)
	h.mu.Lock()
	defer h.mu.Unlock()
	delete(h.conns, c)
	if c.beyond != nil {
		h.reserved.remove(c)
	}
	if c.inProcess || c.beyond != nil {
		return
	}
	if h.from[c.addr]--; h.from[c.addr] == 0 {
		delete(h.from, c.addr)
	}
}

func (h *Hub) serving() bool  { return h.is(serving) }
func (h *Hub) draining() bool { return h.is(draining) }
func (h *Hub) readOnly() bool { return h.o.ReadOnly != nil && h.is(suspended) && h.o.ReadOnly() }

func (h *Hub) is(s state) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.state == s
}

// enter moves the Hub from one of some states to another, and returns the
// connections that it has then, nil if it was in none of them.
func (h *Hub) enter(to state, from ...state) []*Conn {
	h.mu.Lock()
	defer h.mu.Unlock()
	if !slices.Contains(from, h.state) {
		return nil
	}
	h.state = to
	return slices.Collect(maps.Keys(h.conns))
}

// Suspend closes all connections and refuses sessions until Resume; four-letter
// words are answered. With Options.ReadOnly clients that allow it may come back and
// read what the replica has. A Drain ends: there will be no answers to wait for.
func (h *Hub) Suspend() {
	for _, c := range h.enter(suspended, serving) {
		c.abort(errSuspended)
	}
	if !h.draining() {
		return
	}
	h.giveUp()
	for _, c := range h.enter(draining, draining) {
		if !c.readOnly.Load() {
			c.abort(errSuspended)
		}
	}
}

// Resume ends a Suspend. Read-only connections are closed: their clients come back
// for a whole session.
func (h *Hub) Resume() {
	for _, c := range h.enter(serving, suspended) {
		if c.readOnly.Load() {
			c.abort(errReadWrite)
		}
	}
}

// Retire closes all connections and refuses sessions for good, read-only ones too:
// what the replica has is no longer what others see. Four-letter words are answered.
func (h *Hub) Retire() {
	for _, c := range h.enter(retired, serving, suspended) {
		c.abort(errSuspended)
	}
}

// Drain refuses new connections and requests, answers those that have arrived,
// and closes the connections; sessions live on. It returns when all are closed,
// or with ctx's error when that ends.
func (h *Hub) Drain(ctx context.Context) error {
	for _, c := range h.enter(draining, serving, suspended, retired) {
		_ = c.nc.SetReadDeadline(time.Now()) // else it is closed already
	}
	done := make(chan struct{})
	go func() {
		h.running.Wait()
		close(done)
	}()
	select {
	case <-done:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// Close closes all connections as they are and waits for their goroutines.
func (h *Hub) Close() error {
	for _, c := range h.enter(closed, serving, suspended, retired, draining) {
		c.abort(errClosed)
	}
	h.cancel()
	h.running.Wait()
	h.o.Outbox.close()
	return nil
}

// Conns calls f for every connection, in no order and without locks.
func (h *Hub) Conns(f func(*Conn)) {
	h.mu.Lock()
	conns := slices.Collect(maps.Keys(h.conns))
	h.mu.Unlock()
	for _, c := range conns {
		f(c)
	}
}

// Len returns the number of connections.
func (h *Hub) Len() int {
	h.mu.Lock()
	defer h.mu.Unlock()
	return len(h.conns)
}

// Stats returns what was counted.
func (h *Hub) Stats() Stats {
	s := h.stats.get()
	s.Handshakes = h.handshakes.count()
	now := time.Now()
	s.Throttled = h.throttle.get(now)
	s.Throttled.Deficits, s.Throttled.ConnectionDropFraction = h.bucket.deficits.Snapshot(now), h.bucket.chance()
	return s
}

// Reset sets the packets and the latencies to 0.
func (h *Hub) Reset() { h.stats.reset() }

// remote is how ZooKeeper prints a client's address.
func (c *Conn) remote() string { return "/" + c.nc.RemoteAddr().String() }

// log tells how the connection ended: what clients do every day quietly, and what
// happens to all of them too.
func (c *Conn) log() {
	id, told := c.SessionID(), "connection closed"
	event := c.o.Log.Info()
	if refused := new(refusal); errors.As(c.why, &refused) {
		if event = c.hub.refusals.Warn(); id == 0 {
			told = "connection refused"
		}
	}
	for _, usual := range []error{
		errDone, errDrained, errSuspended, errClosed, errNotServing, errReadWrite, io.EOF, syscall.ECONNRESET, syscall.EPIPE, os.ErrDeadlineExceeded, io.ErrClosedPipe,
	} {
		if errors.Is(c.why, usual) {
			event = c.o.Log.Debug()
		}
	}
	if id != 0 {
		event = event.Str("session", id.Hex())
	}
	event.AnErr("why", c.why).Func(withHint(c.why)).Str("client", c.remote()).Msg(told)
}
