package probe

import (
	"cmp"
	"context"
	"maps"
	"net"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/rs/zerolog"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/hbaserpc"
	"github.com/hquorum/hquorum/internal/base/supervisor"
	"github.com/hquorum/hquorum/internal/base/timeouts"
)

// This file has the Prober's main loop.
//
// One goroutine, the caller of Run or Once, owns all the state, and needs no lock. Each visit or reading copies what it
// needs, calls HBase in a goroutine of its own, and sends back a function that records the result. The main loop runs
// these functions, and then publishes the results to the Model.

const (
	// visitInterval is the shortest time between two visits to a server.
	visitInterval = 30 * time.Second
	// firstVisitDelay is the delay before the first visit to a new server. It is chosen so that a master's second visit
	// comes just after the time that the doctor allows for its initialization.
	firstVisitDelay = 16 * time.Second
	// recheckDelay is the shortest time between two readings of the region check or the write check.
	recheckDelay = 8 * time.Second
	// loginRetryDelay is the pause after a server has refused a login.
	loginRetryDelay = time.Hour
	// maxVisitTime is longer than any visit or reading, even one in which every call times out.
	maxVisitTime = 2*readTimeout + time.Minute
	// tickInterval is how often Run checks which servers are due.
	tickInterval = time.Second
	// maxServerVisits and maxMasterVisits bound the concurrent visits. They are separate, so that unresponsive region
	// servers do not delay the visit to the master.
	maxServerVisits, maxMasterVisits = 128, 8
)

// timing holds the limits that differ between Run and Once.
type timing struct {
	// deadline bounds a call.
	deadline time.Duration
	// settleDelay is the time from the start of a visit before which its failure is not reported. A server that is
	// stopping or has crashed loses its znode in that time, and is then not reported at all.
	settleDelay time.Duration
	// retryTimeout bounds the second try of a visit's first call. If it is 0, there is none. See callWithRetry.
	retryTimeout time.Duration
}

// Options of a Prober. Model is required.
type Options struct {
	// Model is the model of the quorum. The caller keeps it up to date.
	Model *hbasemodel.Model
	// Parent limits the Prober to one cluster, if it is set.
	Parent string
	// Named are the parents of the clusters that the operator has named. See hbaseclient.Trust.
	Named []string
	// RPC has the credentials. Its Dial is given IP addresses.
	RPC hbaserpc.Options
	// Counters allows reading /jmx, which resets a region server's histograms.
	Counters bool
	// Readings is how often Once reads the servers' reports without a check: once for the load of servers and the lag
	// of replication, and twice for the requests of regions.
	Readings int
	// Changed, if set, is called after the Prober has updated the Model.
	Changed func()
	Log     zerolog.Logger
	// Resolve looks up a host name; nil is the system's resolver.
	Resolve func(ctx context.Context, host string) ([]netip.Addr, error)
}

// Quorum is what Run needs to know of the quorum.
type Quorum struct {
	// Away returns why the Model is out of date, or nil.
	Away func() error
	// Origins returns the client address of each session, as far as it is known.
	Origins func(context.Context) map[hbasemodel.SessionID]netip.Addr
	// Networks are the networks in which a server may be called even if its session connects from another address.
	Networks []netip.Prefix
	// Advice is shown to the operator for a server that hquorum may not call.
	Advice string
	// Notes shares the results with the other members. It is nil if there can be no other members.
	Notes Notes
}

// Prober visits servers. Create it with New. Only the goroutine of Run or Once writes its fields.
type Prober struct {
	o              Options
	clusters       map[string]*cluster // by parent
	localAddresses func() []netip.Addr // ownAddresses, unless a test replaces it

	// These are set while Run or Once runs.
	timing
	quorum                   *Quorum // nil during Once
	visits                   supervisor.Group
	masterSlots, serverSlots chan struct{} // semaphores for the visits in flight
	results                  chan func()   // functions that record the result of a visit or a reading
	inFlight                 int           // visits and readings whose results have not been recorded
}

// New returns a Prober.
func New(o Options) *Prober {
	if o.Resolve == nil {
		o.Resolve = func(ctx context.Context, host string) ([]netip.Addr, error) {
			return net.DefaultResolver.LookupNetIP(ctx, "ip", host)
		}
	}
	if o.RPC.Dial == nil {
		o.RPC.Dial = new(net.Dialer).DialContext
	}
	return &Prober{
		o: o, localAddresses: ownAddresses, clusters: map[string]*cluster{}, results: make(chan func()),
		masterSlots: make(chan struct{}, maxMasterVisits), serverSlots: make(chan struct{}, maxServerVisits),
	}
}

// begin sets up the callers. It returns the context for visits, and a function that cancels them and waits.
func (p *Prober) begin(ctx context.Context, at timing) (context.Context, func()) {
	p.timing = at
	for parent, c := range p.clusters {
		c.caller = p.newCaller(parent)
	}
	ctx, cancel := context.WithCancel(ctx)
	return ctx, func() {
		cancel()
		for _, c := range p.clusters {
			c.close()
		}
		p.visits.Wait()
		p.inFlight = 0
	}
}

// Run visits all servers periodically, until ctx ends.
func (p *Prober) Run(ctx context.Context, q Quorum) {
	p.quorum = &q
	ctx, end := p.begin(ctx, timing{
		deadline: 10 * time.Second, settleDelay: 6 * time.Second, retryTimeout: 5 * time.Second,
	})
	defer end()
	ticker := time.NewTicker(tickInterval)
	defer ticker.Stop()
	members := coordinator{board: q.Notes}
	for {
		select {
		case record := <-p.results:
			func() {
				defer supervisor.Step(ctx)()
				record()
			}()
		case now := <-ticker.C:
			if q.Away() == nil {
				p.step(ctx, now, &members)
			}
		case <-ctx.Done():
			return
		}
	}
}

// step starts the visits and readings that are due, unless another member is making them.
func (p *Prober) step(ctx context.Context, now time.Time, members *coordinator) {
	defer supervisor.Step(ctx)()
	p.findClusters()
	defer p.publish()
	if len(p.clusters) == 0 || members.follow(p, now) {
		return
	}
	origins := sync.OnceValue(func() map[hbasemodel.SessionID]netip.Addr { return p.quorum.Origins(ctx) })
	for _, c := range p.clusters {
		p.findServers(c)
		p.visitDue(ctx, c, func(t *target) bool {
			due := now.Sub(t.since) >= firstVisitDelay && now.Sub(t.lastVisitAt) >= visitInterval &&
				!now.Before(members.visitNotBefore)
			if due && origins()[t.session].IsValid() {
				t.origin = origins()[t.session]
			}
			return due
		})
		p.startDueChecks(ctx, c, func(s *schedule) bool {
			age := now.Sub(s.lastStartAt)
			return age >= c.checkInterval(visitInterval) || s.needsRecheck && age >= c.checkInterval(recheckDelay)
		})
		p.inspectDue(ctx, c, inspectionsPerTick, func(s *schedule) bool {
			age := now.Sub(s.lastStartAt)
			return age >= inspectionInterval || s.needsRecheck && age >= counterDelay
		})
		p.pingSlowServers(ctx, c)
		c.findOverdue(p.deadline)
		c.buildResults()
	}
	members.post(ctx, p, now)
}

const noTimeLeft = "there was no time left; raise --timeout"

// Wanted reports whether Once should visit a server. active is true for the active master.
type Wanted func(server payload.ServerName, active bool) bool

// Once visits the servers that are wanted, and returns when they have answered or timeout has passed. If all
// servers of a cluster are wanted, it also checks the regions and the writes.
func (p *Prober) Once(ctx context.Context, timeout time.Duration, wanted Wanted) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	deadline := min(4*time.Second, timeout*2/5) // for the master, and then for the others
	ctx, end := p.begin(ctx, timing{deadline: deadline, settleDelay: deadline / 8})
	defer end()
	p.findClusters()
	var checked []*cluster
	for _, c := range p.clusters {
		p.findServers(c)
		all := len(c.targets)
		maps.DeleteFunc(c.targets, func(s payload.ServerName, t *target) bool { return !wanted(s, t == c.active) })
		if c.active != nil && c.targets[c.active.name] == nil {
			c.active = nil
		}
		if len(c.targets) == all {
			checked = append(checked, c)
		}
	}
	for more := true; more; more = p.awaitResult(ctx) {
		for _, c := range p.clusters {
			p.visitDue(ctx, c, func(t *target) bool { return t.lastVisitAt.IsZero() })
		}
	}
	p.checkOnce(ctx, checked)
	p.readReports(ctx)
	for _, c := range p.clusters {
		for _, t := range c.targets {
			if t.lastVisitAt.IsZero() {
				c.setFailure(t, skipped(noTimeLeft), time.Now())
			}
		}
		c.buildResults()
	}
	p.publish()
}

// findClusters updates the Prober's clusters from the Model. It skips the clusters that no HBase server has used,
// because they have nothing to call.
func (p *Prober) findClusters() {
	var parents []string
	for _, found := range p.o.Model.Clusters() {
		if (found.HasHBase() || found.Java) && (p.o.Parent == "" || p.o.Parent == found.Parent) {
			parents = append(parents, found.Parent)
		}
	}
	for parent, c := range p.clusters {
		if !slices.Contains(parents, parent) {
			p.forgetServers(c)
			c.close()
			delete(p.clusters, parent)
		}
	}
	for _, parent := range parents {
		if p.clusters[parent] == nil {
			p.clusters[parent] = &cluster{
				caller: p.newCaller(parent), parent: parent, targets: map[payload.ServerName]*target{}, changed: true,
				failedOn: map[regionKey]payload.ServerName{},
			}
		}
	}
}

// visitDue starts the visits that are due. The other servers wait for the first visit to the active master, which shows
// whether hquorum may log in.
func (p *Prober) visitDue(ctx context.Context, c *cluster, due func(*target) bool) {
	if t := c.active; t != nil && !t.visiting && due(t) {
		p.launch(ctx, c, t, p.masterSlots, p.masterVisit(c, t))
	}
	if t := c.active; t != nil && t.lastVisitAt.IsZero() && (t.visiting || !c.masterTried) {
		return
	}
	for _, t := range c.targets {
		if t != c.active && !t.visiting && due(t) {
			p.launch(ctx, c, t, p.serverSlots, p.serverVisit(c, t))
		}
	}
}

// A visit makes the calls to a server that accepts connections. It returns a function, or nil, that records the result
// in the Prober's goroutine.
type visit func(context.Context) (record func(), err error)

// launch runs a visit in its own goroutine, as soon as one of the slots is free.
func (p *Prober) launch(ctx context.Context, c *cluster, t *target, slots chan struct{}, v visit) {
	t.visiting = true
	p.inFlight++
	name, origin, answered, barred, brief := t.name, t.origin, t.hasAnswered, c.loginBackoff(t), c.isBriefVisit(t)
	p.visits.Go(ctx, func() {
		select {
		case slots <- struct{}{}:
		case <-ctx.Done():
			return
		}
		defer supervisor.Within(ctx, maxVisitTime)()
		began, record := time.Now(), func() {}
		var f *failure
		idle := false
		if !brief {
			f = p.resolveAndConnect(ctx, c.caller, name, origin)
		}
		if f == nil && barred != nil {
			f = barred
		} else if f == nil {
			found, err := v(ctx)
			if f = p.failureOf(err, answered); found != nil {
				record = found
			}
			idle = hbaserpc.HasClass(err, hbaserpc.ServerNotRunning, hbaserpc.ServerStopped)
			if brief && f != nil { // try a new connection: a firewall also blocks the open connection
				f = cmp.Or(p.resolveAndConnect(ctx, c.caller, name, origin), f)
			}
		}
		if <-slots; f != nil && f.kind != hbasemodel.FailureSkipped {
			_ = timeouts.Sleep(ctx, time.Until(began.Add(p.settleDelay))) // ctx is checked below
		}
		p.deliver(ctx, func() {
			t.running = !idle || t.backup // a waiting backup master always responds that it is not running
			p.finish(c, t, began, f, record)
		})
	})
}

// deliver passes a result to the Prober's goroutine. If ctx has ended, it drops the result, because the cancellation
// may have caused a failure.
func (p *Prober) deliver(ctx context.Context, record func()) {
	if ctx.Err() != nil {
		return
	}
	select {
	case p.results <- func() { p.inFlight--; record() }:
	case <-ctx.Done():
	}
}

// awaitResult records the next result. It returns false if nothing is in flight, or if ctx ends.
func (p *Prober) awaitResult(ctx context.Context) bool {
	if p.inFlight == 0 {
		return false
	}
	select {
	case record := <-p.results:
		record()
		return true
	case <-ctx.Done():
		return false
	}
}

// finish records a visit, unless its server has left or another member has taken over.
func (p *Prober) finish(c *cluster, t *target, began time.Time, f *failure, record func()) {
	t.visiting, t.lastVisitAt = false, began
	if c.targets[t.name] != t {
		return
	}
	record()
	c.regionCheck.needsRecheck = c.regionCheck.needsRecheck || f == nil && !t.isResponsive() // it is responsive again
	if c.setFailure(t, f, began); f == nil {
		t.hasAnswered, t.loginRefusal = true, nil
	} else if f.pause > 0 {
		t.loginRefusal, t.loginRefusedAt = f.after(t.loginRefusal), began
	}
	if f != nil { // a failure supersedes slow responses
		t.delays = trend{}
		c.setFaults(t, &t.delayFaults, nil)
	}
	if t != c.active {
		return
	}
	if t.loginRefusal != nil && c.loginRefusal == nil {
		p.o.Log.Warn().Str("cluster", c.parent).Str("reason", t.loginRefusal.detail).
			Msg("skipping the checks that need a login to HBase")
	}
	if c.masterTried = true; f == nil || t.loginRefusal != nil {
		c.loginRefusal = t.loginRefusal
	}
}

// publish stores new results in the Model.
func (p *Prober) publish() {
	changed := false
	for parent, c := range p.clusters {
		shown, _ := p.o.Model.Probes(parent) // nil if the cluster has just gone
		if shown == c.probes && c.inventory == c.publishedInventory {
			continue
		}
		changed = true
		p.o.Model.Writer().SetProbes(parent, c.probes)
		if c.inventory != nil && (shown == nil || c.inventory != c.publishedInventory) {
			p.o.Model.Writer().SetInventory(parent, *c.inventory)
		}
		c.publishedInventory = c.inventory
	}
	if changed && p.o.Changed != nil {
		p.o.Changed()
	}
}
