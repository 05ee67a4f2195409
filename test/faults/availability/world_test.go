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
	// shortest and longest are the sessions' timeouts.
	shortest = 3 * time.Second
	longest  = 4000 * time.Millisecond
	// pace is what a client with mixed requests waits between two of them, on average.
	pace = 50 * time.Millisecond
)

// world is a site with recorded clients.
type world struct {
	*site
	rng     *rand.Rand
	rec     *recorded.Recorder
	truth   *truth // nil unless the site is wired, and has external etcds
	clients []*client
	quiet   atomic.Bool // no client may stand still or leave

	ctx     context.Context // of the round
	cancel  context.CancelFunc
	work    context.Context
	stop    context.CancelFunc // ends the clients' work
	working sync.WaitGroup     // on requests
	retire  context.CancelFunc // ends the region servers
	serving sync.WaitGroup     // region servers
	retired time.Duration      // when they were to end
	living  sync.WaitGroup     // connections, and the recorder

	mu        sync.Mutex
	failed    []error // of what the harness does itself
	forged    []string
	processes []*process // of region servers, with those that have ended
}

func (w *world) fail(err error) {
	if err == nil {
		return
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.failed = append(w.failed, err)
}

func (w *world) failure() error {
	w.mu.Lock()
	defer w.mu.Unlock()
	return errors.Join(w.failed...)
}

// calm reports whether clients are to keep their sessions.
func (w *world) calm() bool { return w.quiet.Load() }

func (w *world) split() *rand.Rand { return rand.New(rand.NewPCG(w.rng.Uint64(), w.rng.Uint64())) }

// newWorld begins the record, where possible with etcd's history from its first revision.
func newWorld(q *site, seed uint64) *world {
	strict := q.wired && q.external()
	w := &world{site: q, rng: rand.New(rand.NewPCG(seed, 7)), rec: recorded.NewRecorder(strict)}
	w.rec.Aftermath = aftermath
	w.rec.History().Closed = map[int64]time.Duration{}
	w.ctx, w.cancel = context.WithTimeout(q.t.Context(), 10*time.Minute)
	w.work, w.stop = context.WithCancel(w.ctx)
	w.quiet.Store(true)
	if strict {
		w.truth = newTruth(w.rec, q.voters)
		for _, e := range q.voters {
			w.living.Go(func() { w.truth.follow(w.ctx, e.etcd) })
		}
		w.living.Go(func() { settle(w.ctx, w.rec, w.truth) })
	}
	return w
}

// add starts a client on its home, or on any server if that is -1.
func (w *world) add(name string, home int, do func(c *client, ctx context.Context)) {
	timeout := shortest + time.Duration(w.rng.Int64N(int64(longest-shortest)))
	if !w.wired { // the tick is longer, and so are the troubles
		timeout *= 4
	}
	c := w.newClient(name, home, w.split(), timeout)
	w.clients = append(w.clients, c)
	w.living.Go(func() { c.Run(w.ctx) })
	w.working.Go(func() { do(c, w.work) })
}

// begin lets the clients of a round in.
func (w *world) begin() {
	mixed := func(c *client, ctx context.Context) { c.mixed(ctx, pace) }
	for i := range size {
		for k := range 3 {
			w.add(fmt.Sprintf("p%d%c", i+1, 'a'+k), i, mixed)
		}
		w.add(fmt.Sprintf("r%d", i+1), -1, mixed)
		w.add(fmt.Sprintf("w%d", i+1), i, func(c *client, ctx context.Context) { c.writer(ctx, 2*pace) })
		w.add(fmt.Sprintf("o%d", i+1), i, (*client).watcher)
		w.add(fmt.Sprintf("o%d", i+1+size), -1, (*client).watcher)
	}
	for i := range 2 {
		w.add(fmt.Sprintf("e%d", i+1), -1, func(c *client, ctx context.Context) { c.elector(ctx, pace) })
	}
	w.working.Go(func() { w.intrude(w.work) })
	serving, retire := context.WithCancel(w.ctx)
	w.retire = retire
	for i := range regionServers {
		c := w.newClient(fmt.Sprintf("h%d", i+1), -1, w.split(), patient)
		w.living.Go(func() { c.Run(w.ctx) })
		w.serving.Go(func() { c.regionServer(serving) })
	}
}

// intrude tries to take other clients' sessions with wrong passwords.
func (w *world) intrude(ctx context.Context) {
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
		r, err := conn.Handshake(wire.ConnectRequest{Timeout: 4000, SessionID: id, Password: []byte("0123456789abcdef"), HasReadOnly: true}.Frame(), 2*time.Second)
		_ = conn.Close()
		if err == nil && r.SessionID != 0 {
			w.mu.Lock()
			w.forged = append(w.forged, fmt.Sprintf("session %#x of %s was given to who does not know its password", id, victim.Name))
			w.mu.Unlock()
		}
	}
}

// idle says which client has no connection, or no answer; "" if all do.
func (w *world) idle() string {
	for _, c := range w.clients {
		if !c.Idle() {
			return c.Name
		}
	}
	return ""
}

// await waits for something, for as long as patience at most, and reports whether it came.
func (w *world) await(patience time.Duration, there func() bool) bool {
	for began := time.Now(); time.Since(began) < patience && w.ctx.Err() == nil; _ = timeouts.Sleep(w.ctx, 10*time.Millisecond) {
		if there() {
			return true
		}
	}
	return there()
}

// close ends the clients and the record. It may be called again.
func (w *world) close() {
	w.cancel()
	w.working.Wait()
	w.serving.Wait()
	w.living.Wait()
}
