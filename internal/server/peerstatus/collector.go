package peerstatus

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/hquorum/hquorum/api/membership"
	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/backend"
	"github.com/hquorum/hquorum/internal/base/timeouts"
	"github.com/hquorum/hquorum/internal/base/version"
	"github.com/hquorum/hquorum/internal/etcd/bootstrap"
	"github.com/hquorum/hquorum/internal/hbase/sourceapi"
	"github.com/hquorum/hquorum/internal/member"
	"github.com/hquorum/hquorum/internal/memberstatus"
	"github.com/hquorum/hquorum/internal/monitor/incident"
	"github.com/hquorum/hquorum/internal/storage/fault"
	"github.com/hquorum/hquorum/internal/zkserver"
	"github.com/hquorum/hquorum/internal/zkserver/relay"
)

// This file finds the other servers through their announcements, polls their status once a second, and combines the
// results into a membership.Membership. It also makes this server step aside while it is much slower than the others.

const (
	// forgetTimeout is how long a missing server on an external etcd is still listed. No member list shows whether it
	// is still expected.
	forgetTimeout = time.Hour
	// noteTopic is the topic of the notes through which the servers find each other.
	noteTopic = "census"
)

// Options configures a Collector.
type Options struct {
	Server  *zkserver.Server
	Backend *backend.Backend
	Keys    Keys
	// Own provides the sessions and watches of this server's own clients.
	Own sourceapi.TrafficRecorder
	// Name is this server's name. Address is where the others reach Listener. Address and Listener are unset if the
	// server has no such port.
	Name, Address string
	Listener      net.Listener
	// Members is used as relay.Trust.Members.
	Members *relay.Members
	// Report returns this server's state. It need not fill in Name, Role, and the fields of SetCondition.
	Report func() membership.Member
	// Move, if set, returns the state of the move from ZooKeeper.
	Move func(*membership.Membership) *membership.Move
	// Watchers returns a page of the watches of this server's own clients.
	Watchers func(context.Context, sourceapi.WatchQuery) (sourceapi.WatchPage, error)
	// Loads returns this server's load since the given time.
	Loads func(since time.Time) ([]sourceapi.Load, error)
	// Absences returns when this server served no client since the given time.
	Absences func(since time.Time) []incident.Absence
	// Reports returns the current reports of a cluster's region servers, or nil.
	Reports func(parent string) *hbasemodel.Reports
	// Routes holds extra handlers, which other members call with Each.
	Routes map[string]http.Handler
}

// Collector is one server's view of all servers of the quorum.
type Collector struct {
	// These fields do not change after New.
	o         Options
	startedAt time.Time
	poller    *member.Poller
	client    *http.Client

	// Each of these fields has its own mutex.
	eventLog eventLog
	tree     treeState
	sessions cache[[]*hbasemodel.Session]
	watches  cache[*hbasemodel.Watches]

	// Only the goroutine that calls poll uses these fields.
	race   memberstatus.AsideTracker
	posted bool // this server's announcement is believed to be in the store

	// mu guards the fields below, and the values in peers.
	mu sync.Mutex
	// peers holds the other servers by name, and never this one. Only poll changes it, names and polled.
	peers  map[string]*peer
	names  map[string]string  // by server ID; includes this server
	polled []member.PeerState // the other servers, as of the last round
	// uncountedSince holds, by name, since when a member responds but does not count as up. Membership updates it.
	uncountedSince map[string]time.Time
	// traffic holds the other servers' last responses, by name.
	traffic map[string]hbasemodel.Traffic
}

// report is a server's response to the poll.
type report struct {
	membership.Member
	Causes    membership.Causes    `json:"causes"`
	Clock     time.Time            `json:"clock,omitzero"`
	Delays    *memberstatus.Delays `json:"delays,omitempty"`
	Unreached []string             `json:"unreached,omitempty"`
}

// evidence converts r to the input of memberstatus.Evaluate. missed means that the server did not respond to the last
// poll.
func (r *report) evidence(age time.Duration, missed bool) *memberstatus.Report {
	return &memberstatus.Report{Causes: r.Causes, Release: r.Version, Age: age, Missed: missed}
}

// ahead returns by at least how much the server's clock is ahead of the local one, given that it was read between the
// local times from and until. The result is negative if the clock is behind.
func (r *report) ahead(from, until time.Time) time.Duration {
	return max(r.Clock.Sub(until), min(r.Clock.Sub(from), 0))
}

// peer is the known state of another server.
type peer struct {
	announcement
	id            string
	missingSince  time.Time // since when it is missing; zero while present
	lastReport    report    // its last report
	lastReportAt  time.Time // when that report arrived
	lastFailureAt time.Time // the last poll that it missed, or when it became known
}

// New returns a Collector. It knows only this server until Run is called.
func New(o Options) *Collector {
	c := &Collector{o: o, peers: map[string]*peer{}, names: map[string]string{o.Server.Notes().ID(): o.Name}}
	c.startedAt, c.poller, c.client = time.Now(), o.Backend.Poller, newClient(dialTLS(o.trust()))
	return c
}

// Run asks the other servers, and answers their requests, until ctx ends.
func (c *Collector) Run(ctx context.Context) {
	var running sync.WaitGroup
	defer running.Wait()
	defer c.client.CloseIdleConnections()
	if c.o.Listener != nil {
		running.Go(func() { c.serve(ctx) })
	}
	running.Go(func() { c.recordEvents(ctx) })
	running.Go(func() { member.EverySecond(ctx, c.poll) })
	<-ctx.Done()
	c.recordStop(ctx)
}

// poll asks the other servers for their reports.
func (c *Collector) poll(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, timeouts.ResponseTimeout)
	defer cancel()
	var asking sync.WaitGroup
	defer asking.Wait()
	// A starting server deletes the notes of servers that have no lease at that moment, so check for our own.
	c.posted = c.posted && (c.o.Server.Notes().Posted(noteTopic) || c.o.Server.Health() != nil)
	if !c.posted && c.o.Backend.Kind != backend.KindEmbedded {
		note, _ := json.Marshal(announcement{c.o.Name, c.o.Address, c.startedAt}) // cannot fail
		c.posted = c.o.Server.Notes().Post(ctx, noteTopic, note) == nil
	}
	live, began := c.readAnnouncements(c.o.Server.Notes().Peers(noteTopic)), time.Now()
	if _, full := errors.AsType[fault.NoSpace](c.o.Backend.Trouble()); full && c.o.Address != "" {
		c.presumeAnnouncements(c.members())
	}
	asking.Go(func() { c.pollTraffic(ctx) })
	if c.o.Backend.Kind == backend.KindMember {
		asking.Go(func() { c.compareTrees(ctx) })
		asking.Go(func() { _, _, _ = c.readEventLog(ctx) }) // for its losses; the next round tries again
	}
	reports := askAll[report](ctx, c, reportPath)
	ended := time.Now()
	c.compareDelays(reports)
	c.mu.Lock()
	defer c.mu.Unlock()
	c.polled = nil
	for name, o := range c.peers {
		r, answered := reports[name]
		if answered {
			r.ClockAheadMs = r.ahead(began, ended).Milliseconds()
			o.lastReport, o.lastReportAt = r, ended
		} else {
			o.lastFailureAt = ended
		}
		switch {
		case answered, o.Address == "" && live[o.id]:
			o.missingSince = time.Time{}
		case o.missingSince.IsZero():
			o.missingSince = began
		case began.Sub(o.missingSince) > forgetTimeout && !live[o.id]:
			delete(c.peers, name)
			delete(c.names, o.id)
			continue
		}
		m := member.PeerState{Member: bootstrap.Member{Name: name}, Since: o.missingSince}
		if !o.missingSince.IsZero() {
			m.Problem = "does not answer at " + o.Address
		}
		c.polled = append(c.polled, m)
	}
}

// members returns the members as of the last round. The list includes this server only if it comes from an embedded
// etcd.
func (c *Collector) members() []member.PeerState {
	if c.poller.Quorum != nil {
		return c.poller.Members()
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.Clone(c.polled)
}

// ownReport returns this server's report.
func (c *Collector) ownReport() membership.Member {
	m := c.o.Report()
	m.Name, m.Role = c.o.Name, membership.MemberFollower
	m.ClientAddress, m.AdminAddress = c.reachable(m.ClientAddress), c.reachable(m.AdminAddress)
	if c.leads() {
		m.Role = membership.MemberLeader
	}
	causes := m.Condition.Causes
	if m.Condition.State == membership.Serving && c.comparesTrees() && !c.leads() && !c.tree.isConfirmed(time.Now()) {
		causes, m.Problem = causes|membership.Unproven, "has not shown that it has the leader's tree"
	}
	m.SetCondition(memberstatus.Evaluate(memberstatus.Evidence{Report: &memberstatus.Report{Causes: causes}}))
	return m
}

// reachable replaces the wildcard in an address with the host at which the other members reach this server.
func (c *Collector) reachable(address string) string {
	host, port, _ := net.SplitHostPort(address)
	if reached, _, err := net.SplitHostPort(c.o.Address); err == nil && net.ParseIP(host).IsUnspecified() {
		return net.JoinHostPort(reached, port)
	}
	return address
}

// leads reports whether this server's etcd is the leader. With an external etcd, it reports whether this server
// writes for all.
func (c *Collector) leads() bool {
	if c.o.Backend.Kind == backend.KindMember {
		return c.o.Backend.Leads()
	}
	return c.o.Backend.Embedded || c.o.Server.Writer().Here
}

// MemberName implements monitor.PeerStatus.
func (c *Collector) MemberName(id string) string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.names[id]
}

// Membership implements monitor.PeerStatus.
func (c *Collector) Membership() *membership.Membership {
	m, own := &membership.Membership{}, c.ownReport()
	if c.poller.External != nil {
		*m = c.poller.External()
	}
	m.Quorum = c.o.Backend.Identity()
	if c.poller.Quorum == nil {
		m.Members = append(m.Members, own)
	}
	all, now := c.members(), time.Now()
	for _, polled := range all {
		member := c.describeMember(polled, own, now)
		member.Unlisted = polled.Unlisted(all)
		m.Members = append(m.Members, member)
	}
	countMembers(m, viewpoint{
		embedded: c.o.Backend.Embedded, standby: c.o.Server.Source() != nil,
		healthy: c.o.Server.Health() == nil, suspended: c.o.Server.Suspended() != nil,
	})
	c.explainUncounted(m.Members, now)
	m.Losses = c.withRestores(losses(c.eventLog.last(), append(all, c.poller.Retired()...), now))
	slices.SortFunc(m.Members, func(a, b membership.Member) int { return strings.Compare(a.Name, b.Name) })
	if c.poller.Quorum != nil {
		c.markPartitions(m, now)
	}
	if c.o.Move != nil {
		m.Move = c.o.Move(m)
	}
	return m
}

// explainUncounted sets Problem and Since for each member that responds but does not count as up.
func (c *Collector) explainUncounted(counted []membership.Member, now time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	doubted := map[string]time.Time{}
	for i := range counted {
		if m := &counted[i]; m.Condition.State != membership.Down && !m.Up {
			m.Problem, m.Since = cmp.Or(m.Problem, "has no client port"), cmp.Or(c.uncountedSince[m.Name], now)
			doubted[m.Name] = m.Since
		}
	}
	c.uncountedSince = doubted
}

// describeMember evaluates a member, and converts it to the form in which the API shows it. own is this server's
// report.
func (c *Collector) describeMember(polled member.PeerState, own membership.Member, now time.Time) membership.Member {
	c.mu.Lock()
	defer c.mu.Unlock()
	var last membership.Member
	var r *memberstatus.Report
	switch o := c.peers[polled.Label()]; {
	case polled.Self:
		last, r = own, &memberstatus.Report{Causes: own.Condition.Causes}
	case o == nil:
	case o.Address == "" && o.missingSince.IsZero(): // it cannot be polled, but it renews its lease
		r = &memberstatus.Report{Missed: true}
	default:
		last = o.lastReport.Member
		r = o.lastReport.evidence(now.Sub(o.lastReportAt), !o.lastReportAt.After(o.lastFailureAt))
	}
	m, condition := last, polled.Evaluate(r)
	if condition.State == membership.Down || condition.Has(membership.MissedRound) {
		m = membership.Member{Role: membership.MemberFollower, Since: polled.Since, Problem: last.Problem}
	}
	m.Name, m.PeerPortOpen = polled.Label(), polled.Open
	switch m.SetCondition(condition); {
	case condition.State == membership.Down:
		m.Problem = polled.Problem
	case condition.Has(membership.DatabaseHangs):
		m.Problem = "hangs, because its database is locked"
	case condition.Has(membership.Unheard):
		m.Problem = "serves no clients yet"
	case condition.Has(membership.Stale):
		m.Problem = "does not report that it serves clients"
	case condition.Has(membership.TooOld):
		m.Problem = fmt.Sprintf(
			"runs %s, which cannot run beside %s (upgrade all members to %s first, or stop all members)",
			last.Version, version.Number, version.Oldest)
	}
	switch {
	case c.poller.Quorum == nil: // the server that writes for all reports that role itself
	case polled.Leader:
		m.Role = membership.MemberLeader
	case polled.Learner:
		m.Role = membership.MemberLearner
	default:
		m.Role = membership.MemberFollower
	}
	return m
}

// announcement is the note that a server posts about itself.
type announcement struct {
	Name, Address string
	// Began is when the server started.
	Began time.Time
}

// readAnnouncements reads the announcements of the live servers, and returns their IDs. A server that has restarted has
// two announcements for a few seconds, and the newer one wins. If their order is not known, the one that remains wins
// in the end.
func (c *Collector) readAnnouncements(notes map[string][]byte) (live map[string]bool) {
	live = map[string]bool{}
	var all []*peer
	for id, note := range notes {
		live[id] = true
		o := &peer{id: id, lastFailureAt: time.Now()}
		err := json.Unmarshal(note, &o.announcement)
		if err == nil {
			all = append(all, o)
		}
	}
	slices.SortFunc(all, func(a, b *peer) int { return a.Began.Compare(b.Began) })
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, o := range all {
		known := c.peers[o.Name]
		if o.Name != c.o.Name && (known == nil || c.names[o.id] == "" || !live[known.id]) {
			c.peers[o.Name] = o
		}
		c.names[o.id] = o.Name
	}
	return live
}

// presumeAnnouncements makes up the announcements of members that have started while etcd is full, and so cannot post
// one. It assumes that they accept requests at their peer ports, as they do unless --relay-listen is set.
func (c *Collector) presumeAnnouncements(members []member.PeerState) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, m := range members {
		if m.Handshake != nil && !m.Self && c.peers[m.Name] == nil {
			presumed := announcement{Name: m.Name, Address: m.Handshake.Own()}
			c.peers[m.Name] = &peer{announcement: presumed, lastFailureAt: time.Now()}
		}
	}
}

// delays returns this server's recent delays.
func (c *Collector) delays() (d memberstatus.Delays) {
	d.Process, d.Store = c.o.Server.Delays()
	if c.poller.Quorum != nil {
		d.Disk = c.poller.Quorum.DiskDelays()
	}
	return d
}

// compareDelays makes this server give up its clients and the leadership while it is clearly slower than the others.
func (c *Collector) compareDelays(reports map[string]report) {
	var serving []memberstatus.Delays
	size := 1
	for _, m := range c.members() {
		if m.Self || m.Learner {
			continue
		}
		size++
		r := reports[m.Name]
		condition := memberstatus.Evaluate(memberstatus.Evidence{Report: r.evidence(0, false)})
		if r.Delays != nil && condition.State == membership.Serving && !condition.Has(membership.NoPort) {
			serving = append(serving, *r.Delays)
		}
	}
	why := c.race.Evaluate(c.delays(), serving, size)
	c.o.Server.StepAside(why)
	if why != nil && c.poller.Quorum != nil {
		c.poller.Quorum.Resign()
	}
}

// unreached returns the servers that have been missing for longer than timeouts.ResponseTTL.
func (c *Collector) unreached(now time.Time) (names []string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, name := range slices.Sorted(maps.Keys(c.peers)) {
		if missed := c.peers[name].missingSince; !missed.IsZero() && now.Sub(missed) > timeouts.ResponseTTL {
			names = append(names, name)
		}
	}
	return names
}

// markPartitions marks each member that cannot reach another one, although both are up. Two such members cannot
// be part of one majority, so the quorum survives one failure less.
func (c *Collector) markPartitions(m *membership.Membership, now time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	steady := func(member membership.Member) bool {
		o := c.peers[member.Name]
		return member.Up && o != nil && !member.Condition.Has(membership.MissedRound) &&
			now.Sub(o.lastFailureAt) > timeouts.ResponseTTL
	}
	reduced := min(m.Survives, max(m.Survives-1, 0))
	for i, from := range m.Members {
		for _, to := range m.Members {
			if steady(from) && steady(to) && slices.Contains(c.peers[from.Name].lastReport.Unreached, to.Name) {
				m.Members[i].CutFrom = to.Name
				m.Survives = reduced
			}
		}
	}
}
