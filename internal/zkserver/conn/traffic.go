package conn

import (
	"errors"
	"iter"
	"maps"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/hquorum/hquorum/internal/zk/proto"
	"github.com/hquorum/hquorum/shim/znode"
)

const (
	// maxTraffic limits each list of a Traffic. The least recently seen entry is evicted.
	maxTraffic = 256
	// maxMissPathBytes is the length of the longest path that is recorded as a Miss.
	maxMissPathBytes = 1 << 10
)

// traffic collects a Traffic. The zero value is empty and ready for use.
type traffic struct {
	mu       sync.Mutex
	misses   recent[znode.Path, Miss]
	refused  recent[znode.SessionID, Refusal]
	openings recent[netip.Addr, minute]
	rejected recent[znode.SessionID, Rejection]
	logins   recent[loginSource, RefusedLogin]
}

func (t *traffic) miss(p znode.Path, from netip.Addr, now time.Time) {
	if len(p) > maxMissPathBytes {
		return
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	m := t.misses.at(p, now)
	m.Address = from.String()
	m.Count++
}

func (t *traffic) refuse(id znode.SessionID, from string, now time.Time) {
	t.mu.Lock()
	defer t.mu.Unlock()
	r := t.refused.at(id, now)
	r.Address = from
	r.Count++
}

func (t *traffic) reject(r Rejection) {
	t.mu.Lock()
	defer t.mu.Unlock()
	*t.rejected.at(r.Session, r.Last) = r
}

func (t *traffic) opened(from netip.Addr, now time.Time) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.openings.at(from, now).add(now)
}

func (t *traffic) get(now time.Time) Traffic {
	t.mu.Lock()
	defer t.mu.Unlock()
	var out Traffic
	for p, e := range t.misses.latest() {
		m := e.value
		m.Path, m.Last = p, e.last
		out.Misses = append(out.Misses, m)
	}
	for id, e := range t.refused.latest() {
		r := e.value
		r.Session, r.Last = id, e.last
		out.Refused = append(out.Refused, r)
	}
	for host, e := range t.openings.latest() {
		if n := e.value.count(now); n > 0 {
			out.Openings = append(out.Openings, Opening{Address: host.String(), Count: n, Last: e.last})
		}
	}
	for _, e := range t.rejected.latest() {
		out.Rejections = append(out.Rejections, e.value)
	}
	for _, e := range t.logins.latest() {
		out.Logins = append(out.Logins, e.value)
	}
	return out
}

// recent holds the maxTraffic most recently used entries.
type recent[K comparable, V any] struct{ entries map[K]*entry[V] }

type entry[V any] struct {
	value V
	last  time.Time
}

// at returns the value for key, creating it if necessary, so that the caller can change it.
func (r *recent[K, V]) at(key K, now time.Time) *V {
	e := r.entries[key]
	if e == nil {
		if r.entries == nil {
			r.entries = map[K]*entry[V]{}
		}
		if len(r.entries) >= maxTraffic {
			r.evict()
		}
		e = &entry[V]{}
		r.entries[key] = e
	}
	e.last = now
	return &e.value
}

func (r *recent[K, V]) evict() {
	var oldest K
	var since time.Time
	for key, e := range r.entries {
		if since.IsZero() || e.last.Before(since) {
			oldest, since = key, e.last
		}
	}
	delete(r.entries, oldest)
}

// latest iterates over the entries, most recently used first.
func (r *recent[K, V]) latest() iter.Seq2[K, *entry[V]] {
	keys := slices.Collect(maps.Keys(r.entries))
	slices.SortFunc(keys, func(a, b K) int { return r.entries[b].last.Compare(r.entries[a].last) })
	return func(yield func(K, *entry[V]) bool) {
		for _, key := range keys {
			if !yield(key, r.entries[key]) {
				return
			}
		}
	}
}

// minute counts the events of the last 60 s, with a resolution of one second.
type minute struct {
	counts [60]int32 // by second, modulo 60
	last   int64     // the latest second
}

func (m *minute) add(now time.Time) {
	m.advance(now)
	m.counts[m.last%60]++
}

func (m *minute) count(now time.Time) int {
	m.advance(now)
	total := 0
	for _, n := range m.counts {
		total += int(n)
	}
	return total
}

// advance drops the counts that are older than a minute.
func (m *minute) advance(now time.Time) {
	second := now.Unix()
	for s := max(m.last+1, second-59); s <= second; s++ {
		m.counts[s%60] = 0
	}
	m.last = max(m.last, second)
}

// Traffic returns the client activity that may point to a problem.
func (h *Hub) Traffic() Traffic { return h.traffic.get(time.Now()) }

// missing records a read of p as a miss, if code is NoNode and Options.CountsAsMissing accepts p.
func (c *Conn) missing(p znode.Path, code proto.Code) {
	if c.o.CountsAsMissing != nil && code == proto.NoNode && c.o.CountsAsMissing(p) {
		c.hub.traffic.miss(clone(p), c.addr, time.Now())
	}
}

// noteRejection records err if it means that a limit or a setting has refused a request.
func (c *Conn) noteRejection(err error) {
	settings := []error{errLong, errLarge, errStale, errThrottledOp, errTransaction, errQuota, errGuarded}
	if r, is := errors.AsType[*refusal](err); is && slices.Contains(settings, error(r)) {
		why := strings.TrimPrefix(err.Error(), "conn: ")
		c.hub.traffic.reject(Rejection{
			Session: c.SessionID(), Cause: r.why, Why: why, Remedy: r.hint, Last: time.Now(),
		})
	}
}
