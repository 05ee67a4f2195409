package crash

import (
	"context"
	"net"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/rs/zerolog"

	"github.com/hquorum/hquorum/internal/base/supervisor"
	"github.com/hquorum/hquorum/internal/storage/notes"
	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/internal/zkserver/replica"
	"github.com/hquorum/hquorum/internal/zkserver/session"
	"github.com/hquorum/hquorum/shim/store"
	"github.com/hquorum/hquorum/shim/znode"
)

// This file tracks the set of processes. Every updateInterval, and after each disconnect, update derives that set from
// the registrations in the replica. It starts the goroutines that watch the port of a new process, and an evaluation
// for each process that may have crashed.

// Options configures a Detector.
type Options struct {
	// Part supervises the Detector.
	Part     *supervisor.Part
	Replica  *replica.Replica
	Sessions *session.Manager
	// Notes caches the notes that the servers write to Store.
	Notes *notes.Cache
	Store store.Store
	// Server is this server's id among those that share the store.
	Server string
	// Port returns the host:port on which the owner of a tracked ephemeral znode (commit.Options.Noted) listens, or ""
	// if that is unknown. If Port is nil, the Detector tracks no processes.
	Port func(path znode.Path, data []byte) string
	// Off disables detection: the Detector connects to no port, and ends no session on its own.
	Off bool
	// Cluster returns the root znode of the cluster to which such a znode belongs. The default is the znode's parent.
	Cluster func(znode.Path) znode.Path
	// Networks lists the networks in which a port may be probed even if its process connects from another address.
	Networks []netip.Prefix
	// LastReport, if set, returns when the owner of a znode last reported to its master, by any clock, and how often it
	// reports, or 0. find returns the name and the address of the port of another znode's owner, or empty strings.
	LastReport func(ctx context.Context, of znode.Path, find portFinder) (time.Time, time.Duration, error)
	// UnreachableTimeout, if set, returns for how long the machine of a znode's owner may answer no server before the
	// session ends. 0 leaves the session to its own timeout.
	UnreachableTimeout func(znode.Path) time.Duration
	// Corrected is called when a verdict turns out to be a Mistake.
	Corrected func()
	Log       zerolog.Logger
	// Dial opens a connection that sends nothing on its own, not even keep-alives. The default dials TCP. Any other
	// kind of connection can serve as a keepalive connection only if it has a method SinceLastPacket() time.Duration.
	Dial func(ctx context.Context, address string) (net.Conn, error)
}

type portFinder = func(znode.Path) (name, address string)

// updateInterval is the time between two updates of the set of processes.
const updateInterval = 500 * time.Millisecond

// Detector ends the sessions of processes that have crashed.
type Detector struct {
	o    Options
	wake chan struct{} // capacity 1; requests an update

	reachMu         sync.Mutex    // guards askingMasters and each process's reachability; taken before mu
	askingMasters   bool          // fetchLastReports is running
	mastersAnswered chan struct{} // capacity 1; signals that fetchLastReports has finished

	mu          sync.Mutex                     // guards the remaining fields
	processes   map[znode.SessionID]*process   // only update adds entries
	byHost      map[netip.Addr][]*process      // the same processes, by the IP address from which they connect
	disconnects map[znode.SessionID]disconnect // disconnects since the last update
	queuedNotes map[store.Key]store.Op         // notes that are not yet written
}

// process is a program that owns a session and listens on a port.
type process struct {
	// These fields do not change after Detector.add.
	id            znode.SessionID
	names         []string // each host:port that its znodes name, sorted
	cluster       znode.Path
	stop          context.CancelFunc
	idleConnBroke chan struct{} // capacity 1; signals that its idle connection has broken
	reach         *reachability

	// Detector.mu guards the remaining fields.
	paths           []znode.Path    // its znodes, sorted; never empty
	ports           []port          // in the order of names; nil until all have accepted a connection, and then fixed
	portGuessed     bool            // a port is at the client's address, to which its name does not resolve
	portShared      bool            // portGuessed is set, and another process has had the same port; never reset
	proxySeenAt     time.Time       // when a proxy last answered for its machine; zero if there is none
	unusedPortReply unusedPortReply // how its machine last responded at unusedPort
	proxyCheckedAt  time.Time       // when unusedPort was last probed
	failure         portFailure
	idleConn        idleConnState
	closedPeriod    closedPeriod
	lastAliveAt     time.Time  // when its idle connection last ended or, if later, the session's server heard from it
	client          string     // the host:port from which it connects
	absentSince     time.Time  // when it lost its connection; zero if it has one, or another server has the session
	disconnect      disconnect // how that connection ended
	offline         bool       // it has no connection to any server
	evaluating      bool       // Detector.evaluate is running for it
	keepalive       keepaliveConn

	machine        Machine         // a cache of its note in the topic machines
	machineVersion <-chan struct{} // what Notes.Changed returned before that note was read
}

// disconnect records that a client ended its connection unprompted. The zero value means that it is unknown which side
// ended it.
type disconnect struct {
	at      time.Time
	orderly bool // closed cleanly, not reset
}

// New returns a Detector. The caller must call Run.
func New(o Options) *Detector {
	if o.Dial == nil {
		o.Dial = dialWithoutKeepalive
	}
	if o.Cluster == nil {
		o.Cluster = znode.Path.Parent
	}
	if o.UnreachableTimeout == nil {
		o.UnreachableTimeout = func(znode.Path) time.Duration { return 0 }
	}
	return &Detector{
		o: o, wake: make(chan struct{}, 1), mastersAnswered: make(chan struct{}, 1),
		processes: map[znode.SessionID]*process{}, disconnects: map[znode.SessionID]disconnect{},
		queuedNotes: map[store.Key]store.Op{},
	}
}

func (d *Detector) disconnected(id znode.SessionID, orderly bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.processes[id] != nil {
		d.disconnects[id] = disconnect{time.Now(), orderly}
		signal(d.wake)
	}
}

// signal sends on a channel of capacity 1, unless the channel is full.
func signal(c chan<- struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}

// Run monitors the processes until ctx ends.
func (d *Detector) Run(ctx context.Context) {
	var answering supervisor.Group
	answering.Go(ctx, func() { d.o.Part.Run(ctx, d.answerQuestions) })
	d.o.Part.Run(ctx, d.monitor)
	answering.Wait()
}

// failed reports whether the Detector has a bug, so that it must not end a session.
func (d *Detector) failed() bool { return d.o.Part.State().Failed }

// reset drops the evidence that was collected before a panic.
func (d *Detector) reset() {
	d.reachMu.Lock()
	defer d.reachMu.Unlock()
	d.mu.Lock()
	defer d.mu.Unlock()
	d.askingMasters = false
	clear(d.processes)
}

func (d *Detector) monitor(ctx context.Context) {
	d.reset()
	supervisor.Go(ctx, func() { d.maintainNotes(ctx) })
	if d.o.Port == nil {
		return
	}
	if !d.o.Off {
		supervisor.Go(ctx, func() { d.watchMachines(ctx) })
	}
	ticker := time.NewTicker(updateInterval)
	defer ticker.Stop()
	for {
		d.update(ctx)
		select {
		case <-ticker.C:
		case <-d.wake:
		case <-ctx.Done():
			return
		}
	}
}

// update refreshes the set of processes, and starts to evaluate those that are disconnected or whose idle connection is
// broken.
func (d *Detector) update(ctx context.Context) {
	defer supervisor.Step(ctx)()
	d.mu.Lock()
	disconnects := d.disconnects // read before listProcesses, so that its result reflects these disconnects
	d.disconnects = map[znode.SessionID]disconnect{}
	d.mu.Unlock()
	now := d.listProcesses()
	d.mu.Lock()
	defer d.mu.Unlock()
	for id, p := range d.processes {
		if found := now[id]; found == nil || !slices.Equal(found.names, p.names) {
			p.stop()
			delete(d.processes, id)
		}
	}
	d.markSharedPorts()
	d.byHost = map[netip.Addr][]*process{}
	for id, found := range now {
		p := d.processes[id]
		if p == nil {
			p = found
			d.add(ctx, p)
		}
		p.paths, p.offline = found.paths, found.offline
		host := hostOf(found.client)
		d.byHost[host] = append(d.byHost[host], p)
		switch e, known := disconnects[id]; {
		case found.absentSince.IsZero():
			// The process may have no idle connection, whose renewal would repeat the check.
			again := p.unusedPortReply == unusedPortIgnored && time.Since(p.proxyCheckedAt) >= idleConnRenewInterval
			if p.ports != nil && (p.client != found.client || again) {
				p.proxyCheckedAt = time.Now()
				d.checkForProxy(ctx, p, p.ports[0])
			}
			p.absentSince, p.disconnect, p.client = time.Time{}, disconnect{}, found.client
		case known:
			p.absentSince, p.disconnect = e.at, e
		case p.absentSince.IsZero():
			p.absentSince = found.absentSince
		}
		suspect := !p.absentSince.IsZero() || p.idleConn == idleConnBroken
		if suspect && p.ports != nil && !p.evaluating {
			p.evaluating = true
			supervisor.Go(ctx, func() { d.evaluate(ctx, p) })
		}
	}
}

// add starts to monitor the port of a new process. d.mu must be held.
func (d *Detector) add(ctx context.Context, p *process) {
	d.processes[p.id], p.reach = p, &reachability{}
	ctx, p.stop = context.WithCancel(ctx)
	if p.idleConnBroke = make(chan struct{}, 1); d.o.Off {
		return
	}
	supervisor.Go(ctx, func() {
		if ports := d.discoverPorts(ctx, p); ports != nil {
			supervisor.Go(ctx, func() { d.maintainKeepalive(ctx, p, ports[0]) })
			d.maintainIdleConn(ctx, p, ports[0])
		}
	})
}

// registration is the ephemeral znode of a master or a region server, with its creator and its session.
type registration struct {
	record.Ephemeral
	data    []byte
	arrival record.Arrival
	owner   *record.Session
}

// listRegistrations returns the registrations of all clients outside this process. It decodes nothing, because it holds
// the replica's lock.
func (d *Detector) listRegistrations() (all []registration) {
	d.o.Replica.View(func(v *replica.View) {
		for ephemeral, arrival := range v.Arrivals() {
			node, owner := v.Node(ephemeral.Path), v.Session(ephemeral.Session)
			if node != nil && owner != nil && !owner.InProcess {
				all = append(all, registration{ephemeral, node.Data, *arrival, owner})
			}
		}
	})
	return all
}

// listProcesses returns the processes whose znodes name their ports.
func (d *Detector) listProcesses() map[znode.SessionID]*process {
	found := map[znode.SessionID]*process{}
	if d.o.Replica.Source() != nil { // the tree is a copy of a ZooKeeper's, which manages the sessions
		return found
	}
	alive := d.o.Replica.Servers()
	for _, o := range d.listRegistrations() {
		name := d.o.Port(o.Path, o.data)
		if name == "" {
			continue
		}
		p := found[o.Session]
		if p == nil {
			p = &process{id: o.Session, client: o.arrival.Address}
			p.absentSince = d.absentSince(o.Session, o.owner, alive)
			p.offline = !p.absentSince.IsZero() || o.arrival.Server == ""
			found[o.Session] = p
		}
		p.paths = append(p.paths, o.Path)
		if !slices.Contains(p.names, name) {
			p.names = append(p.names, name)
		}
	}
	for _, p := range found {
		slices.Sort(p.names)
		slices.Sort(p.paths)
		p.cluster = d.o.Cluster(p.paths[0])
	}
	return found
}

// absentSince returns when the client of a session lost its connection. It returns zero if the client is connected to
// this server, or if the session belongs to another live server.
func (d *Detector) absentSince(id znode.SessionID, s *record.Session, alive map[string]string) time.Time {
	if info, ours := d.o.Sessions.Info(id); ours {
		if info.Connected {
			return time.Time{}
		}
		return time.Now().Add(-info.Heard)
	}
	if _, alive := alive[s.Server]; alive && s.Server != d.o.Server {
		return time.Time{}
	}
	return time.Now()
}

// process returns a copy of the state of the process that owns a session. ok is false if there is no such process.
func (d *Detector) process(id znode.SessionID) (p process, ok bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if known := d.processes[id]; known != nil {
		return *known, true
	}
	return p, false
}

// session returns the record of a session, or nil if the session has ended.
func (d *Detector) session(id znode.SessionID) (s *record.Session) {
	d.o.Replica.View(func(v *replica.View) { s = v.Session(id) })
	return s
}
