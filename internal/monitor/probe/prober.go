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

const (
	// visitInterval is the shortest time between two visits to a server.
	visitInterval = 30 * time.Second
	// firstVisitDelay is how long a new server is left alone. A master's second visit then comes just after the time
	// that the doctor allows for its initialization.
	firstVisitDelay = 16 * time.Second
	// recheckDelay is the shortest time between two readings of a survey.
	recheckDelay = 8 * time.Second
	// loginRetryDelay is the pause after a server has refused a login.
	loginRetryDelay = time.Hour
	// longestCalls is more than the calls of a visit or a reading take together, even if each one times out.
	longestCalls = 2*readTimeout + time.Minute
	// tickInterval is how often Run checks which servers are due.
	tickInterval = time.Second
	// maxServerVisits and maxMasterVisits bound the concurrent visits. They are separate, so that silent region servers
	// do not delay the visit to the master.
	maxServerVisits, maxMasterVisits = 128, 8
)

// pace holds the limits that differ between Run and Once.
type pace struct {
	// deadline bounds a call.
	deadline time.Duration
	// settle is how long a failure waits to be reported. A server that stops or crashes loses its znode meanwhile.
	settle time.Duration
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
	// Origins returns where the connections of sessions come from, as far as that is known.
	Origins func(context.Context) map[hbasemodel.SessionID]netip.Addr
	// Networks are where a server may be called although its connection comes from elsewhere.
	Networks []netip.Prefix
	// Advice says what to do about a server that may not be called.
	Advice string
	// Board is shared with the other members. It is nil if there can be no other members.
	Board Board
}

// Prober visits servers. Make it with New.
type Prober struct {
	o        Options
	clusters map[string]*cluster // by parent
	own      func() []netip.Addr // ownAddresses, unless a test replaces it

	// These are set while Run or Once runs.
	pace
	quorum           *Quorum // nil during Once
	visits           supervisor.Group
	masters, servers chan struct{} // hold a token for each visit under way
	results          chan func()   // record what a visit has found
	underWay         int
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
		o: o, own: ownAddresses, clusters: map[string]*cluster{}, results: make(chan func()),
		masters: make(chan struct{}, maxMasterVisits), servers: make(chan struct{}, maxServerVisits),
	}
}

// begin sets up the callers. It returns the context for visits, and a function that cancels them and waits.
func (p *Prober) begin(ctx context.Context, at pace) (context.Context, func()) {
	p.pace = at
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
		p.underWay = 0
	}
}

// Run visits all servers periodically, until ctx ends.
func (p *Prober) Run(ctx context.Context, q Quorum) {
	p.quorum = &q
	ctx, end := p.begin(ctx, pace{deadline: 10 * time.Second, settle: 6 * time.Second})
	defer end()
	ticker := time.NewTicker(tickInterval)
	defer ticker.Stop()
	members := sharing{board: q.Board}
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

// step visits the servers that are due, unless another member does.
func (p *Prober) step(ctx context.Context, now time.Time, members *sharing) {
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
			due := now.Sub(t.since) >= firstVisitDelay && now.Sub(t.visited) >= visitInterval &&
				!now.Before(members.mayVisit)
			if due && origins()[t.session].IsValid() {
				t.origin = origins()[t.session]
			}
			return due
		})
		p.surveyDue(ctx, c, func(s *survey) bool {
			age := now.Sub(s.began)
			return age >= c.surveyInterval(visitInterval) || s.doubtful && age >= c.surveyInterval(recheckDelay)
		})
		p.inspectDue(ctx, c, inspectionsPerTick, func(s *survey) bool {
			age := now.Sub(s.began)
			return age >= inspectionInterval || s.doubtful && age >= counterDelay
		})
		p.timeSuspects(ctx, c)
		c.findOverdue(p.deadline)
		c.compile()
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
	ctx, end := p.begin(ctx, pace{deadline: deadline, settle: deadline / 8})
	defer end()
	p.findClusters()
	var surveyed []*cluster
	for _, c := range p.clusters {
		p.findServers(c)
		all := len(c.targets)
		maps.DeleteFunc(c.targets, func(s payload.ServerName, t *target) bool { return !wanted(s, t == c.active) })
		if c.active != nil && c.targets[c.active.name] == nil {
			c.active = nil
		}
		if len(c.targets) == all {
			surveyed = append(surveyed, c)
		}
	}
	for more := true; more; more = p.awaitResult(ctx) {
		for _, c := range p.clusters {
			p.visitDue(ctx, c, func(t *target) bool { return t.visited.IsZero() })
		}
	}
	p.surveyOnce(ctx, surveyed)
	for _, c := range p.clusters {
		for _, t := range c.targets {
			if t.visited.IsZero() {
				c.setFailure(t, skipped(noTimeLeft), time.Now())
			}
		}
		c.compile()
	}
	p.publish()
}

// findClusters updates the Prober's clusters from the Model. It skips those that no server of HBase has used, which
// have none to call.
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
	if t := c.active; t != nil && !t.busy && due(t) {
		p.launch(ctx, c, t, p.masters, p.masterVisit(c, t))
	}
	if t := c.active; t != nil && t.visited.IsZero() && (t.busy || !c.masterTried) {
		return
	}
	for _, t := range c.targets {
		if t != c.active && !t.busy && due(t) {
			p.launch(ctx, c, t, p.servers, p.serverVisit(c, t))
		}
	}
}

// A visit calls a server that accepts connections. record runs in the Prober's goroutine, and may be nil.
type visit func(context.Context) (record func(), err error)

// launch runs a visit in its own goroutine, as soon as it gets a token from turns.
func (p *Prober) launch(ctx context.Context, c *cluster, t *target, turns chan struct{}, v visit) {
	t.busy = true
	p.underWay++
	name, origin, answered, barred, brief := t.name, t.origin, t.answered, c.barred(t), c.brief(t)
	p.visits.Go(ctx, func() {
		select {
		case turns <- struct{}{}:
		case <-ctx.Done():
			return
		}
		defer supervisor.Within(ctx, longestCalls)()
		began, record := time.Now(), func() {}
		var f *failure
		idle := false
		if !brief {
			f = p.reach(ctx, c.caller, name, origin)
		}
		if f == nil && barred != nil {
			f = barred
		} else if f == nil {
			found, err := v(ctx)
			if f = p.failureOf(err, answered); found != nil {
				record = found
			}
			idle = hbaserpc.HasClass(err, hbaserpc.ServerNotRunning, hbaserpc.ServerStopped)
			if brief && f != nil { // a firewall also silences the open connection
				f = cmp.Or(p.reach(ctx, c.caller, name, origin), f)
			}
		}
		if <-turns; f != nil && f.kind != hbasemodel.FailureSkipped {
			_ = timeouts.Sleep(ctx, time.Until(began.Add(p.settle))) // ctx is checked below
		}
		p.deliver(ctx, func() {
			t.running = !idle || t.backup // a backup master answers so while it waits
			p.finish(c, t, began, f, record)
		})
	})
}

// deliver passes a result to the Prober's goroutine. It drops it if ctx has ended, which may have caused a failure.
func (p *Prober) deliver(ctx context.Context, record func()) {
	if ctx.Err() != nil {
		return
	}
	select {
	case p.results <- func() { p.underWay--; record() }:
	case <-ctx.Done():
	}
}

// awaitResult records the next result. It returns false if nothing is under way, or if ctx ends.
func (p *Prober) awaitResult(ctx context.Context) bool {
	if p.underWay == 0 {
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
	t.busy, t.visited = false, began
	if c.targets[t.name] != t {
		return
	}
	record()
	c.census.doubtful = c.census.doubtful || f == nil && !t.answers() // it can confirm its regions now
	if c.setFailure(t, f, began); f == nil {
		t.answered, t.refusal = true, nil
	} else if f.pause > 0 {
		t.refusal, t.refused = f.after(t.refusal), began
	}
	if f != nil { // that says more than a delay
		t.delays = trend{}
		c.setFaults(t, &t.delayFaults, nil)
	}
	if t != c.active {
		return
	}
	if t.refusal != nil && c.refusal == nil {
		p.o.Log.Warn().Str("cluster", c.parent).Str("reason", t.refusal.detail).
			Msg("skipping the checks that need a login to HBase")
	}
	if c.masterTried = true; f == nil || t.refusal != nil {
		c.refusal = t.refusal
	}
}

// publish stores new results in the Model.
func (p *Prober) publish() {
	changed := false
	for parent, c := range p.clusters {
		shown, _ := p.o.Model.Probes(parent) // nil if the cluster has just gone
		if shown == c.probes && c.inventory == c.shownInventory {
			continue
		}
		changed = true
		p.o.Model.SetProbes(parent, c.probes)
		if c.inventory != nil && (shown == nil || c.inventory != c.shownInventory) {
			p.o.Model.SetInventory(parent, *c.inventory)
		}
		c.shownInventory = c.inventory
	}
	if changed && p.o.Changed != nil {
		p.o.Changed()
	}
}
