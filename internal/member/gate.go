package member

import (
	"context"
	"maps"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hquorum/hquorum/internal/etcd/bootstrap"
	"github.com/hquorum/hquorum/internal/etcd/embedded"
)

// A raftGate caches a caller's handshake for handshakeTTL, and a caller's failure to respond for noResponseTTL.
const handshakeTTL, noResponseTTL = 50 * time.Millisecond, 10 * time.Second

// raftGate rejects raft requests from members whose data has diverged from this member's. It probes each caller for its
// generations. A caller that cannot be called back is let through, because raft also works with connections in only one
// direction.
type raftGate struct {
	http.Handler
	member   *member
	etcd     *embedded.Server
	hurrying atomic.Bool // true while hurry runs

	mu     sync.Mutex             // guards the map, and is never held during a probe
	probes map[string]cachedProbe // by peer URL; each insertion also drops the expired entries
}

// cachedProbe is the result of probing a caller. Its handshake is nil if the probe failed.
type cachedProbe struct {
	handshake *bootstrap.Handshake
	expires   time.Time
}

// ServeHTTP implements http.Handler.
func (g *raftGate) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if url, quorum := embedded.Caller(r); url != "" && quorum == g.etcd.Quorum() && embedded.CarriesRaft(r) {
		self := g.member.Handshake()
		if caller := g.probe(r.Context(), url); caller != nil && !bootstrap.MayExchangeRaft(self, caller) {
			http.Error(w, "the data of these members does not belong together yet", http.StatusServiceUnavailable)
			return
		}
	}
	if embedded.OpensStream(r) && g.etcd.Leader() == "" { // a member has started, or the network is back
		go g.hurry()
	}
	g.Handler.ServeHTTP(w, r)
}

// hurry calls hurryElection, unless a call is already running. It returns when etcd stops, at the latest.
func (g *raftGate) hurry() {
	first := g.hurrying.CompareAndSwap(false, true)
	if first {
		defer g.hurrying.Store(false)
		hurryElection(context.Background(), g.etcd)
	}
}

func (g *raftGate) probe(ctx context.Context, url string) *bootstrap.Handshake {
	g.mu.Lock()
	cached := g.probes[url]
	g.mu.Unlock()
	if time.Now().Before(cached.expires) {
		return cached.handshake
	}
	reply := g.member.peers.Probe(context.WithoutCancel(ctx), url)
	if cached = (cachedProbe{reply.Handshake, time.Now().Add(handshakeTTL)}); reply.Handshake == nil && !reply.Absent {
		cached.expires = time.Now().Add(noResponseTTL)
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	maps.DeleteFunc(g.probes, func(_ string, h cachedProbe) bool { return time.Now().After(h.expires) })
	g.probes[url] = cached
	return cached.handshake
}
