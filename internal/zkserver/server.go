package zkserver

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/rs/zerolog"

	"github.com/hquorum/hquorum/internal/base/supervisor"
	"github.com/hquorum/hquorum/internal/base/timeouts"
	"github.com/hquorum/hquorum/internal/storage/checksum"
	"github.com/hquorum/hquorum/internal/storage/notes"
	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/internal/zkserver/admin"
	"github.com/hquorum/hquorum/internal/zkserver/commit"
	"github.com/hquorum/hquorum/internal/zkserver/conn"
	"github.com/hquorum/hquorum/internal/zkserver/crash"
	"github.com/hquorum/hquorum/internal/zkserver/metrics"
	"github.com/hquorum/hquorum/internal/zkserver/relay"
	"github.com/hquorum/hquorum/internal/zkserver/replica"
	"github.com/hquorum/hquorum/internal/zkserver/serving"
	"github.com/hquorum/hquorum/internal/zkserver/session"
	"github.com/hquorum/hquorum/internal/zkserver/watch"
	"github.com/hquorum/hquorum/shim/store"
	"github.com/hquorum/hquorum/shim/znode"
)

// Server serves the clients of one tree of znodes. Make it with New, and Close it.
type Server struct {
	// New sets these fields, and they do not change afterwards.
	cfg          Config
	log          zerolog.Logger
	limits       timeouts.Limits
	started      time.Time
	bootstrapped bool // New has created the tree

	// The store, from the outermost wrapper to the innermost.
	store     *retiringStore
	notes     *notes.Cache
	checksums *checksum.Store

	// The components that serve requests. Each is safe for concurrent use.
	replica   *replica.Replica
	watches   *watch.Manager
	committer *commit.Committer
	relay     *relay.Server // without Config.Relay nobody connects to it
	sessions  *session.Manager
	hub       *conn.Hub
	words     *admin.Words
	listeners listenerSet

	// What decides whether clients are served.
	state  servingState
	probes probeState
	checks checkState
	loss   lossState
	// confirmed is a time up to which the replica is known to have all changes of the store. Successful probes and
	// clients' writes advance it. It never moves back.
	confirmed timeouts.Watermark

	// What observes the tree and its clients.
	observers  observers
	crashes    *crash.Detector
	history    recorder
	followers  treeFollowers
	authors    authors
	feed       departureFeed
	publicity  atomic.Pointer[Publicity] // nil until SetPublicity
	outages    outages
	batchSizes metrics.Distribution // the number of writes in each batch
	spans      *spans
	exceeded   *exceeded

	// copyProgress reports how far the copy of a ZooKeeper's tree is. It is nil unless this process is copying.
	copyProgress atomic.Pointer[func() Copy]
	// formerRunning is About.Former. Only watchFormer writes it. listeners.mu guards it, because About reads both.
	formerRunning []string

	// ctx ends in Close, which then waits for the goroutines in running.
	ctx     context.Context
	cancel  context.CancelFunc
	running sync.WaitGroup
}

// New creates the tree in the store if there is none, loads it, and starts to follow its changes. ctx bounds only the
// start. Clients connect through Serve or Dial.
func New(ctx context.Context, c Config, st store.Store) (*Server, error) {
	c, err := c.withDefaults()
	if err != nil {
		return nil, err
	}
	parts := newObservers(supervisor.Of(ctx, c.Log))
	s := &Server{
		cfg: parts.supervise(c), observers: parts, log: c.Log, started: time.Now(), watches: watch.New(conn.Frame),
		limits:   timeouts.ForTick(c.TickTime),
		exceeded: newExceeded(c.Log), spans: newSpans(c.Tracer),
	}
	s.listeners.open = map[net.Listener]struct{}{}
	s.checksums, s.checks.wanted = checksum.New(st), make(chan struct{}, 1)
	s.loss.checking = make(chan struct{}, 1)
	s.state.current.Store(&serving.State{})
	s.notes = notes.New(s.checksums)
	s.store = &retiringStore{TimedStore: metrics.NewTimedStore(s.notes, s.spans.call)}
	s.history = s.newRecorder()
	s.replica = replica.New(c.Log, replica.Hooks{
		Event: s.onEvent, Session: s.onSession, Applied: s.onApplied, Departed: s.onDeparted, Replaced: s.onReplaced,
		ACL: s.onACL,
	})
	s.checksums.Digest, s.checksums.Compare = s.replica.Digest, s.compareDigest
	s.checksums.Deleted = s.onLost
	if err := s.createTree(ctx); err != nil {
		return nil, fmt.Errorf("shim: make the tree: %w", err)
	}
	if err := s.storeSecret(ctx); err != nil {
		return nil, fmt.Errorf("shim: store the secret of servers: %w", err)
	}
	s.confirmed.Advance(time.Now()) // the tree is about to be loaded
	if err := s.open(ctx); err != nil {
		return nil, fmt.Errorf("shim: load the tree: %w", err)
	}
	if c.Restored {
		s.cfg.ZxidFloor = restoredFloor(max(s.cfg.ZxidFloor, s.replica.Zxid()), time.Now())
	}
	s.probes.recordAnswer()
	s.build()
	if err := s.start(ctx); err != nil {
		return nil, fmt.Errorf("shim: register with the other servers: %w", err)
	}
	return s, nil
}

// restoredFloor returns the zxid from which to continue after a restore: a day's worth of zxids later. If the zxids are
// already ahead of the clock, it adds up to another hour's worth. The reason is that the lost writes may include the
// jump of an earlier restore. If both jumps led to the same zxids, no server could distinguish the two histories.
func restoredFloor(last znode.Zxid, now time.Time) znode.Zxid {
	next := replica.NextZxid(last, now)
	if next > replica.NextZxid(0, now.Add(time.Minute)) {
		next += znode.Zxid(now.Unix()%3600) << replica.ZxidTimeShift
	}
	return next + zxidsPerDay
}

// onApplied is the replica's hook for each transaction that it has applied.
func (s *Server) onApplied(zxid znode.Zxid, t *record.Txn, numbers []int32) {
	s.observers.hooks.Try(func() { s.authors.applied(zxid, t) })
	s.history.Applied(zxid, t, numbers)
}

// onReplaced is the replica's hook for a tree that was loaded again as a whole.
func (s *Server) onReplaced(v *replica.View) {
	s.authors.reset(v)
	s.history.Replaced(time.Now().Add(-s.probes.sinceAnswer())) // the old tree was current until then
}

// start registers the server with the others, and starts its goroutines. Clients are not served yet if the store is
// full, or the tree is a copy of a ZooKeeper's.
func (s *Server) start(ctx context.Context) error {
	s.replica.View(s.authors.reset)
	s.republishDepartures(allDepartures)
	s.ctx, s.cancel = context.WithCancel(context.Background())
	err := s.sessions.Register(ctx)
	s.run()
	switch {
	case errors.Is(err, store.ErrNoSpace): // clients may read meanwhile
		s.step(serving.Tick)
		return nil
	case err == nil && s.replica.Source() != nil:
		s.step(serving.Left)
		return nil
	case err == nil && s.replica.Zxid() < s.cfg.ZxidFloor: // clients with later zxids may come at once
		err = s.committer.AppendNoOp(ctx)
	}
	if err == nil {
		err = replica.Retry(ctx, func() error { return s.settleLosses(ctx) })
	}
	if err != nil {
		return errors.Join(err, s.Close())
	}
	// Loading may have taken long. If the store does not confirm that the tree is current, Health reports it.
	ctx, cancel := context.WithTimeout(ctx, s.limits.Silence)
	defer cancel()
	_ = s.confirmed.Await(ctx, time.Now().Add(-s.limits.Stale/2))
	return nil
}

// run starts the goroutines that run until Close.
func (s *Server) run() {
	loops := []func(){
		s.followStore,
		s.monitorStore,
		s.watchdog,
		func() { s.outages.heartbeat(s.ctx) },
		s.checkInBackground,
		s.watchLosses,
		s.deleteContainers,
		s.pruneDepartures,
		func() { s.observers.hooks.Run(s.ctx, s.announceExits) },
		s.updateArrivals,
		s.deleteLeftovers,
		s.watchFormer,
		func() { s.crashes.Run(s.ctx) },
	}
	if s.cfg.Relay != nil {
		loops = append(loops, s.stayConnected)
	}
	for _, loop := range loops {
		s.running.Go(loop)
	}
	s.observers.history.Try(func() { s.history.Begin(s.replica) })
	s.running.Go(func() { s.observers.history.Run(s.ctx, func(ctx context.Context) { _ = s.history.Run(ctx) }) })
}

// zxidsPerDay is how far zxids jump after a restore, in case the clock was wrong.
const zxidsPerDay = replica.ZxidsPerDay

// Health returns nil while clients are served, and otherwise the reason why they are not. They may still be connected,
// and waiting for their answers.
func (s *Server) Health() error { return s.duties().Health }

// Founded reports whether New bootstrapped the quorum: it found nothing in the store, and created an empty tree.
func (s *Server) Founded() bool { return s.bootstrapped }

// Zxid returns the last zxid. A caller that keeps it may give it to the next
// Server as Config.ZxidFloor.
func (s *Server) Zxid() znode.Zxid { return s.replica.Zxid() }

// onBatch is called for each batch that was committed and answered.
func (s *Server) onBatch(b commit.Committed) {
	s.batchSizes.Observe(int64(b.Writes))
	s.observers.hooks.Try(func() { s.spans.batch(b) })
}

// Collector returns the server's metrics: those of ZooKeeper's Prometheus exporter that apply here, and its own, whose
// names begin with hquorum_.
func (s *Server) Collector() prometheus.Collector { return admin.Collector(s.words.Public()) }

// Admin returns an HTTP handler that reports on the server. It changes nothing:
//
//	GET  /healthz             200 as long as the process lives, with the text of /readyz
//	GET  /readyz              200 while clients are served, else 503 and why not
//	     …?verbose            the same in JSON, check by check
//	GET  /metrics             Prometheus
//	GET  /commands            the list of commands
//	GET  /commands/<command>  what ZooKeeper's AdminServer answers, in its JSON
//
// A command that would change something is answered with 403, another method than GET with 405, and
// a command that does not exist with 404, all in ZooKeeper's JSON with a sentence in "error".
//
// The handler has no login, so it names only znodes that a client without a login can list. It shows the clients'
// addresses, and trusts no header that names the origin of a request.
func (s *Server) Admin() http.Handler { return admin.Handler(s.words.Public()) }

// Close closes all connections at once, and stops everything that New started. It does not wait for the store's
// answers. Sessions live on in the store until they time out. The store stays open.
func (s *Server) Close() error {
	s.listeners.stop()
	s.step(serving.Close)
	err := errors.Join(s.hub.Close(), s.sessions.Close(), s.relay.Close(), s.committer.Close())
	s.cancel()
	s.running.Wait()
	return err
}
