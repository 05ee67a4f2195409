package member

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rs/zerolog"

	"github.com/hquorum/hquorum/api/membership"
	"github.com/hquorum/hquorum/internal/base/timeouts"
	"github.com/hquorum/hquorum/internal/etcd/bootstrap"
)

const refuses = "refuses connections"

// PolledQuorum is a quorum with an embedded etcd, as one of its members sees it.
type PolledQuorum interface {
	// Greeting returns this member's own greeting.
	Greeting() *bootstrap.Handshake
	// Leader returns the leader's ID, or "".
	Leader() string
	// CalledBy reports whether the server at a peer URL has reached this process.
	CalledBy(url string) bool
	// GreetOthers greets all other servers once.
	GreetOthers(ctx context.Context, self *bootstrap.Handshake) []bootstrap.Reply
	// DiskDelays returns for how long this member's disk has been slow lately.
	DiskDelays() time.Duration
	// Resign makes this member hand leadership over soon, if it leads.
	Resign()
}

// Poller polls the members. Set its fields before any method is called.
type Poller struct {
	// Quorum is nil if no embedded etcd lists the members. There is then nobody to greet.
	Quorum PolledQuorum
	// External describes an external etcd, as its client last found it. It may be nil.
	External func() membership.Membership
	Log      zerolog.Logger

	distance atomic.Int64          // see Distance
	flush    atomic.Pointer[flush] // see Flush

	mu      sync.Mutex
	seen    map[string]PeerState // by address: Problem, Since and Greeting
	greeted []bootstrap.Reply
}

// EverySecond calls round until ctx ends: once a second, unless it takes longer.
func EverySecond(ctx context.Context, round func(context.Context)) {
	for next := time.Now(); timeouts.Sleep(ctx, time.Until(next)) == nil; round(ctx) {
		next = time.Now().Add(time.Second)
	}
}

// Greet greets the members now, for a caller that cannot use the last round.
func (p *Poller) Greet(ctx context.Context) {
	if p.Quorum == nil {
		return
	}
	self, began := p.Quorum.Greeting(), time.Now()
	others := p.Quorum.GreetOthers(ctx, self)
	if ctx.Err() != nil {
		return
	}
	p.measure(self, others)
	p.noteFlush(self.QuorumFlush(others))
	for _, r := range others {
		i := slices.IndexFunc(self.Members, func(m bootstrap.Member) bool { return m.At(r.Address) })
		now := PeerState{Since: began, Problem: r.NotIn(self.Quorum)}
		switch {
		case i < 0 && r.Handshake != nil:
			continue
		case i < 0: // it is listed, and has not joined
			p.note(r.Address, "", now)
			continue
		case r.Refused:
			now.Problem = refuses
		case now.Problem == "" && r.ID != self.Members[i].ID:
			now.Problem = "answers with the data of another member (ID " + r.ID + ")"
		case now.Problem == "":
			now.Greeting = r.Handshake
		}
		p.note(r.Address, self.Members[i].Name, now)
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.greeted = others
}

// Retired returns the servers of the last round that have given up their data, and have not joined again.
func (p *Poller) Retired() (all []PeerState) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, r := range p.greeted {
		if r.Handshake != nil && r.Former {
			all = append(all, PeerState{Member: bootstrap.Member{Name: r.Name}, Greeting: r.Handshake})
		}
	}
	return all
}

// note records the state of the member at an address, and logs any change.
func (p *Poller) note(address, name string, now PeerState) {
	switch before, recorded := p.record(address, now); {
	case !recorded, now.Problem == before.Problem:
	case now.Problem == "":
		p.Log.Info().Msgf("member %s is present", cmp.Or(name, address))
	default:
		p.Log.Warn().Msgf("member %s %s", cmp.Or(name, address), now.Problem)
	}
}

// record stores a state unless it is older than the stored one.
func (p *Poller) record(address string, now PeerState) (before PeerState, recorded bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if before = p.seen[address]; now.Since.Before(before.Since) {
		return before, false
	}
	if before.Problem != "" && now.Problem != "" {
		now.Since = before.Since
	}
	if p.seen == nil {
		p.seen = map[string]PeerState{}
	}
	p.seen[address] = now
	return before, true
}

// Refuses records that a member's port refuses connections, and reports whether the member was present until now. It
// does not log, so a slow disk cannot delay it.
func (p *Poller) Refuses(m bootstrap.Member) bool {
	before, _ := p.record(bootstrap.Address(m.URLs[0]), PeerState{Problem: refuses, Since: time.Now()})
	return before.Problem == ""
}

// Members returns the members of the Quorum as of the last round, without waiting. They include this server.
func (p *Poller) Members() (all []PeerState) {
	self, leader := p.Quorum.Greeting(), p.Quorum.Leader()
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, record := range self.Members {
		m := p.seen[bootstrap.Address(record.URLs[0])]
		if record.ID == self.ID {
			m = PeerState{Self: true, Greeting: self}
		}
		m.Member, m.Leader, m.Open = record, record.ID == leader, len(self.Members) > 1 && record.Plain()
		if m.Problem == "" {
			m.Since = time.Time{}
		}
		all = append(all, m)
	}
	return all
}
