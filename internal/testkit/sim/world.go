package sim

import (
	"context"
	"crypto/sha1"
	"encoding/base64"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rs/zerolog"

	"github.com/hquorum/hquorum/internal/base/timeouts"
	"github.com/hquorum/hquorum/internal/storage/journal/journaltest"
	"github.com/hquorum/hquorum/internal/storage/memstore"
	"github.com/hquorum/hquorum/internal/testkit/sim/judge"
	"github.com/hquorum/hquorum/internal/testkit/sim/recorded"
	"github.com/hquorum/hquorum/internal/testkit/wire"
	"github.com/hquorum/hquorum/internal/zkserver"
	"github.com/hquorum/hquorum/shim/store"
	"github.com/hquorum/hquorum/shim/znode"
)

// This file sets up a run: its options, store, servers and clients. run.go takes the steps.

// Options configure a run.
type Options struct {
	Seed  uint64
	Steps int
	Log   zerolog.Logger
	// Journal runs a single server, which acknowledges writes from a journal.
	Journal bool
	// Contention makes the store slow, and makes the servers lose contact with each other often.
	Contention bool
	// Disks makes disks hang, and makes reads flip bits.
	Disks bool
	// Silence makes the store ignore some servers for seconds, so that they hold their clients' connections.
	Silence bool
	// Slow, together with Silence, makes the servers measure slow disks, and triples the length of the silences.
	Slow bool
	// Distant runs three servers far from the store, so that several records are in flight.
	Distant bool
	// Lasting runs three servers, and ends with a minute of a fault that never heals.
	Lasting bool
	// Aside makes servers step aside, rightly or not, and gives one client only the first server.
	Aside bool
	// LookUps adds clients whose sessions are always young, and that try to resume the sessions that they have closed.
	LookUps bool
	// Mutant breaks something on purpose.
	Mutant Mutant
}

// Mutant is a deliberate bug in the store, the servers or the network, which package judge must find. The zero value
// has no bug.
type Mutant struct {
	// Store wraps the store that a server uses.
	Store func(rng *rand.Rand, st store.Store) store.Store
	// Frame returns the frames that a client receives in place of f.
	Frame func(rng *rand.Rand, f wire.Frame) []wire.Frame
	// Step is called before each step of the run.
	Step func(rng *rand.Rand, server *memstore.Server)
}

// world is the state of a run.
type world struct {
	o             Options
	rng           *rand.Rand
	log           zerolog.Logger
	rec           *recorder
	config        zkserver.Config
	server        *memstore.Server
	servers       []*server
	clients       []*recorded.Client
	lastClient    *recorded.Client // the client that the last step picked
	revokedAt     time.Time        // when a server last lost its lease
	load          *workload
	rough         rough
	relay         *relays
	journalDisk   journaltest.Disk // the journal's disk
	journalBroken atomic.Bool      // calls to the journal's disk fail
	// journalHang is how long the next flush of the journal takes, if it is not 0.
	journalHang       atomic.Int64
	journalUnreadable atomic.Bool // some reads of the journal fail

	mu         sync.Mutex
	violations []judge.Violation
	frameRand  *rand.Rand
	down       chan struct{} // closed when the store works again; nil while it does

	ctx     context.Context
	cancel  context.CancelFunc
	running sync.WaitGroup
}

const (
	user          = "ann:secret"
	clients       = 5
	lookUpClients = 2
)

// digestOf returns the ACL id for user:password in the digest scheme (DigestAuthenticationProvider).
func digestOf(auth string) string {
	sum := sha1.Sum([]byte(auth))
	for i := range auth {
		if auth[i] == ':' {
			return auth[:i+1] + base64.StdEncoding.EncodeToString(sum[:])
		}
	}
	return auth
}

var errDisk = errors.New("input/output error")

func newWorld(o Options) *world {
	w := &world{
		o: o, rng: rand.New(rand.NewPCG(o.Seed, 1)), log: o.Log, rec: &recorder{Recorder: recorded.NewRecorder(false)},
	}
	w.frameRand = rand.New(rand.NewPCG(o.Seed, 2))
	limits := store.Limits{}
	if w.rng.IntN(4) == 0 {
		limits = store.Limits{Ops: 128, Compares: 128, Bytes: 64 << 10}
	}
	w.server = memstore.NewServer(memstore.Options{Limits: limits, MinTTL: 2 * time.Second})
	w.load = &workload{rng: w.rng, digest: digestOf(user)}
	w.config = zkserver.Config{
		TickTime: time.Second, MinSessionTimeout: 2 * time.Second, MaxSessionTimeout: 10 * time.Second,
		MaxClientCnxns: -1, ContainerCheckInterval: time.Second + latency(w.rng, time.Millisecond),
	}
	// Sizes this small keep a checkpoint under way nearly all the time.
	w.config.Pages = zkserver.Pages{Log: 1 + int64(w.rng.IntN(4000)), Page: 1 + w.rng.IntN(1000)}
	if o.Seed%2 == 1 { // half of the runs record why ephemeral znodes were deleted
		w.config.Noted = func(znode.Path) bool { return true }
		w.rec.History().Noted = true
	}
	if o.Slow {
		w.config.Flush = func() time.Duration { return 2 * time.Second }
		w.config.MaxSessionTimeout = 30 * time.Second
	}
	w.relay = newRelays(w.newRand(), w.rng.IntN(4) == 0)
	w.rough.distant, w.relay.allLead = o.Distant, o.Distant
	w.resetStoreFaults()
	ctx, cancel := context.WithCancel(context.Background())
	w.ctx, w.cancel = ctx, cancel
	w.running.Go(func() { w.rec.follow(ctx, w.server, w.awaitStore) })
	servers := 2 + w.rng.IntN(2)
	if o.Journal {
		servers, w.relay.off = 1, true
		rng := w.newRand()
		w.journalDisk.Fail = func() error {
			if w.journalBroken.Load() {
				return errDisk
			}
			return nil
		}
		if o.Disks { // a start must fail on a read error, and the next one may succeed
			reads := rand.New(rand.NewPCG(o.Seed, 4))
			w.journalDisk.FailRead = func(int, int64, int) error {
				if w.journalUnreadable.Load() && reads.IntN(4) == 0 {
					return errDisk
				}
				return nil
			}
		}
		w.journalDisk.Latency = func() time.Duration { return w.journalLatency(rng) }
	}
	if o.Contention || o.Distant || o.Lasting {
		servers, w.relay.off = 3, false
	}
	for i := range servers {
		d := &disk{rng: rand.New(rand.NewPCG(o.Seed, uint64(10+i)))}
		w.servers = append(w.servers, &server{w: w, name: fmt.Sprintf("s%d", i+1), rng: w.newRand(), disk: d})
	}
	for i := range clients {
		w.clients = append(w.clients, w.newClient(i))
	}
	for _, s := range w.servers {
		s.start()
		time.Sleep(latency(w.rng, 20*time.Millisecond))
	}
	for _, c := range w.clients {
		w.running.Go(func() {
			_ = timeouts.Sleep(ctx, latency(c.Rand, 10*time.Millisecond))
			c.Run(ctx)
		})
	}
	if o.LookUps {
		for i := range lookUpClients {
			c := w.newClient(clients + i)
			w.running.Go(func() { c.RunLookUps(ctx) })
		}
	}
	return w
}

// resetStoreFaults stops the random failures of store calls, and resets their latency.
func (w *world) resetStoreFaults() {
	latency := time.Millisecond
	if w.o.Contention {
		latency = 30 * time.Millisecond
	}
	w.rough.set(0, latency)
}

// newRand returns a new generator that is seeded from w.rng.
func (w *world) newRand() *rand.Rand { return rand.New(rand.NewPCG(w.rng.Uint64(), w.rng.Uint64())) }

// close stops the clients and servers, and waits for all goroutines.
func (w *world) close() {
	w.cancel()
	for _, c := range w.clients {
		c.Drop()
	}
	for _, s := range w.servers {
		s.drain()
	}
	w.setDown(false)
	w.running.Wait()
}

// awaitStore waits until the store works.
func (w *world) awaitStore() {
	w.mu.Lock()
	down := w.down
	w.mu.Unlock()
	if down != nil {
		<-down
	}
}

func (w *world) setDown(is bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if is == (w.down != nil) {
		return
	}
	w.server.SetDown(is)
	if is {
		w.down = make(chan struct{})
		return
	}
	close(w.down)
	w.down = nil
}

func (w *world) wrap(g *gate) store.Store {
	if w.o.Mutant.Store == nil {
		return g
	}
	return w.o.Mutant.Store(rand.New(rand.NewPCG(w.o.Seed, 3)), g)
}

// mutateFrame returns the frames to deliver in place of f, according to Mutant.Frame.
func (w *world) mutateFrame(f wire.Frame) []wire.Frame {
	if w.o.Mutant.Frame == nil {
		return []wire.Frame{f}
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.o.Mutant.Frame(w.frameRand, f)
}

// newClient returns a client that connects to random servers, and may authenticate.
func (w *world) newClient(i int) *recorded.Client {
	c := &recorded.Client{
		Name: fmt.Sprintf("c%d", i+1), Rec: w.rec.Recorder, Rand: w.newRand(), MutateFrame: w.mutateFrame,
		Timeout: time.Duration(2000+w.rng.IntN(4000)) * time.Millisecond,
	}
	pinned := w.o.Aside && i == 1
	if pinned { // it must outlast the stalls of its server
		c.Timeout = 6 * time.Second
	}
	digest := ""
	if i == 0 || w.rng.IntN(3) == 0 {
		c.Auth, digest = user, digestOf(user)
	}
	c.ReconnectDelay = func() time.Duration { return latency(c.Rand, 200*time.Millisecond) }
	if w.o.Slow && w.rng.IntN(2) == 0 { // the others give up long before their server
		c.Timeout *= 5
	}
	c.PingInterval = func() time.Duration { return c.Timeout/3 - latency(c.Rand, 50*time.Millisecond) }
	last := -1
	c.Dial = func(context.Context) (_ net.Conn, log *judge.Conn, err error) {
		var l *link
		c.Set(func() {
			next := c.Rand.IntN(len(w.servers))
			if w.o.Lasting && next == last { // like ZooKeeper's client, it does not retry a server that has just failed
				next = (next + 1) % len(w.servers)
			}
			last = next
			s := w.servers[next]
			if pinned {
				s = w.servers[0]
			}
			l = newLink(c.Rand, &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1), Port: 1024 + c.Rand.IntN(60000)})
			log = &judge.Conn{Client: c.Name, Digest: digest}
			log.Server, err = s.connect(l)
		})
		return socket{&l.client, l}, log, err
	}
	return c
}

// socket is a client's end of a link. Close cuts the link.
type socket struct {
	*end
	link *link
}

// Close implements net.Conn.
func (s socket) Close() error {
	s.link.cut()
	return nil
}

// Report describes the first violations, each with the events around it.
func (r *Result) Report(o Options) string {
	var flags []string
	for name, set := range map[string]bool{
		"journal": o.Journal, "contention": o.Contention, "disks": o.Disks, "silence": o.Silence,
		"distant": o.Distant, "lasting": o.Lasting, "aside": o.Aside, "slow": o.Slow, "lookups": o.LookUps,
	} {
		if set {
			flags = append(flags, " -"+name)
		}
	}
	return fmt.Sprintf("seed %d: %d violations. Repeat it with\n\n\tgo test ./internal/testkit/sim -run "+
		"TestSimulation -seed %[1]d -steps %[3]d%s -v\n", o.Seed, len(r.Violations), o.Steps, strings.Join(flags, "")) +
		judge.Report(r.History, r.notes, r.Violations)
}
