package member

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rs/zerolog"

	"github.com/hquorum/hquorum/api/membership"
	"github.com/hquorum/hquorum/internal/base/timeouts"
	"github.com/hquorum/hquorum/internal/etcd/bootstrap"
	"github.com/hquorum/hquorum/internal/memberstatus"
)

// This file polls the other servers of a quorum once a second. Each round probes every member at its peer port, and
// needs no majority. `hquorum quorum`, `member list`, the doctor and the dashboard all read the result from
// Poller.Members.

// PeerState is what one server knows of a member of its quorum, or of itself. Every list of the members that users see
// is built from it.
type PeerState struct {
	// Member is etcd's record. A server on an external etcd has only a Name.
	bootstrap.Member
	Self, Leader bool
	// Problem is why the member does not count as present. Since is when it was first found missing.
	Problem string
	Since   time.Time
	// Handshake is nil unless the member is present, and has a peer port.
	Handshake *bootstrap.Handshake
	// Open means that the quorum is switching to a member list, and still reaches this member without TLS.
	Open bool
}

// Label returns the member's name, or its address if it has never started.
func (m PeerState) Label() string {
	if m.Name == "" && len(m.URLs) > 0 {
		return bootstrap.Address(m.URLs[0])
	}
	return m.Name
}

// Unlisted reports whether every other present member has a member list, and m is in none of those lists.
func (m PeerState) Unlisted(all []PeerState) (unlisted bool) {
	for _, other := range all {
		g := other.Handshake
		if g == nil || other.ID == m.ID {
			continue
		}
		if len(g.List) == 0 || slices.ContainsFunc(g.List, m.At) {
			return false
		}
		unlisted = true
	}
	return unlisted
}

// Evaluate returns the member's condition, given its last report or nil.
func (m PeerState) Evaluate(r *memberstatus.Report) membership.Condition {
	g := cmp.Or(m.Handshake, &bootstrap.Handshake{})
	return memberstatus.Evaluate(memberstatus.Evidence{
		Missing: m.Problem != "", Flush: g.Flush, Locked: g.Locked, Report: r,
	})
}

const problemRefused, problemClosed = "refuses connections", "has closed its connections"

// maxExitTime is how long the port of a process that has died may go on closing connections. Only after that time does
// this suggest a mistake in the configuration.
const maxExitTime = 10 * time.Second

// PolledQuorum is a quorum with an embedded etcd, as one of its members sees it.
type PolledQuorum interface {
	// Handshake returns this member's own handshake.
	Handshake() *bootstrap.Handshake
	// Leader returns the leader's ID, or "".
	Leader() string
	// CalledBy reports whether the server at a peer URL has reached this process.
	CalledBy(url string) bool
	// ProbeOthers probes all other servers once.
	ProbeOthers(ctx context.Context, self *bootstrap.Handshake) []bootstrap.Reply
	// DiskDelays returns how long this member's disk has been slow lately.
	DiskDelays() time.Duration
	// Resign makes this member hand leadership over soon, if it leads.
	Resign()
}

// Poller polls the members. Set its exported fields before any method is called. It is then safe for concurrent use,
// and rounds may overlap.
type Poller struct {
	// Quorum is nil if no embedded etcd lists the members. There is then nobody to probe.
	Quorum PolledQuorum
	// External describes an external etcd, as its client last found it. It may be nil.
	External func() membership.Membership
	Log      zerolog.Logger

	// distance is the result of Distance, in nanoseconds. It falls at once, but rises by at most 1/256 in a round.
	distance atomic.Int64
	// flush is the last positive result of QuorumFlush, or nil.
	flush atomic.Pointer[flushSample]

	mu sync.Mutex // guards the fields below, and is never held during a probe or while logging
	// states has the last known state of each address. Only Problem, Since and Handshake are set, and Handshake is nil
	// if there is a Problem. Since never moves back, and stays the same from one Problem to the next.
	states map[string]PeerState
	// lastReplies has the replies of the round that finished last.
	lastReplies []bootstrap.Reply
}

// EverySecond calls round until ctx ends: once a second, unless it takes longer.
func EverySecond(ctx context.Context, round func(context.Context)) {
	for next := time.Now(); timeouts.Sleep(ctx, time.Until(next)) == nil; round(ctx) {
		next = time.Now().Add(time.Second)
	}
}

// Poll runs one round of probes. Call it directly if the last regular round is too old to use.
func (p *Poller) Poll(ctx context.Context) {
	if p.Quorum == nil {
		return
	}
	self, began := p.Quorum.Handshake(), time.Now()
	others := p.Quorum.ProbeOthers(ctx, self)
	if ctx.Err() != nil {
		return
	}
	p.updateDistance(self, others)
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
			now.Problem = problemRefused
		case r.Closed && p.missingFor(r.Address) < maxExitTime:
			now.Problem = problemClosed
		case now.Problem == "" && r.ID != self.Members[i].ID:
			now.Problem = "answers with the data of another member (ID " + r.ID + ")"
		case now.Problem == "":
			now.Handshake = r.Handshake
		}
		p.note(r.Address, self.Members[i].Name, now)
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.lastReplies = others
}

// Retired returns the servers of the last round that have given up their data, and have not joined again.
func (p *Poller) Retired() (all []PeerState) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, r := range p.lastReplies {
		if r.Handshake != nil && r.Former {
			all = append(all, PeerState{Member: bootstrap.Member{Name: r.Name}, Handshake: r.Handshake})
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
	if before = p.states[address]; now.Since.Before(before.Since) {
		return before, false
	}
	if before.Problem != "" && now.Problem != "" {
		now.Since = before.Since
	}
	if p.states == nil {
		p.states = map[string]PeerState{}
	}
	p.states[address] = now
	return before, true
}

// missingFor returns for how long the member at an address has been missing, or 0.
func (p *Poller) missingFor(address string) time.Duration {
	p.mu.Lock()
	defer p.mu.Unlock()
	if state := p.states[address]; state.Problem != "" {
		return time.Since(state.Since)
	}
	return 0
}

// recordRefused records that a member's port refuses connections, and reports whether the member was present until now.
// It does not log, so a slow disk cannot delay it.
func (p *Poller) recordRefused(m bootstrap.Member) bool {
	before, _ := p.record(bootstrap.Address(m.URLs[0]), PeerState{Problem: problemRefused, Since: time.Now()})
	return before.Problem == ""
}

// Members returns the members of the Quorum as of the last round, without waiting. They include this server.
func (p *Poller) Members() (all []PeerState) {
	self, leader := p.Quorum.Handshake(), p.Quorum.Leader()
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, record := range self.Members {
		m := p.states[bootstrap.Address(record.URLs[0])]
		if record.ID == self.ID {
			m = PeerState{Self: true, Handshake: self}
		}
		m.Member, m.Leader, m.Open = record, record.ID == leader, len(self.Members) > 1 && record.Plain()
		if m.Problem == "" {
			m.Since = time.Time{}
		}
		all = append(all, m)
	}
	return all
}

// Distance returns the round-trip time to the nearest members that make a majority with this one, or 0 if it is
// unknown. It never blocks.
func (p *Poller) Distance() time.Duration { return time.Duration(p.distance.Load()) }

// updateDistance updates Distance from a round of probes. The fastest round counts, because load only ever adds time.
// That minimum drifts upwards within minutes, so that it follows a network that has become slower.
func (p *Poller) updateDistance(self *bootstrap.Handshake, others []bootstrap.Reply) {
	var trips []time.Duration
	for _, r := range others {
		if r.NotIn(self.Quorum) == "" {
			trips = append(trips, r.Took)
		}
	}
	needed := len(self.Members) / 2
	if needed == 0 || len(trips) < needed {
		return
	}
	slices.Sort(trips)
	before := cmp.Or(p.Distance(), trips[needed-1])
	p.distance.Store(int64(min(trips[needed-1], before+before/256)))
}

// flushTTL is how long a round's flush time stays valid. It is long enough to bridge a lost probe or an election. It is
// short enough that a member that is cut off forgets the slow disks before timeouts.Silence has passed.
const flushTTL = timeouts.Silence / 2

// flushSample is the result of QuorumFlush in one round.
type flushSample struct {
	took time.Duration
	at   time.Time
}

// Flush returns the latest bootstrap.Handshake.QuorumFlush, or 0 if no recent round had one. It never blocks.
func (p *Poller) Flush() time.Duration {
	if f := p.flush.Load(); f != nil && time.Since(f.at) < flushTTL {
		return f.took
	}
	return 0
}

func (p *Poller) noteFlush(took time.Duration) {
	if took > 0 {
		p.flush.Store(&flushSample{took, time.Now()})
	}
}

// reachTimeout outlasts the usual DNS caches. After it, a member that still has not called is no reason to wait.
const reachTimeout = 2 * time.Minute

// Unreached returns a readiness check for a member that has just started. The check fails while a running voter has not
// called this member yet, perhaps because it knows only the former address. Those two could not serve together, so it
// is too early to stop the third member. Members that are down do not count. Once the check has returned nil, it always
// does.
func (p *Poller) Unreached() func() error {
	var reached atomic.Bool
	began := time.Now()
	return func() error {
		if p.Quorum == nil || reached.Load() || time.Since(began) > reachTimeout {
			return nil
		}
		for _, m := range p.Members() {
			runs := m.Problem == "" && (m.Handshake == nil || m.Handshake.Runs) // nil: it has not been probed yet
			if runs && !m.Self && !m.Learner && !slices.ContainsFunc(m.URLs, p.Quorum.CalledBy) {
				return fmt.Errorf("%s has not reached this member yet (does DNS still have its former address?)",
					m.Label())
			}
		}
		reached.Store(true)
		return nil
	}
}
