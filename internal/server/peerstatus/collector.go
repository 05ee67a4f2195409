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

const (
	// forgetTimeout is how long a missing server on an external etcd is still listed. There is no member list that
	// says whether it is still expected.
	forgetTimeout = time.Hour
	// topic is the topic of the notes through which the servers find each other.
	topic = "census"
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
	// Members is as in relay.Trust.
	Members *relay.Members
	// Report returns this server's state. It need not fill in Name, Role, and the fields of SetCondition.
	Report func() membership.Member
	// Move, if set, returns the state of the move from ZooKeeper.
	Move func(*membership.Membership) *membership.Move
	// Loads returns this server's load since the given time.
	Loads func(since time.Time) ([]sourceapi.Load, error)
	// Absences returns when this server served no client since the given time.
	Absences func(since time.Time) []incident.Absence
	// Routes holds extra handlers, which other members call with Each.
	Routes map[string]http.Handler
}

// Collector is one server's view of all servers of the quorum.
type Collector struct {
	o        Options
	began    time.Time
	poller   *member.Poller
	client   *http.Client
	story    story
	standing standing
	race     memberstatus.Race // only count uses it

	sessions cache[[]*hbasemodel.Session]
	watches  cache[*hbasemodel.Watches]

	mu      sync.Mutex
	others  map[string]*other  // by name
	names   map[string]string  // by server ID
	asked   []member.PeerState // the others, as of the last round
	posted  bool
	doubted map[string]time.Time // since when each member is present, and does not count
	// traffic holds the other servers' last answers, by name.
	traffic map[string]hbasemodel.Traffic
}

// report is a server's answer to the poll.
type report struct {
	membership.Member
	Causes    membership.Causes    `json:"causes"`
	Clock     time.Time            `json:"clock,omitzero"`
	Delays    *memberstatus.Delays `json:"delays,omitempty"`
	Unreached []string             `json:"unreached,omitempty"`
}

// judged returns r as evidence.
func (r *report) judged(age time.Duration, missed bool) *memberstatus.Report {
	return &memberstatus.Report{Causes: r.Causes, Release: r.Version, Age: age, Missed: missed}
}

// ahead returns how far the clock is at least ahead, given that it was read between two local times.
func (r *report) ahead(from, until time.Time) time.Duration {
	return max(r.Clock.Sub(until), min(r.Clock.Sub(from), 0))
}

// other is the known state of another server.
type other struct {
	card
	id     string
	missed time.Time // since when it is missing; zero while present
	last   report    // its last report
	heard  time.Time // when that came
	silent time.Time // the last poll that it did not answer, or when it became known
}

// New returns a Collector. It knows only this server until Run is called.
func New(o Options) *Collector {
	c := &Collector{o: o, others: map[string]*other{}, names: map[string]string{o.Server.Notes().ID(): o.Name}}
	c.began, c.poller, c.client = time.Now(), o.Backend.Poller, newClient(dialTLS(o.trust()))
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
	running.Go(func() { c.record(ctx) })
	running.Go(func() { member.EverySecond(ctx, c.count) })
	<-ctx.Done()
	c.farewell(ctx)
}

// count asks the other servers for their reports.
func (c *Collector) count(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, timeouts.Answer)
	defer cancel()
	var asking sync.WaitGroup
	defer asking.Wait()
	// A server that starts deletes the notes of those that have no lease at that moment.
	c.posted = c.posted && (c.o.Server.Notes().Posted(topic) || c.o.Server.Health() != nil)
	if !c.posted && c.o.Backend.Kind != backend.KindEmbedded {
		note, _ := json.Marshal(card{c.o.Name, c.o.Address, c.began}) // cannot fail
		c.posted = c.o.Server.Notes().Post(ctx, topic, note) == nil
	}
	live, began := c.readCards(c.o.Server.Notes().Peers(topic)), time.Now()
	if _, full := errors.AsType[fault.NoSpace](c.o.Backend.Trouble()); full && c.o.Address != "" {
		c.presumeCards(c.members())
	}
	asking.Go(func() { c.countTraffic(ctx) })
	if c.o.Backend.Kind == backend.KindMember {
		asking.Go(func() { c.compareTrees(ctx) })
		asking.Go(func() { _, _, _ = c.readStory(ctx) }) // for its losses; the next round tries again
	}
	reports := askAll[report](ctx, c, reportPath)
	ended := time.Now()
	c.compareDelays(reports)
	c.mu.Lock()
	defer c.mu.Unlock()
	c.asked = nil
	for name, o := range c.others {
		r, answered := reports[name]
		if answered {
			r.ClockAheadMs = r.ahead(began, ended).Milliseconds()
			o.last, o.heard = r, ended
		} else {
			o.silent = ended
		}
		switch {
		case answered, o.Address == "" && live[o.id]:
			o.missed = time.Time{}
		case o.missed.IsZero():
			o.missed = began
		case began.Sub(o.missed) > forgetTimeout && !live[o.id]:
			delete(c.others, name)
			delete(c.names, o.id)
			continue
		}
		m := member.PeerState{Member: bootstrap.Member{Name: name}, Since: o.missed}
		if !o.missed.IsZero() {
			m.Problem = "does not answer at " + o.Address
		}
		c.asked = append(c.asked, m)
	}
}

// members returns the members as of the last round. Unless an embedded etcd lists them, they lack this server.
func (c *Collector) members() []member.PeerState {
	if c.poller.Quorum != nil {
		return c.poller.Members()
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.Clone(c.asked)
}

// own returns this server's report.
func (c *Collector) own() membership.Member {
	m := c.o.Report()
	m.Name, m.Role = c.o.Name, membership.MemberFollower
	if host, port, _ := net.SplitHostPort(m.ClientAddress); net.ParseIP(host).IsUnspecified() {
		if reached, _, err := net.SplitHostPort(c.o.Address); err == nil {
			m.ClientAddress = net.JoinHostPort(reached, port)
		}
	}
	if c.leads() {
		m.Role = membership.MemberLeader
	}
	causes := m.Condition.Causes
	if m.Condition.State == membership.Serving && c.comparesTrees() && !c.leads() && !c.standing.proven(time.Now()) {
		causes, m.Problem = causes|membership.Unproven, "has not shown that it has the leader's tree"
	}
	m.SetCondition(memberstatus.Evaluate(memberstatus.Evidence{Report: &memberstatus.Report{Causes: causes}}))
	return m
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
	m, own := &membership.Membership{}, c.own()
	if c.poller.External != nil {
		*m = c.poller.External()
	}
	m.Quorum = c.o.Backend.Identity()
	if c.poller.Quorum == nil {
		m.Members = append(m.Members, own)
	}
	all, now := c.members(), time.Now()
	for _, polled := range all {
		member := c.view(polled, own, now)
		member.Unlisted = polled.Unlisted(all)
		m.Members = append(m.Members, member)
	}
	tally(m, viewpoint{
		embedded: c.o.Backend.Embedded, standby: c.o.Server.Source() != nil,
		healthy: c.o.Server.Health() == nil, suspended: c.o.Server.Suspended() != nil,
	})
	c.explainDoubts(m.Members, now)
	m.Losses = c.withRestores(losses(c.story.last(), append(all, c.poller.Retired()...), now))
	slices.SortFunc(m.Members, func(a, b membership.Member) int { return strings.Compare(a.Name, b.Name) })
	if c.poller.Quorum != nil {
		c.nameCuts(m, now)
	}
	if c.o.Move != nil {
		m.Move = c.o.Move(m)
	}
	return m
}

// explainDoubts sets why, and since when, a member that answers does not count.
func (c *Collector) explainDoubts(counted []membership.Member, now time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	doubted := map[string]time.Time{}
	for i := range counted {
		if m := &counted[i]; m.Condition.State != membership.Down && !m.Up {
			m.Problem, m.Since = cmp.Or(m.Problem, "has no client port"), cmp.Or(c.doubted[m.Name], now)
			doubted[m.Name] = m.Since
		}
	}
	c.doubted = doubted
}

// view judges a member, and converts it to the form in which the API shows it. own is this server's report.
func (c *Collector) view(polled member.PeerState, own membership.Member, now time.Time) membership.Member {
	c.mu.Lock()
	defer c.mu.Unlock()
	var last membership.Member
	var r *memberstatus.Report
	switch o := c.others[polled.Label()]; {
	case polled.Self:
		last, r = own, &memberstatus.Report{Causes: own.Condition.Causes}
	case o == nil:
	case o.Address == "" && o.missed.IsZero(): // it cannot be asked, and it renews its lease
		r = &memberstatus.Report{Missed: true}
	default:
		last, r = o.last.Member, o.last.judged(now.Sub(o.heard), !o.heard.After(o.silent))
	}
	m, condition := last, polled.Judge(r)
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
		m.Problem = fmt.Sprintf("runs %s, which cannot run beside %s (upgrade all members to %s first, or stop all members)",
			last.Version, version.Number, version.Oldest)
	}
	switch {
	case c.poller.Quorum == nil: // the server that writes for all says so itself
	case polled.Leader:
		m.Role = membership.MemberLeader
	case polled.Learner:
		m.Role = membership.MemberLearner
	default:
		m.Role = membership.MemberFollower
	}
	return m
}

// card is the note that a server posts about itself.
type card struct {
	Name, Address string
	// Began is when the server started.
	Began time.Time
}

// readCards reads the notes of the live servers, and returns their IDs. A server that has restarted has two notes for
// a few seconds, and the new one wins. If their order is not known, the one that remains wins in the end.
func (c *Collector) readCards(notes map[string][]byte) (live map[string]bool) {
	live = map[string]bool{}
	var all []*other
	for id, note := range notes {
		live[id] = true
		o := &other{id: id, silent: time.Now()}
		err := json.Unmarshal(note, &o.card)
		if err == nil {
			all = append(all, o)
		}
	}
	slices.SortFunc(all, func(a, b *other) int { return a.Began.Compare(b.Began) })
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, o := range all {
		known := c.others[o.Name]
		if o.Name != c.o.Name && (known == nil || c.names[o.id] == "" || !live[known.id]) {
			c.others[o.Name] = o
		}
		c.names[o.id] = o.Name
	}
	return live
}

// presumeCards stands in for the cards of members that have started while etcd is full, and so cannot post one. Unless
// --relay-listen says otherwise, a member takes questions at its peer port.
func (c *Collector) presumeCards(members []member.PeerState) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, m := range members {
		if m.Greeting != nil && !m.Self && c.others[m.Name] == nil {
			presumed := card{Name: m.Name, Address: m.Greeting.Own()}
			c.others[m.Name] = &other{card: presumed, silent: time.Now()}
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

// compareDelays leaves the clients and the leadership to the other servers while this one is clearly slower.
func (c *Collector) compareDelays(reports map[string]report) {
	var serving []memberstatus.Delays
	size := 1
	for _, m := range c.members() {
		if m.Self || m.Learner {
			continue
		}
		size++
		r := reports[m.Name]
		said := memberstatus.Evaluate(memberstatus.Evidence{Report: r.judged(0, false)})
		if r.Delays != nil && said.State == membership.Serving && !said.Has(membership.NoPort) {
			serving = append(serving, *r.Delays)
		}
	}
	why := c.race.Round(c.delays(), serving, size)
	c.o.Server.StepAside(why)
	if why != nil && c.poller.Quorum != nil {
		c.poller.Quorum.Resign()
	}
}

// unreached returns the servers that this one has been missing for a while.
func (c *Collector) unreached(now time.Time) (names []string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, name := range slices.Sorted(maps.Keys(c.others)) {
		if missed := c.others[name].missed; !missed.IsZero() && now.Sub(missed) > timeouts.Evidence {
			names = append(names, name)
		}
	}
	return names
}

// nameCuts marks each member that cannot reach another one, although both are up. Two such members cannot
// be part of one majority, so the quorum survives one failure less.
func (c *Collector) nameCuts(m *membership.Membership, now time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	steady := func(member membership.Member) bool {
		o := c.others[member.Name]
		return member.Up && o != nil && !member.Condition.Has(membership.MissedRound) && now.Sub(o.silent) > timeouts.Evidence
	}
	reduced := min(m.Survives, max(m.Survives-1, 0))
	for i, from := range m.Members {
		for _, to := range m.Members {
			if steady(from) && steady(to) && slices.Contains(c.others[from.Name].last.Unreached, to.Name) {
				m.Members[i].CutFrom = to.Name
				m.Survives = reduced
			}
		}
	}
}
