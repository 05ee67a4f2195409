package census

import (
	"cmp"
	"context"
	"encoding/json"
	"maps"
	"net"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/hquorum/hquorum/backend"
	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/base/pause"
	"github.com/hquorum/hquorum/internal/shim/relay"
	"github.com/hquorum/hquorum/shim"
)

const (
	pollInterval = time.Second
	// forgetTimeout is how long a missing server on an external etcd is still listed. There is no member list that
	// says whether it is still expected.
	forgetTimeout = time.Hour
	// topic is the topic of the notes through which the servers find each other.
	topic = "census"
)

// Options configures a Census.
type Options struct {
	Server  *shim.Server
	Backend *backend.Backend
	Keys    Keys
	// Own provides the sessions and watches of this server's own clients.
	Own hbasemodel.Quorum
	// Name is this server's name. Address is where the others reach Listener. Address and Listener are unset if the
	// server has no such port.
	Name, Address string
	Listener      net.Listener
	// Members is as in relay.Trust.
	Members *relay.Members
	// Report returns this server's state. It need not fill in Name, Role and Up.
	Report func() hbasemodel.Member
	// Loads returns this server's load since the given time.
	Loads func(since time.Time) ([]hbasemodel.Load, error)
	// Routes holds extra handlers, which other members call with Each.
	Routes map[string]http.Handler
}

// Census is one server's view of all servers of the quorum.
type Census struct {
	o      Options
	client *http.Client
	story  story

	sessions cache[[]*hbasemodel.Session]
	watches  cache[*hbasemodel.Watches]

	mu     sync.Mutex
	others map[string]*other // by name
	names  map[string]string // by server ID
	etcd   []hbasemodel.EtcdMember
	posted bool
	// traffic holds the other servers' last answers, by name.
	traffic map[string]hbasemodel.Traffic
}

// card is the note that a server posts about itself.
type card struct{ Name, Address string }

// other is the known state of another server.
type other struct {
	card
	id     string
	report *hbasemodel.Member // nil if it did not answer the last poll
	missed time.Time          // since when it is missing; zero while present
}

// New returns a Census. It knows only this server until Run is called.
func New(o Options) *Census {
	c := &Census{o: o, others: map[string]*other{}, names: map[string]string{o.Server.Notes().ID(): o.Name}}
	c.client = c.newClient()
	return c
}

// Run polls the other servers and answers their requests, until ctx ends.
func (c *Census) Run(ctx context.Context) {
	var running sync.WaitGroup
	defer running.Wait()
	defer c.client.CloseIdleConnections()
	if c.o.Listener != nil {
		running.Go(func() { c.serve(ctx) })
	}
	running.Go(func() { c.record(ctx) })
	for {
		c.count(ctx)
		if pause.For(ctx, pollInterval) != nil {
			return
		}
	}
}

// count polls the other servers once.
func (c *Census) count(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, answerTimeout)
	defer cancel()
	var asking sync.WaitGroup
	defer asking.Wait()
	if !c.o.Backend.Embedded {
		asking.Go(func() { c.countEtcd(ctx) })
	}
	if !c.posted && c.o.Backend.Kind != backend.KindEmbedded {
		note, _ := json.Marshal(card{c.o.Name, c.o.Address}) // two strings cannot fail
		c.posted = c.o.Server.Notes().Post(ctx, topic, note) == nil
	}
	live, began := c.readCards(), time.Now()
	asking.Go(func() { c.countTraffic(ctx) })
	reports := askAll[*hbasemodel.Member](ctx, c, reportPath)
	c.mu.Lock()
	defer c.mu.Unlock()
	for name, o := range c.others {
		o.report = reports[name]
		switch {
		case o.report != nil, o.Address == "" && live[o.id]:
			o.missed = time.Time{}
		case o.missed.IsZero():
			o.missed = began
		case began.Sub(o.missed) > forgetTimeout && !live[o.id]:
			delete(c.others, name)
			delete(c.names, o.id)
		}
	}
}

// readCards reads the notes of the live servers, and returns their IDs. A killed server counts as alive for a few
// seconds, so if two servers have the same name, the new one wins.
func (c *Census) readCards() (live map[string]bool) {
	notes := c.o.Server.Notes().Peers(topic)
	c.mu.Lock()
	defer c.mu.Unlock()
	live = map[string]bool{}
	for id, note := range notes {
		var from card
		if live[id] = true; json.Unmarshal(note, &from) != nil || c.names[id] != "" {
			continue
		}
		if c.names[id] = from.Name; from.Name != c.o.Name {
			c.others[from.Name] = &other{card: from, id: id}
		}
	}
	return live
}

func (c *Census) countEtcd(ctx context.Context) {
	var all []hbasemodel.EtcdMember
	for _, f := range c.o.Backend.Databases(ctx) {
		m := hbasemodel.EtcdMember{Endpoint: f.Endpoint, Up: f.Err == nil}
		if !m.Up {
			m.Problem = "does not answer"
		}
		all = append(all, m)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.etcd = all
}

// own returns this server's report.
func (c *Census) own() hbasemodel.Member {
	m := c.o.Report()
	m.Name, m.Up, m.Role = c.o.Name, true, hbasemodel.MemberFollower
	if c.leads() {
		m.Role = hbasemodel.MemberLeader
	}
	return m
}

// leads reports whether this server's etcd is the leader. With an external etcd, it reports whether this server
// writes for all.
func (c *Census) leads() bool {
	if c.o.Backend.Kind == backend.KindMember {
		return c.o.Backend.Leads()
	}
	return c.o.Backend.Embedded || c.o.Server.Writer().Here
}

// MemberName implements lookout.Census.
func (c *Census) MemberName(id string) string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.names[id]
}

// Membership implements lookout.Census.
func (c *Census) Membership() *hbasemodel.Membership {
	byName := map[string]hbasemodel.Member{c.o.Name: c.own()}
	c.mu.Lock()
	m := &hbasemodel.Membership{Quorum: c.o.Backend.Identity(), Etcd: c.etcd}
	for name, o := range c.others {
		byName[name] = o.member()
	}
	c.mu.Unlock()
	if c.o.Backend.Kind == backend.KindMember {
		m.Members = fromPresence(c.o.Backend.Presence(), byName)
	} else {
		m.Members = slices.Collect(maps.Values(byName))
	}
	slices.SortFunc(m.Members, func(a, b hbasemodel.Member) int { return strings.Compare(a.Name, b.Name) })
	m.Survives = survives(m, c.o.Backend.Embedded)
	return m
}

func (o *other) member() hbasemodel.Member {
	switch {
	case o.report != nil:
		return *o.report
	case o.missed.IsZero():
		return hbasemodel.Member{Name: o.Name, Role: hbasemodel.MemberFollower, Up: true}
	}
	return hbasemodel.Member{
		Name: o.Name, Role: hbasemodel.MemberFollower, Since: o.missed, Problem: "does not answer at " + o.Address,
	}
}

// fromPresence merges the members' reports into the member list of an embedded etcd, which says who is expected.
func fromPresence(all []backend.Presence, reports map[string]hbasemodel.Member) (members []hbasemodel.Member) {
	for _, p := range all {
		m := reports[p.Name]
		if p.Problem != "" || !m.Up {
			m = hbasemodel.Member{Since: p.Since, Problem: p.Problem}
		}
		m.Name, m.Up, m.Role = p.Name, p.Problem == "", hbasemodel.MemberFollower
		m.PeerPortOpen = p.Open
		if p.Old {
			m.Version = cmp.Or(m.Version, "1.0.0 or earlier")
		}
		if p.Leader {
			m.Role = hbasemodel.MemberLeader
		} else if p.Learner {
			m.Role = hbasemodel.MemberLearner
		}
		members = append(members, m)
	}
	return members
}

// survives returns how many more failures the quorum can survive, or -1. With an external etcd one server is enough,
// but etcd needs its majority.
func survives(m *hbasemodel.Membership, embedded bool) int {
	voters, up := 0, 0
	add := func(isUp bool) {
		if voters++; isUp {
			up++
		}
	}
	for _, member := range m.Members {
		if embedded && member.Role != hbasemodel.MemberLearner {
			add(member.Up)
		}
	}
	for _, e := range m.Etcd {
		add(e.Up)
	}
	spare := max(up-voters/2-1, -1)
	if voters == 0 { // etcd has not been asked yet
		spare = 0
	}
	if !embedded {
		return min(spare, m.Present()-1)
	}
	return spare
}
