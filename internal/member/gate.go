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

// A gate remembers a caller's greeting for verdictLife, and that it did not answer for silenceLife.
const verdictLife, silenceLife = 50 * time.Millisecond, 10 * time.Second

// gate keeps raft away from members whose data contradicts this one's. It asks each caller for its past. A caller that
// cannot be called back passes, because raft works with connections in one direction.
type gate struct {
	http.Handler
	member   *member
	etcd     *embedded.Server
	hurrying atomic.Bool

	mu    sync.Mutex
	heard map[string]heard // by peer URL
}

type heard struct {
	greeting *bootstrap.Handshake
	until    time.Time
}

// ServeHTTP implements http.Handler.
func (g *gate) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if url, quorum := embedded.Caller(r); url != "" && quorum == g.etcd.Quorum() && embedded.CarriesRaft(r) {
		self := g.member.Greeting()
		if caller := g.greet(r.Context(), url); caller != nil && !bootstrap.MayTalk(self, caller) {
			http.Error(w, "the data of these members does not belong together yet", http.StatusServiceUnavailable)
			return
		}
	}
	if embedded.OpensStream(r) && g.etcd.Leader() == "" { // a member has started, or the network is back
		go g.hurry()
	}
	g.Handler.ServeHTTP(w, r)
}

// hurry hurries the election, unless it is doing so already. It ends with etcd, at the latest.
func (g *gate) hurry() {
	first := g.hurrying.CompareAndSwap(false, true)
	if first {
		defer g.hurrying.Store(false)
		hurryElection(context.Background(), g.etcd)
	}
}

func (g *gate) greet(ctx context.Context, url string) *bootstrap.Handshake {
	g.mu.Lock()
	known := g.heard[url]
	g.mu.Unlock()
	if time.Now().Before(known.until) {
		return known.greeting
	}
	reply := g.member.peers.Greet(context.WithoutCancel(ctx), url)
	if known = (heard{reply.Handshake, time.Now().Add(verdictLife)}); reply.Handshake == nil && !reply.Absent {
		known.until = time.Now().Add(silenceLife)
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	maps.DeleteFunc(g.heard, func(_ string, h heard) bool { return time.Now().After(h.until) })
	g.heard[url] = known
	return known.greeting
}
