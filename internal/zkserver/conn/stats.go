package conn

import (
	"net/netip"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hquorum/hquorum/internal/zkserver/metrics"
)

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

// each returns the Latency of n requests that took d each.
func each(n int64, d time.Duration) Latency {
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

// plain counts a connection without TLS.
func (s *counters) plain(from netip.Addr, inside bool) {
	s.count(func(sum *Stats) {
		switch {
		case inside:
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
