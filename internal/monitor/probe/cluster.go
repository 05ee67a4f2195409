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

// cluster is a Prober's state for one HBase cluster. Only the Prober's goroutine writes its fields. The goroutines of
// visits and readings use only caller, and copies of the rest.
type cluster struct {
	*caller // set while Run or Once runs
	parent  string
	targets map[payload.ServerName]*target
	active  *target // nil if no master is active
	// masterTried means that a visit to an active master has ended. loginRefusal is set if that master refused the
	// login.
	masterTried  bool
	loginRefusal *failure

	master *hbasemodel.MasterProbe
	// masterKnows has the servers that the master lists as live or dead. It is nil unless the master has listed live
	// ones.
	masterKnows map[payload.ServerName]bool
	regionCheck regionCheck
	writes      writeCheck
	// digest and coprocessors come from the last reading of the write check.
	digest       digest
	coprocessors coprocessors
	// overdueServer is the address of a server that is slow to answer the reads of an inspection, or "".
	overdueServer string
	skippedTables skippedTables
	// failedOn has the regions whose reads have failed, each with the server that hosted it then.
	failedOn map[regionKey]payload.ServerName
	// changed means that probes is out of date.
	changed bool

	// probes and inventory are the latest results, and publishedInventory is the last inventory given to the Model. The
	// values are immutable, so publish detects a change by comparing the pointers.
	probes                        *hbasemodel.Probes
	inventory, publishedInventory *hbasemodel.Inventory
}

// target is a live master or region server. Only the Prober's goroutine writes its fields.
type target struct {
	name    payload.ServerName
	backup  bool
	session hbasemodel.SessionID
	// since is when the server got its role. epoch identifies a master's term.
	since  time.Time
	epoch  int64
	origin netip.Addr // the last known source of its connection to the quorum

	visiting    bool      // a visit is in flight
	lastVisitAt time.Time // when the last visit began
	hasAnswered bool      // it has answered at least one call
	running     bool      // at the last visit, it was neither starting nor stopping
	failure     *hbasemodel.ProbeFailure
	// loginRefusal is why the server refused the last login, and loginRefusedAt is when.
	loginRefusal   *failure
	loginRefusedAt time.Time
	// deniedMethods has the methods that the master does not allow hquorum to call. Only the goroutine of a visit uses
	// the map, and a server has at most one visit in flight.
	deniedMethods map[string]bool
	// delays tracks slow responses, and pingSchedule the extra pings that they cause. delayFaults is immutable.
	delays       trend
	pingSchedule schedule
	delayFaults  []hbasemodel.ServerFault

	// The remaining fields are for region servers, and web is nil for a master. counters are from the last full visit,
	// and countersSuspicious means that they showed failed or slow calls.
	lastFullVisitAt    time.Time
	web                *webPort
	counters           counters
	countersSuspicious bool
	inspectionSchedule schedule
	inspection         inspection
	// The elements of these slices never change: an update replaces the slice.
	visitFaults, inspectionFaults []hbasemodel.ServerFault
}

// isResponsive reports whether the last visit to the server has succeeded.
func (t *target) isResponsive() bool { return t.hasAnswered && t.failure == nil }

// isSilent reports whether, at the last visit, the server accepted a connection but did not answer.
func (t *target) isSilent() bool {
	return t.failure != nil && t.failure.Kind == hbasemodel.FailureSilent
}

// serversWhere returns, for each server, whether has is true for it.
func (c *cluster) serversWhere(has func(*target) bool) map[payload.ServerName]bool {
	all := make(map[payload.ServerName]bool, len(c.targets))
	for name, t := range c.targets {
		all[name] = has(t)
	}
	return all
}

// masterAnswers reports whether c.master comes from the master that is active now, and that master is still responsive.
func (c *cluster) masterAnswers() bool {
	return c.active != nil && c.active.isResponsive() && c.master != nil && c.master.Epoch == c.active.epoch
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
			t = &target{name: name, deniedMethods: map[string]bool{}, failure: c.inheritedFailure(name)}
			t.inheritFaults(c.probes)
			c.targets[name] = t
		}
		t.session, t.since, t.epoch, t.backup = o.Session, o.Ctime, o.Czxid, backup
		return t
	}
	if c.active = nil; masters.Active != nil {
		c.active = add(masters.Active.Server, masters.Active.Origin, false)
	}
	if found, err := p.o.Model.Cluster(c.parent); err == nil && masters.Active != nil {
		c.coprocessors.goServers = masters.Active.Go && !found.Java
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

// inheritedFailure returns the failure that another member found for a server before this member took over, or nil.
func (c *cluster) inheritedFailure(name payload.ServerName) *hbasemodel.ProbeFailure {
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
	c.changed, c.regionCheck.needsRecheck = true, true
	for name := range c.targets {
		if name.SameAddress(t.name) { // a later process at that address uses the connection
			return
		}
	}
	c.routes.Delete(t.name.Address())
	c.rpc.Forget(t.name.Address())
	c.slowRPC.Forget(t.name.Address())
}

func (p *Prober) forgetServers(c *cluster) {
	for _, t := range c.targets {
		p.forget(c, t)
	}
	c.active = nil
}

// loginBackoff returns why hquorum must not log in to a server now, or nil if it may.
func (c *cluster) loginBackoff(t *target) *failure {
	if t.loginRefusal != nil && time.Since(t.loginRefusedAt) < t.loginRefusal.pause {
		return skipped(t.loginRefusal.detail)
	}
	if t != c.active && c.loginRefusal != nil {
		return skipped(c.loginRefusal.detail)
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
		if !t.isResponsive() || !t.running {
			return time.Time{}
		}
		if since.IsZero() || t.lastVisitAt.Before(since) {
			since = t.lastVisitAt
		}
	}
	return since
}

// buildResults brings c.probes up to date.
func (c *cluster) buildResults() {
	if !c.changed {
		return
	}
	p := &hbasemodel.Probes{
		Master: c.master, Census: c.regionCheck.result, Strays: c.regionCheck.strays,
		Unread: c.regionCheck.unreadReason, Hung: c.writes.hung, HungUnknown: c.writes.unknownReason,
		Answered: c.answeredSince(), Uncounted: !c.mayReadCounters,
	}
	if c.masterAnswers() {
		p.Reports = c.digest.result
	}
	if c.overdueServer != "" && p.Census != nil {
		p.Census = new(*p.Census)
		p.Census.Unconfirmed = cmp.Or(p.Census.Unconfirmed, c.overdueServer+" is slow to answer hquorum's reads")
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
