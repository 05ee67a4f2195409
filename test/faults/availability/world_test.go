//go:build linux

package availability

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hquorum/hquorum/internal/base/timeouts"
	"github.com/hquorum/hquorum/internal/testkit/sim/recorded"
	"github.com/hquorum/hquorum/internal/testkit/wire"
)

const (
	// size is the number of servers in a round.
	size = 3
	// minTimeout and maxTimeout bound the clients' session timeouts.
	minTimeout = 3 * time.Second
	maxTimeout = 4000 * time.Millisecond
	// pace is the mean time between two requests of a client with the mixed workload.
	pace = 50 * time.Millisecond
)

// world is a site with recorded clients.
type world struct {
	*site
	rng          *rand.Rand
	rec          *recorded.Recorder
	truth        *truth // nil unless the site is proxied, and has external etcds
	clients      []*client
	keepSessions atomic.Bool // no client may freeze or leave

	ctx              context.Context // of the round
	cancel           context.CancelFunc
	work             context.Context
	stop             context.CancelFunc // ends the clients' work
	working          sync.WaitGroup     // the goroutines that send requests
	stopServers      context.CancelFunc // stops the region servers
	serving          sync.WaitGroup     // region servers
	serversStoppedAt time.Duration      // when stopServers was called
	connected        sync.WaitGroup     // the clients' connection loops, and the recorder

	mu        sync.Mutex
	errs      []error // errors of the harness itself
	hijacked  []string
	processes []*process // all region servers, including those that have ended
}

func (w *world) fail(err error) {
	if err == nil {
		return
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.errs = append(w.errs, err)
}

func (w *world) failure() error {
	w.mu.Lock()
	defer w.mu.Unlock()
	return errors.Join(w.errs...)
}

// calm reports whether clients must keep their sessions, and so may neither freeze nor leave.
func (w *world) calm() bool { return w.keepSessions.Load() }

func (w *world) newRand() *rand.Rand { return rand.New(rand.NewPCG(w.rng.Uint64(), w.rng.Uint64())) }

// newWorld starts recording. Where possible, it also records etcd's history from its first revision.
func newWorld(q *site, seed uint64) *world {
	strict := q.proxied && q.external()
	w := &world{site: q, rng: rand.New(rand.NewPCG(seed, 7)), rec: recorded.NewRecorder(strict)}
	w.rec.Aftermath = aftermath
	w.rec.History().Closed = map[int64]time.Duration{}
	w.ctx, w.cancel = context.WithTimeout(q.t.Context(), 10*time.Minute)
	w.work, w.stop = context.WithCancel(w.ctx)
	w.keepSessions.Store(true)
	if strict {
		w.truth = newTruth(w.rec, q.voters)
		for _, e := range q.voters {
			w.connected.Go(func() { w.truth.follow(w.ctx, e.etcd) })
		}
		w.connected.Go(func() { releaseReplies(w.ctx, w.rec, w.truth) })
	}
	return w
}

// addClient starts a client that is pinned to the server with the index home, or that uses any server if home is -1.
func (w *world) addClient(name string, home int, do func(c *client, ctx context.Context)) {
	timeout := minTimeout + time.Duration(w.rng.Int64N(int64(maxTimeout-minTimeout)))
	if !w.proxied { // the tick is longer, and so are the troubles
		timeout *= 4
	}
	c := w.newClient(name, home, w.newRand(), timeout)
	w.clients = append(w.clients, c)
	w.connected.Go(func() { c.Run(w.ctx) })
	w.working.Go(func() { do(c, w.work) })
}

// startClients starts the clients of a round.
func (w *world) startClients() {
	mixed := func(c *client, ctx context.Context) { c.mixed(ctx, pace) }
	for i := range size {
		for k := range 3 {
			w.addClient(fmt.Sprintf("p%d%c", i+1, 'a'+k), i, mixed)
		}
		w.addClient(fmt.Sprintf("r%d", i+1), -1, mixed)
		w.addClient(fmt.Sprintf("w%d", i+1), i, func(c *client, ctx context.Context) { c.writer(ctx, 2*pace) })
		w.addClient(fmt.Sprintf("o%d", i+1), i, (*client).watcher)
		w.addClient(fmt.Sprintf("o%d", i+1+size), -1, (*client).watcher)
	}
	for i := range 2 {
		w.addClient(fmt.Sprintf("e%d", i+1), -1, func(c *client, ctx context.Context) { c.elector(ctx, pace) })
	}
	w.working.Go(func() { w.tryWrongPasswords(w.work) })
	for i := range 2 {
		c := w.newClient(fmt.Sprintf("l%d", i+1), -1, w.newRand(), regionServerTimeout)
		w.working.Go(func() { c.RunLookUps(w.work) })
	}
	serving, retire := context.WithCancel(w.ctx)
	w.stopServers = retire
	for i := range regionServers {
		c := w.newClient(fmt.Sprintf("h%d", i+1), -1, w.newRand(), regionServerTimeout)
		w.connected.Go(func() { c.Run(w.ctx) })
		w.serving.Go(func() { c.regionServer(serving) })
	}
}

// tryWrongPasswords tries to resume other clients' sessions with a wrong password.
func (w *world) tryWrongPasswords(ctx context.Context) {
	rng := rand.New(rand.NewPCG(1, 1))
	for ; ctx.Err() == nil; _ = timeouts.Sleep(ctx, 150*time.Millisecond) {
		victim := pick(rng, w.clients)
		var id int64
		victim.Set(func() { id = victim.Session })
		if id == 0 {
			continue
		}
		conn, err := wire.Dial(pick(rng, w.servers).front.Addr())
		if err != nil {
			continue
		}
		r, err := conn.Handshake(wire.ConnectRequest{
			Timeout: 4000, SessionID: id, Password: []byte("0123456789abcdef"), HasReadOnly: true,
		}.Frame(), 2*time.Second)
		_ = conn.Close()
		if err == nil && r.SessionID != 0 {
			w.mu.Lock()
			w.hijacked = append(w.hijacked,
				fmt.Sprintf("session %#x of %s was given to who does not know its password", id, victim.Name))
			w.mu.Unlock()
		}
	}
}

// firstBusyClient returns the name of a client that is disconnected or waits for a response, or "" if there is none.
func (w *world) firstBusyClient() string {
	for _, c := range w.clients {
		if !c.Idle() {
			return c.Name
		}
	}
	return ""
}

// await waits up to limit for a condition, and reports whether it became true.
func (w *world) await(limit time.Duration, reached func() bool) bool {
	for began := time.Now(); time.Since(began) < limit && w.ctx.Err() == nil; _ = timeouts.Sleep(w.ctx, 10*ms) {
		if reached() {
			return true
		}
	}
	return reached()
}

// close stops the clients and the recording. It may be called more than once.
func (w *world) close() {
	w.cancel()
	w.working.Wait()
	w.serving.Wait()
	w.connected.Wait()
}
