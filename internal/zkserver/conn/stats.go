package conn

import (
	"cmp"
	"net/netip"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hquorum/hquorum/internal/zk/proto"
	"github.com/hquorum/hquorum/internal/zkserver/metrics"
	"github.com/hquorum/hquorum/shim/znode"
)

// This file counts requests and their latencies: for a whole Hub (Stats), and for each connection (Info).

// Latency summarizes how long requests took, from arrival to reply.
type Latency struct {
	Count         int64
	Sum, Min, Max time.Duration
}

// Avg returns the mean, or 0 if there were no requests.
func (l Latency) Avg() time.Duration {
	if l.Count == 0 {
		return 0
	}
	return l.Sum / time.Duration(l.Count)
}

// uniformLatency returns the Latency of n requests that took d each.
func uniformLatency(n int64, d time.Duration) Latency {
	d = max(d, 0)
	return Latency{Count: n, Sum: time.Duration(n) * d, Min: d, Max: d}
}

func (l *Latency) merge(o Latency) {
	if o.Count == 0 {
		return
	}
	if l.Count == 0 || o.Min < l.Min {
		l.Min = o.Min
	}
	l.Max = max(l.Max, o.Max)
	l.Count += o.Count
	l.Sum += o.Sum
}

// Stats counts what the connections of a Hub have done since it was created, or since Reset.
type Stats struct {
	Received, Sent int64 // packets
	Reads, Writes  Latency
	AuthFailed     int64
	Rejected       int64 // connections that exceeded a limit

	// Connections without TLS, from other machines and from this one.
	PlainRemote, PlainLocal int64
	Handshakes              int   // TLS handshakes in progress
	FailedHandshakes        int64 // handshakes that failed
	Exceeded                int64 // handshakes that were refused or dropped at the limit

	// The fields below count from the Hub's creation. Reset does not clear them.

	BytesReceived, BytesSent int64 // on the sockets
	BytesOfEvents            int64
	// Requested counts connect requests, Resumed those that moved a session to a new connection, and Refused
	// those that arrived while the server was not serving. Silent counts connections that did not ask for a
	// session in time, and Left those that clients ended without closing their sessions.
	Requested, Resumed, Refused, Silent, Left int64
	// Throttled counts the effects of Options.Throttle.
	Throttled Throttled
	// Slow counts the bursts of requests that took at least Options.SlowAfter.
	Slow int64
	// ReadTimes and WriteTimes are in nanoseconds.
	ReadTimes, WriteTimes metrics.Snapshot
	// Replies holds the sizes of replies. It is zero if there were none.
	Replies Sizes
}

// Sizes holds the last, smallest and largest size of some frames, in bytes, excluding the length prefix.
type Sizes struct{ Last, Min, Max int }

func (s *Sizes) note(n int) {
	if s.Min == 0 || n < s.Min {
		s.Min = n
	}
	s.Last, s.Max = n, max(s.Max, n)
}

func (s *Sizes) merge(o Sizes) {
	if o.Min > 0 {
		s.note(o.Max)
		s.note(o.Min)
		s.Last = o.Last
	}
}

// All returns the latency of reads and writes together.
func (s Stats) All() Latency {
	l := s.Reads
	l.merge(s.Writes)
	return l
}

// counters accumulates the Stats of a Hub.
type counters struct {
	bytesReceived, bytesSent atomic.Int64 // updated by input and output
	readTimes, writeTimes    metrics.Distribution

	mu  sync.Mutex
	sum Stats
}

func (s *counters) count(do func(*Stats)) {
	s.mu.Lock()
	defer s.mu.Unlock()
	do(&s.sum)
}

// countPlain counts a connection without TLS.
func (s *counters) countPlain(from netip.Addr, inProcess bool) {
	s.count(func(sum *Stats) {
		switch {
		case inProcess:
		case from.IsLoopback():
			sum.PlainLocal++
		default:
			sum.PlainRemote++
		}
	})
}

// observeWrites records how long writes took. For those between the shortest and the longest, only the mean
// is known.
func (s *counters) observeWrites(l Latency) {
	s.writeTimes.Observe(int64(l.Max))
	if l.Count > 1 {
		s.writeTimes.Observe(int64(l.Min))
	}
	if between := l.Count - 2; between > 0 {
		s.writeTimes.ObserveN(int64(l.Sum-l.Min-l.Max)/between, uint64(between))
	}
}

func (s *counters) get() (sum Stats) {
	s.count(func(now *Stats) { sum = *now })
	sum.BytesReceived, sum.BytesSent = s.bytesReceived.Load(), s.bytesSent.Load()
	now := time.Now()
	sum.ReadTimes, sum.WriteTimes = s.readTimes.Snapshot(now), s.writeTimes.Snapshot(now)
	return sum
}

func (s *counters) reset() {
	s.count(func(sum *Stats) { sum.Received, sum.Sent, sum.Reads, sum.Writes = 0, 0, Latency{}, Latency{} })
}

// Info describes a connection, like the four-letter word cons.
type Info struct {
	Remote string
	// Address is the client's host:port, or "in-process".
	Address string
	// Session is 0 before the handshake, and the fields below are not set then.
	Session        znode.SessionID
	Timeout        time.Duration
	Established    time.Time
	Queued         int // requests that wait for an answer
	Received, Sent int64
	LastOp         string // as ZooKeeper abbreviates it, "NA" for none
	LastXid        int64  // -1 for none
	LastZxid       znode.Zxid
	LastResponse   time.Time
	LastLatency    time.Duration
	Latency        Latency
}

// connStats holds the counters of one connection. mu guards all fields. Each answered write is first added to answers,
// and countAnswers then moves it through counting to info. The connection is Busy until it has arrived there.
type connStats struct {
	mu       sync.Mutex
	info     Info // info.Sent excludes the frames that output has counted
	lastOp   proto.OpCode
	answers  answers
	counting int64 // answers that countAnswers is about to count
}

// answers summarizes the writes that were answered since the last countAnswers.
type answers struct {
	n           int64
	first, last time.Time     // when the first and the last one arrived
	sumOffsets  time.Duration // the sum of the arrival times, relative to first
	op          proto.OpCode
	xid         proto.Xid
	zxid        znode.Zxid
}

// latency returns the latency of the writes if they end now. The first to arrive took longest.
func (a *answers) latency(now time.Time) Latency {
	longest := now.Sub(a.first)
	return Latency{Count: a.n, Sum: time.Duration(a.n)*longest - a.sumOffsets, Min: now.Sub(a.last), Max: longest}
}

// recordAnswer records the answer to a write that arrived at start. countAnswers counts it later.
func (s *connStats) recordAnswer(h proto.RequestHeader, zxid znode.Zxid, start time.Time) {
	s.mu.Lock()
	defer s.mu.Unlock()
	a := &s.answers
	if a.n++; a.n == 1 {
		a.first = start
	}
	a.sumOffsets += start.Sub(a.first)
	a.last, a.op, a.xid, a.zxid = start, h.Type, h.Xid, zxid
}

// hasUncounted reports whether there are answers that countAnswers has not counted.
func (s *connStats) hasUncounted() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.answers.n+s.counting > 0
}

// recordLast records the latency of a group of answered requests, and the last request in it. The caller holds s.mu.
func (s *connStats) recordLast(op proto.OpCode, xid proto.Xid, zxid znode.Zxid, at time.Time, took Latency) {
	if xid >= 0 { // pings and the like are not of interest
		s.info.LastXid = int64(xid)
	}
	s.lastOp, s.info.LastZxid = op, zxid
	s.info.LastResponse, s.info.LastLatency = at, took.Min
	s.info.Latency.merge(took)
}

// burst holds what the reader has done since it last waited for the client. Only the reader uses it. It reads the clock
// and updates the counters once per burst, not once per request.
type burst struct {
	start    time.Time
	received int64
	reads    int64 // answered by the reader
	events   int64
	op       proto.OpCode
	xid      proto.Xid
	touched  bool // the session has been touched
}

func (b *burst) count(h proto.RequestHeader) {
	b.received++
	if !isWrite(h.Type) && h.Type != proto.OpCloseSession {
		b.reads++
		b.op, b.xid = h.Type, h.Xid
	}
}

// countBurst adds the burst to the counters.
func (c *Conn) countBurst() {
	b := c.burst
	c.burst = burst{start: b.start}
	var now time.Time
	var took Latency
	var replies Sizes
	if b.reads > 0 {
		now, replies = time.Now(), c.out.replied()
		took = uniformLatency(b.reads, now.Sub(b.start))
		c.hub.stats.readTimes.ObserveN(int64(took.Min), uint64(b.reads))
		c.countSlow(b.op, now, took.Min)
	}
	c.hub.stats.count(func(s *Stats) {
		s.Received, s.Sent = s.Received+b.received, s.Sent+b.reads+b.events
		s.Reads.merge(took)
		s.Replies.merge(replies)
	})
	c.stats.mu.Lock()
	defer c.stats.mu.Unlock()
	c.stats.info.Received += b.received
	if b.reads > 0 {
		c.stats.recordLast(b.op, b.xid, c.o.Replica.Zxid(), now, took)
	}
}

// countAnswers adds the answered writes to the counters, and touches the session. Until then the connection
// is Busy.
func (c *Conn) countAnswers() {
	s := &c.stats
	s.mu.Lock()
	a := s.answers
	s.answers = answers{}
	s.counting += a.n
	s.mu.Unlock()
	if a.n == 0 {
		return
	}
	c.o.Sessions.Touch(c.session.ID)
	now := time.Now()
	took, replies := a.latency(now), c.out.replied()
	c.hub.stats.observeWrites(took)
	c.hub.stats.count(func(s *Stats) {
		s.Sent += a.n
		s.Writes.merge(took)
		s.Replies.merge(replies)
	})
	c.countSlow(a.op, now, took.Max)
	s.mu.Lock()
	defer s.mu.Unlock()
	s.counting -= a.n
	s.recordLast(a.op, a.xid, a.zxid, now, took)
}

// countSlow counts and reports a group of requests if it took at least Options.SlowAfter. The group was answered
// at now, and op is its last request.
func (c *Conn) countSlow(op proto.OpCode, now time.Time, took time.Duration) {
	if took < c.o.SlowAfter {
		return
	}
	c.hub.stats.count(func(s *Stats) { s.Slow++ })
	if c.o.Slow != nil {
		c.o.Slow(Slow{Session: c.SessionID(), Address: c.address, Op: abbreviation(op), Ended: now, Took: took})
	}
}

// Info returns the current state of the connection.
func (c *Conn) Info() Info {
	sent := c.out.sent()
	c.stats.mu.Lock()
	defer c.stats.mu.Unlock()
	info := c.stats.info
	info.Remote, info.Address, info.Established, info.Queued = c.remote(), c.address, c.since, c.queued()
	info.Sent += sent
	info.LastOp = abbreviation(c.stats.lastOp)
	if s := c.bound.Load(); s != nil {
		info.Session, info.Timeout = s.ID, s.Timeout
	}
	return info
}

// Reset clears the connection's counters.
func (c *Conn) Reset() {
	sent := c.out.sent()
	c.stats.mu.Lock()
	defer c.stats.mu.Unlock()
	c.stats.info, c.stats.lastOp = Info{Sent: -sent, LastXid: -1, LastZxid: -1}, 0
}

// abbreviations are the names that cons prints for operations (FinalRequestProcessor).
var abbreviations = map[proto.OpCode]string{
	proto.OpPing: "PING", proto.OpCreateSession: "SESS", proto.OpCloseSession: "CLOS",
	proto.OpMulti: "MULT", proto.OpMultiRead: "MLTR", proto.OpCreate: "CREA",
	proto.OpCreate2: "CREA", proto.OpCreateTTL: "CREA", proto.OpCreateContainer: "CREA",
	proto.OpDelete: "DELE", proto.OpDeleteContainer: "DELE", proto.OpSetData: "SETD",
	proto.OpSetACL: "SETA", proto.OpSync: "SYNC", proto.OpExists: "EXIS",
	proto.OpGetData: "GETD", proto.OpGetACL: "GETA", proto.OpGetChildren: "GETC",
	proto.OpGetChildren2: "GETC", proto.OpGetAllChildrenNumber: "GETACN", proto.OpGetEphemerals: "GETE",
	proto.OpWhoAmI: "HOMI", proto.OpSetWatches: "SETW", proto.OpSetWatches2: "STW2",
	proto.OpAddWatch: "ADDW", proto.OpCheckWatches: "CHKW", proto.OpRemoveWatches: "REMW",
}

func abbreviation(op proto.OpCode) string { return cmp.Or(abbreviations[op], "NA") }
