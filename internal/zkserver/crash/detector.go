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

// Options configures a Detector.
type Options struct {
	// Part supervises the Detector.
	Part     *supervisor.Part
	Replica  *replica.Replica
	Sessions *session.Manager
	// Board shows the notes that are written to Store.
	Board *notes.Board
	Store store.Store
	// Server is this server's id among those that share the store.
	Server string
	// Port returns the host:port on which the owner of a noted ephemeral znode listens, or "" if that is unknown. If
	// Port is nil, the Detector tracks no processes.
	Port func(path znode.Path, data []byte) string
	// Off disables detection: the Detector connects to no port, and ends no session on its own.
	Off bool
	// Cluster returns the root znode of the cluster to which such a znode belongs. The default is the znode's parent.
	Cluster func(znode.Path) znode.Path
	// Networks lists the networks in which a port may be probed even if its process connects from another address.
	Networks []netip.Prefix
	// LastReport, if set, returns when the owner of a znode last reported to its master, by any clock, and how often it
	// reports, or 0. find returns the name and the address of the port of another znode's owner, or empty strings.
	LastReport func(ctx context.Context, of znode.Path, find finder) (time.Time, time.Duration, error)
	// UnreachableTimeout, if set, returns for how long the machine of a znode's owner may answer no server before the
	// session ends. 0 leaves the session to its own timeout.
	UnreachableTimeout func(znode.Path) time.Duration
	// Corrected is called when a verdict turns out to be a Mistake.
	Corrected func()
	Log       zerolog.Logger
	// Dial opens a connection that sends nothing on its own, not even keep-alives. The default dials TCP. Any
	// other kind of connection can be a pulse only if it has a method SinceLastPacket() time.Duration.
	Dial func(ctx context.Context, address string) (net.Conn, error)
}

type finder = func(znode.Path) (name, address string)

// updateInterval is the time between two updates of the set of processes.
const updateInterval = 500 * time.Millisecond

// Detector ends the sessions of processes that have crashed.
type Detector struct {
	o    Options
	wake chan struct{} // capacity 1; requests an update

	surveying sync.Mutex    // guards hearing and all contacts; taken before mu
	hearing   bool          // the masters are being asked
	heard     chan struct{} // capacity 1; signals that they have answered

	mu          sync.Mutex
	processes   map[znode.SessionID]*process
	byHost      map[netip.Addr][]*process      // by the IP address from which they connect
	disconnects map[znode.SessionID]disconnect // disconnects since the last update
	unposted    map[store.Key]store.Op         // notes that are not yet written
}

// process is a program that owns a session and listens on a port.
type process struct {
	id      znode.SessionID
	names   []string // each host:port that its znodes name
	cluster znode.Path
	stop    context.CancelFunc
	broken  chan struct{} // capacity 1; signals that its line has broken
	contact *contact

	// Detector.mu guards the remaining fields.
	paths      []znode.Path // its znodes, sorted
	ports      []port       // in the order of names; nil until all have accepted a connection
	guessed    bool         // a port is at the client's address, to which its name does not resolve
	shared     bool         // guessed, and another process has had the same port
	proxySeen  time.Time    // when a proxy last answered for its machine; zero if there is none
	unused     reply        // what its machine last did at unusedPort
	looked     time.Time    // when that was
	failure    portFailure
	line       lineState
	closure    closure
	lastAlive  time.Time  // when its line last ended, or when its keeper heard from it after that
	client     string     // the host:port from which it connects
	absent     time.Time  // when it lost its connection; zero if it has one, or another server keeps it
	disconnect disconnect // how that connection ended
	offline    bool       // it has no connection to any server
	judging    bool
	pulse      pulse

	machine     Machine         // its note
	machineRead <-chan struct{} // what Board.Changed returned before the note was read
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
		o.Dial = dialSilently
	}
	if o.Cluster == nil {
		o.Cluster = znode.Path.Parent
	}
	if o.UnreachableTimeout == nil {
		o.UnreachableTimeout = func(znode.Path) time.Duration { return 0 }
	}
	return &Detector{
		o: o, wake: make(chan struct{}, 1), heard: make(chan struct{}, 1), processes: map[znode.SessionID]*process{},
		disconnects: map[znode.SessionID]disconnect{}, unposted: map[store.Key]store.Op{},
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

// forget drops the evidence that was collected before a panic.
func (d *Detector) forget() {
	d.surveying.Lock()
	defer d.surveying.Unlock()
	d.mu.Lock()
	defer d.mu.Unlock()
	d.hearing = false
	clear(d.processes)
}

func (d *Detector) monitor(ctx context.Context) {
	d.forget()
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

// update refreshes the set of processes, and starts to judge those that are disconnected or whose line is broken.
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
	d.markShared()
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
		case found.absent.IsZero():
			again := p.unused == ignored && time.Since(p.looked) >= lineRenewInterval // it may have no line
			if p.ports != nil && (p.client != found.client || again) {
				p.looked = time.Now()
				d.lookForProxy(ctx, p, p.ports[0])
			}
			p.absent, p.disconnect, p.client = time.Time{}, disconnect{}, found.client
		case known:
			p.absent, p.disconnect = e.at, e
		case p.absent.IsZero():
			p.absent = found.absent
		}
		if suspect := !p.absent.IsZero() || p.line == lineBroken; suspect && p.ports != nil && !p.judging {
			p.judging = true
			supervisor.Go(ctx, func() { d.judge(ctx, p) })
		}
	}
}

// add starts to monitor the port of a new process. d.mu must be held.
func (d *Detector) add(ctx context.Context, p *process) {
	d.processes[p.id], p.contact = p, &contact{}
	ctx, p.stop = context.WithCancel(ctx)
	if p.broken = make(chan struct{}, 1); d.o.Off {
		return
	}
	supervisor.Go(ctx, func() {
		if ports := d.discoverPorts(ctx, p); ports != nil {
			supervisor.Go(ctx, func() { d.holdPulse(ctx, p, ports[0]) })
			d.holdLine(ctx, p, ports[0])
		}
	})
}

// office is a noted ephemeral znode.
type office struct {
	record.Ephemeral
	data    []byte
	arrival record.Arrival
	owner   *record.Session
}

// listOffices returns the offices of other processes. It decodes nothing, because it holds the replica's lock.
func (d *Detector) listOffices() (all []office) {
	d.o.Replica.View(func(v *replica.View) {
		for ephemeral, arrival := range v.Arrivals() {
			node, owner := v.Node(ephemeral.Path), v.Session(ephemeral.Session)
			if node != nil && owner != nil && !owner.InProcess {
				all = append(all, office{ephemeral, node.Data, *arrival, owner})
			}
		}
	})
	return all
}

// listProcesses returns the processes whose znodes name their ports.
func (d *Detector) listProcesses() map[znode.SessionID]*process {
	found := map[znode.SessionID]*process{}
	if d.o.Replica.Source() != nil { // the tree is a copy, and ZooKeeper keeps the sessions
		return found
	}
	alive := d.o.Replica.Servers()
	for _, o := range d.listOffices() {
		name := d.o.Port(o.Path, o.data)
		if name == "" {
			continue
		}
		p := found[o.Session]
		if p == nil {
			p = &process{id: o.Session, client: o.arrival.Address}
			p.absent = d.absentSince(o.Session, o.owner, alive)
			p.offline = !p.absent.IsZero() || o.arrival.Server == ""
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
// this server, or if another live server keeps the session.
func (d *Detector) absentSince(id znode.SessionID, s *record.Session, alive map[string]string) time.Time {
	if info, ours := d.o.Sessions.Info(id); ours {
		if info.Connected {
			return time.Time{}
		}
		return time.Now().Add(-info.Heard)
	}
	if _, lives := alive[s.Server]; lives && s.Server != d.o.Server {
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
