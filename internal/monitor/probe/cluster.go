package probe

import (
	"cmp"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/payload"
)

// cluster is a Prober's state for one HBase cluster.
type cluster struct {
	*caller // set while Run or Once runs
	parent  string
	targets map[payload.ServerName]*target
	active  *target // nil if no master is active
	// masterTried means that a visit to an active master has ended. refusal is set if that master refused the login.
	masterTried bool
	refusal     *failure

	master *hbasemodel.MasterProbe
	// known holds the servers that the master counts as live or dead. It is nil unless it has listed live ones.
	known  map[payload.ServerName]bool
	census census
	writes writes
	// coprocessors are from the last reading of the writes.
	coprocessors coprocessors
	// overdue is the address of a server that is slow to answer the reads of an inspection.
	overdue string
	spared  spared
	// failedOn has the regions whose reads have failed, each with its server at that time.
	failedOn map[regionKey]payload.ServerName
	// changed means that probes is out of date.
	changed bool

	// These values are immutable: an update replaces the pointer.
	probes                    *hbasemodel.Probes
	inventory, shownInventory *hbasemodel.Inventory
}

// target is a live server.
type target struct {
	name    payload.ServerName
	backup  bool
	session hbasemodel.SessionID
	// since is when the server got its role. epoch identifies a master's term.
	since  time.Time
	epoch  int64
	origin netip.Addr // the last known source of its connection to the quorum

	busy     bool      // a visit is under way
	visited  time.Time // when the last visit began
	answered bool      // it has answered at least one call
	running  bool      // at the last visit, it was neither starting nor stopping
	failure  *hbasemodel.ProbeFailure
	// refusal is why the server refused the last login, and refused is when.
	refusal *failure
	refused time.Time
	// denied holds the methods that the master does not allow hquorum to call. Only the goroutine of a visit uses it.
	denied map[string]bool
	// delays follows the slow answers. delayFaults is immutable.
	delays      trend
	timed       survey
	delayFaults []hbasemodel.ServerFault

	// The rest is for region servers. counters are from the last full visit, and suspected is what they have shown.
	fullyVisited time.Time
	web          *webPort
	counters     counters
	suspected    bool
	inspected    survey
	inspection   inspection
	// These are immutable.
	visitFaults, inspectionFaults []hbasemodel.ServerFault
}

// answers reports whether the last visit to the server has succeeded.
func (t *target) answers() bool { return t.answered && t.failure == nil }

// silent reports whether the server has left the last visit unanswered.
func (t *target) silent() bool { return t.failure != nil && t.failure.Kind == hbasemodel.FailureSilent }

// those returns the set of servers that have a property.
func (c *cluster) those(has func(*target) bool) map[payload.ServerName]bool {
	all := make(map[payload.ServerName]bool, len(c.targets))
	for name, t := range c.targets {
		all[name] = has(t)
	}
	return all
}

// masterAnswers reports whether c.master is the answer of the active master, and that master still answers.
func (c *cluster) masterAnswers() bool {
	return c.active != nil && c.active.answers() && c.master != nil && c.master.Epoch == c.active.epoch
}

// findServers updates a cluster's targets from the Model. It ignores znodes without a session, which no process owns.
func (p *Prober) findServers(c *cluster) {
	masters, err := p.o.Model.Masters(c.parent)
	if err != nil {
		return
	}
	servers, err := p.o.Model.RegionServers(c.parent)
	if err != nil {
		return
	}
	live := make(map[payload.ServerName]bool, len(c.targets))
	add := func(name payload.ServerName, o hbasemodel.Origin, backup bool) *target {
		if name.Host == "" || o.Session == 0 && !o.Hidden || live[name] {
			return nil
		}
		t := c.targets[name]
		if live[name] = true; t == nil {
			t = &target{name: name, denied: map[string]bool{}, failure: c.inherited(name)}
			t.inherit(c.probes)
			c.targets[name] = t
		}
		t.session, t.since, t.epoch, t.backup = o.Session, o.Ctime, o.Czxid, backup
		return t
	}
	if c.active = nil; masters.Active != nil {
		c.active = add(masters.Active.Server, masters.Active.Origin, false)
	}
	if found, err := p.o.Model.Cluster(c.parent); err == nil && masters.Active != nil {
		c.coprocessors.none = masters.Active.Go && !found.Java
	}
	for _, b := range masters.Backups {
		add(b.Server, b.Origin, true)
	}
	for _, r := range servers.Rows {
		t := add(r.Server, r.Origin, false)
		if t != nil && t.web == nil {
			t.web = &webPort{server: t.name, number: r.InfoPort, hidden: r.Origin.Hidden}
		}
	}
	for name, t := range c.targets {
		if !live[name] {
			p.forget(c, t)
		}
	}
}

// inherited returns the failure that another member found for a server before this member took over, or nil.
func (c *cluster) inherited(name payload.ServerName) *hbasemodel.ProbeFailure {
	if c.probes == nil {
		return nil
	}
	compare := func(f hbasemodel.ProbeFailure, s payload.ServerName) int { return compareNames(f.Server, s) }
	at, found := slices.BinarySearchFunc(c.probes.Failures, name, compare)
	if !found {
		return nil
	}
	return &c.probes.Failures[at]
}

func compareNames(a, b payload.ServerName) int {
	return cmp.Or(strings.Compare(a.Host, b.Host), cmp.Compare(a.Port, b.Port), cmp.Compare(a.StartCode, b.StartCode))
}

func (p *Prober) forget(c *cluster, t *target) {
	delete(c.targets, t.name)
	c.changed, c.census.doubtful = true, true
	for name := range c.targets {
		if name.SameAddress(t.name) { // a later process at that address uses the connection
			return
		}
	}
	c.routes.Delete(t.name.Address())
	c.rpc.Forget(t.name.Address())
	c.patient.Forget(t.name.Address())
}

func (p *Prober) forgetServers(c *cluster) {
	for _, t := range c.targets {
		p.forget(c, t)
	}
	c.active = nil
}

// barred returns why hquorum must not log in to a server now, or nil if it may.
func (c *cluster) barred(t *target) *failure {
	if t.refusal != nil && time.Since(t.refused) < t.refusal.pause {
		return skipped(t.refusal.detail)
	}
	if t != c.active && c.refusal != nil {
		return skipped(c.refusal.detail)
	}
	return nil
}

// setFailure records the outcome of a visit that began at the given time. f is nil if the visit succeeded.
func (c *cluster) setFailure(t *target, f *failure, at time.Time) {
	was := t.failure
	if t.failure = nil; f != nil {
		if was != nil && was.Kind == f.kind {
			at = was.Since
		}
		t.failure = &hbasemodel.ProbeFailure{Server: t.name, Kind: f.kind, Detail: f.detail, Since: at}
	}
	c.changed = c.changed || (was == nil) != (f == nil) || f != nil && *was != *t.failure
}

// answeredSince returns the time of the oldest among the servers' last visits, or zero if one of those has failed.
func (c *cluster) answeredSince() (since time.Time) {
	for _, t := range c.targets {
		if !t.answers() || !t.running {
			return time.Time{}
		}
		if since.IsZero() || t.visited.Before(since) {
			since = t.visited
		}
	}
	return since
}

// compile brings c.probes up to date.
func (c *cluster) compile() {
	if !c.changed {
		return
	}
	p := &hbasemodel.Probes{
		Master: c.master, Census: c.census.result, Strays: c.census.strays, Unread: c.census.unread,
		Hung: c.writes.hung, HungUnknown: c.writes.unknown, Answered: c.answeredSince(),
	}
	if c.masterAnswers() {
		p.Requests = c.writes.requests
	}
	if c.overdue != "" && p.Census != nil {
		p.Census = new(*p.Census)
		p.Census.Unconfirmed = cmp.Or(p.Census.Unconfirmed, c.overdue+" is slow to answer hquorum's reads")
	}
	for _, t := range c.targets {
		if t.failure != nil {
			p.Failures = append(p.Failures, *t.failure)
		}
	}
	slices.SortFunc(p.Failures, func(a, b hbasemodel.ProbeFailure) int { return compareNames(a.Server, b.Server) })
	p.LeftAlone = c.leftAlone()
	p.Faults, p.FaultsOmitted = c.faults(p.LeftAlone)
	c.probes, c.changed = p, false
}
