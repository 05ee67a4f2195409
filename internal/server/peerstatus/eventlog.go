package peerstatus

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/hquorum/hquorum/api/membership"
	"github.com/hquorum/hquorum/internal/backend"
	"github.com/hquorum/hquorum/internal/base/timeouts"
	"github.com/hquorum/hquorum/internal/etcd/bootstrap"
	"github.com/hquorum/hquorum/internal/member"
	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/shim/store"
)

// This file maintains the event log: the quorum's last events, such as failures, elections and outages, as JSON under
// one key in the store. Every server observes the members, and the leader appends what has changed. Outages are
// remembered until writes work again. Each append is conditional on the key's revision, so concurrent writers lose no
// event.

const (
	// eventLogKey holds the events as JSON.
	eventLogKey store.Key = "m/note/quorum/story"
	// idsKey holds the etcd ID of each member. It changes only together with eventLogKey.
	idsKey store.Key = record.MemberIDsKey
	// maxEvents limits the length of the event log.
	maxEvents = 500
	// checkInterval is the time between two checks of whether the quorum accepts writes.
	checkInterval = 250 * time.Millisecond
)

// Keys is the part of the store's interface that the event log needs.
type Keys interface {
	Get(ctx context.Context, key store.Key) (store.KV, error)
	Commit(ctx context.Context, txn store.Txn) (store.Revision, error)
}

// eventLog caches the quorum's events, as this server last read them. events is replaced, and never changed in place.
type eventLog struct {
	mu     sync.Mutex
	events []membership.MemberEvent
	rev    store.Revision
}

// last returns the events, which the caller must not change.
func (s *eventLog) last() []membership.MemberEvent {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.events
}

func (s *eventLog) revision() store.Revision {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.rev
}

// Events implements monitor.PeerStatus. Without a majority, it returns the events that it read last.
func (c *Collector) Events() []membership.MemberEvent {
	if c.o.Server.Current() == nil {
		ctx, cancel := context.WithTimeout(context.Background(), timeouts.ResponseTimeout)
		defer cancel()
		_, _, _ = c.readEventLog(ctx)
	}
	all := c.withRestores(slices.Concat(c.eventLog.last(), c.leaveEvent())) // a single server's event log has no losses
	for _, r := range c.o.Server.Restores() {
		all = append(all, membership.MemberEvent{Time: r.Time, Kind: membership.MemberRestored, From: r.Made})
	}
	return all
}

func (c *Collector) readEventLog(ctx context.Context) (events []membership.MemberEvent, rev store.Revision, err error) {
	kv, err := c.o.Keys.Get(ctx, eventLogKey)
	if err != nil {
		return nil, 0, err
	}
	c.eventLog.mu.Lock()
	defer c.eventLog.mu.Unlock()
	if kv.ModRevision != c.eventLog.rev {
		_ = json.Unmarshal(kv.Value, &events) // an unreadable event log starts over
		c.eventLog.events, c.eventLog.rev = events, kv.ModRevision
	}
	return c.eventLog.events, kv.ModRevision, nil
}

// observer holds what one server has seen of the quorum, and would record if it were the leader. Only the goroutine of
// recordEvents uses it.
type observer struct {
	failingSince time.Time                // since when writes have failed; zero while they work
	outages      []membership.MemberEvent // not recorded yet
	downEvents   []membership.MemberEvent // for the members missing in those outages, or in the current one
	// majorityWasDown means that most members were down in the last outage, so this server was not just cut off.
	majorityWasDown bool
	leaderSince     time.Time              // since when this server leads; zero if it does not
	facts           map[string]memberFacts // about the members, by name
}

// recordEvents appends to the event log while this server is the leader, and after an outage in which it stayed up
// while most members were down. A single server records only its moves.
func (c *Collector) recordEvents(ctx context.Context) {
	var seen observer
	var recorded string // the last state that the event log is known to contain
	for c.o.Backend.Kind != backend.KindEmbedded && timeouts.Sleep(ctx, checkInterval) == nil {
		now, m := time.Now(), c.Membership()
		copied := c.o.Server.Source() != nil // a ZooKeeper takes the writes
		seen.facts = c.factsOf(c.members())
		seen.observe(now, m.Survives >= 0 && !m.Refused() || c.o.Server.Current() == nil || copied, c.leads(), m)
		state := seen.stateOf(m, now) + fmt.Sprint(c.eventLog.revision())
		switch {
		case seen.leaderSince.IsZero() && !seen.majorityWasDown:
			recorded = ""
		case !seen.failingSince.IsZero(), state == recorded && len(seen.outages) == 0:
		case c.appendEvents(ctx, func(logged []membership.MemberEvent, ids map[string]string) []membership.MemberEvent {
			return seen.newEvents(logged, ids, m, c.o.Name, c.o.Backend.LastFailover(), now)
		}) == nil:
			recorded, seen.outages, seen.downEvents, seen.majorityWasDown = state, nil, nil, false
		}
	}
}

// stateOf returns a string that changes whenever there may be a new event.
func (o *observer) stateOf(m *membership.Membership, now time.Time) string {
	state := fmt.Sprintln(len(m.Losses))
	for _, member := range m.Members {
		f := o.facts[member.Name]
		state += fmt.Sprintln(member.Name, f.id, member.Up, member.Since.UnixNano(), starting(member, f, now))
	}
	return state
}

// observe records whether the quorum works, and whether this server leads it.
func (o *observer) observe(now time.Time, works, leads bool, m *membership.Membership) {
	switch {
	case !works && o.failingSince.IsZero():
		o.failingSince = lastLoss(m, now)
	case works && !o.failingSince.IsZero():
		lasted := now.Sub(o.failingSince).Milliseconds()
		o.outages = append(o.outages, membership.MemberEvent{Time: o.failingSince, Kind: membership.MemberOutage,
			LastedMs: lasted})
		o.failingSince = time.Time{}
	}
	if !works {
		o.noteMissing(m, now)
	}
	if !leads {
		o.leaderSince = time.Time{}
	} else if o.leaderSince.IsZero() {
		o.leaderSince = now
	}
	// A server that was cut off has seen an outage that did not happen. It is not the leader right afterwards, so a
	// follower drops its outages after a short time.
	o.outages = slices.DeleteFunc(o.outages, func(e membership.MemberEvent) bool {
		return !leads && now.Sub(endOf(e)) > timeouts.ResponseTimeout
	})
	if works && len(o.outages) == 0 {
		o.downEvents = nil
	}
	o.majorityWasDown = works && len(o.outages) > 0 && mostWereDown(m, o.outages[len(o.outages)-1].Time)
}

func endOf(outage membership.MemberEvent) time.Time {
	return outage.Time.Add(time.Duration(outage.LastedMs) * time.Millisecond)
}

// noteMissing remembers the members that do not respond during an outage, when no event can be written.
func (o *observer) noteMissing(m *membership.Membership, now time.Time) {
	for _, member := range m.Members {
		f := o.facts[member.Name]
		known := slices.ContainsFunc(o.downEvents, func(e membership.MemberEvent) bool {
			return e.Member == member.Name
		})
		if e, down := memberChange(member, f, nil, "", now); down && !f.present && !known {
			o.downEvents = append(o.downEvents, e)
		}
	}
}

// mostWereDown reports whether a quorum with embedded etcd has a majority again, and most of its members are still
// down, or have started after since.
func mostWereDown(m *membership.Membership, since time.Time) bool {
	down := 0
	for _, member := range m.Members {
		if member.Role != membership.MemberLearner && (!member.Up || member.Since.After(since)) {
			down++
		}
	}
	return len(m.Etcd) == 0 && m.Survives >= 0 && 2*down > len(m.Members)
}

// unrecorded returns the events for outages, and for the members that were missing in them, that the event log lacks.
func (o *observer) unrecorded(logged []membership.MemberEvent) (all []membership.MemberEvent) {
	for _, e := range slices.Concat(o.outages, o.downEvents) {
		recorded := false
		for _, s := range logged {
			switch {
			case s.Member != e.Member:
			case s.Kind == membership.MemberOutage:
				recorded = recorded || s.Time.Before(endOf(e)) && e.Time.Before(endOf(s))
			case s.Kind == membership.MemberDown:
				recorded = true
			case s.Kind == membership.MemberUp:
				recorded = s.Time.After(e.Time)
			}
		}
		if !recorded {
			all = append(all, e)
		}
	}
	return all
}

// lastLoss returns when the most recently lost member was first found missing, or now if no member is down.
func lastLoss(m *membership.Membership, now time.Time) (last time.Time) {
	for _, member := range m.Members {
		if !member.Up && member.Since.After(last) {
			last = member.Since
		}
	}
	if last.IsZero() {
		return now
	}
	return last
}

// newEvents returns the events that bring the event log up to date with the present, and updates ids.
func (o *observer) newEvents(
	logged []membership.MemberEvent, ids map[string]string, m *membership.Membership,
	own string, failover time.Duration, now time.Time,
) []membership.MemberEvent {
	news, leader, down := o.unrecorded(logged), "", map[string]*membership.MemberEvent{}
	for _, e := range slices.Concat(logged, news) {
		switch e.Kind {
		case membership.MemberLeads:
			leader = e.Member
		case membership.MemberDown:
			down[e.Member] = &e
		case membership.MemberUp:
			delete(down, e.Member)
		case membership.MemberOutage, membership.MemberLost, membership.MemberRestored:
		}
	}
	if o.majorityWasDown && o.leaderSince.IsZero() { // the leader records which members are back
		return news
	}
	for _, member := range m.Members {
		f := o.facts[member.Name]
		if e, changed := memberChange(member, f, down[member.Name], ids[member.Name], now); changed {
			news = append(news, e)
		}
		if f.id != "" && (member.Up || ids[member.Name] == "") {
			ids[member.Name] = f.id
		}
	}
	for _, e := range m.Losses {
		if !containsLoss(logged, bootstrap.Loss{From: e.From, To: e.To}) {
			news = append(news, e)
		}
	}
	if leader != own {
		news = append(news, membership.MemberEvent{
			Time: o.leaderSince, Kind: membership.MemberLeads, Member: own, LastedMs: failover.Milliseconds(),
		})
	}
	return news
}

// appendEvent appends one event to the event log.
func (c *Collector) appendEvent(ctx context.Context, event membership.MemberEvent) (err error) {
	const attempts = 3 // the leader may be appending at the same time
	for range attempts {
		err = c.appendEvents(ctx, func(logged []membership.MemberEvent, _ map[string]string) []membership.MemberEvent {
			for _, e := range logged {
				if e.Kind == event.Kind && e.Member == event.Member && e.Time.Equal(event.Time) {
					return nil // an earlier attempt has succeeded after all
				}
			}
			return []membership.MemberEvent{event}
		})
		if err == nil {
			break
		}
	}
	return err
}

// appendEvents appends the events that news returns, and fails if another server has changed the event log meanwhile.
// news may change ids, which holds the etcd ID of each member by name.
func (c *Collector) appendEvents(
	ctx context.Context, news func(logged []membership.MemberEvent, ids map[string]string) []membership.MemberEvent,
) error {
	ctx, cancel := context.WithTimeout(ctx, timeouts.ResponseTimeout)
	defer cancel()
	logged, rev, err := c.readEventLog(ctx)
	if err != nil {
		return err
	}
	stored, err := c.o.Keys.Get(ctx, idsKey)
	if err != nil {
		return err
	}
	var before map[string]string
	_ = json.Unmarshal(stored.Value, &before) // unreadable IDs start over
	ids := map[string]string{}
	maps.Copy(ids, before)
	added := news(logged, ids)
	if len(added) == 0 && maps.Equal(ids, before) {
		return nil
	}
	logged = slices.Concat(logged, added)
	value, err := json.Marshal(logged[max(len(logged)-maxEvents, 0):])
	if err != nil {
		return err
	}
	idsValue, _ := json.Marshal(ids) // strings cannot fail
	_, err = c.o.Keys.Commit(ctx, store.Txn{
		Compares: []store.Compare{{Key: eventLogKey, ModRevision: rev}},
		Ops:      []store.Op{{Key: eventLogKey, Value: value}, {Key: idsKey, Value: idsValue}},
	})
	return err
}

// RecordPause records an outage in which clients had to wait because of a command: "move", or "stay" after a leave.
func (c *Collector) RecordPause(ctx context.Context, command string, from, until time.Time) error {
	return c.appendEvent(ctx, membership.MemberEvent{
		Time: from, Kind: membership.MemberOutage, LastedMs: until.Sub(from).Milliseconds(), Command: command,
	})
}

// leaveEvent returns the outage event of `hquorum leave` while the quorum has gone back to a ZooKeeper, and otherwise
// nil.
func (c *Collector) leaveEvent() []membership.MemberEvent {
	source := c.o.Server.Source()
	if source == nil || source.Servers != "" {
		return nil
	}
	return []membership.MemberEvent{{Time: time.UnixMilli(source.Since), Kind: membership.MemberOutage,
		Command: "leave"}}
}

// recordStopTimeout is how long recording a clean stop may delay it.
const recordStopTimeout = 500 * time.Millisecond

// recordStop records that this server is stopping on purpose. That needs a majority.
func (c *Collector) recordStop(ctx context.Context) {
	select {
	case <-c.o.Backend.Done(): // it has failed
		return
	default:
	}
	if c.o.Backend.Kind == backend.KindEmbedded || c.o.Server.Current() != nil {
		return
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), recordStopTimeout)
	defer cancel()
	_ = c.appendEvent(ctx, membership.MemberEvent{ // on failure, the leader records that it went down
		Time: time.Now(), Kind: membership.MemberDown, Member: c.o.Name, Stopped: true, Started: c.o.Report().Since,
	})
}

// memberFacts is what the event log needs to know about a member, beyond what the API shows.
type memberFacts struct {
	id, replaced string
	// present means that the member responds to handshakes. recordsStops means that it would have recorded a clean
	// stop.
	present, recordsStops bool
}

// factsOf returns the facts about each member, by name.
func (c *Collector) factsOf(polled []member.PeerState) map[string]memberFacts {
	c.mu.Lock()
	defer c.mu.Unlock()
	all := map[string]memberFacts{}
	for _, p := range polled {
		o := c.peers[p.Label()]
		f := memberFacts{id: p.ID, present: p.Problem == "", recordsStops: o != nil && !o.lastReportAt.IsZero()}
		if g := p.Handshake; g != nil {
			if f.replaced = g.Replaced; g.ID != p.ID { // wait for the new process's handshake
				f.id = ""
			}
		}
		all[p.Label()] = f
	}
	return all
}

// memberChange returns the event for a change in a member's state, if there is one. down is the member's last event if
// that is a MemberDown, and id is the ID under which it was last up.
func memberChange(
	m membership.Member, f memberFacts, down *membership.MemberEvent, id string, now time.Time,
) (e membership.MemberEvent, changed bool) {
	if !m.Up {
		e = membership.MemberEvent{Time: m.Since, Kind: membership.MemberDown, Member: m.Name}
		if f.present {
			e.Reason = "it " + m.Problem
		} else if f.recordsStops {
			e.Reason = "it crashed, hangs or is cut off (it " + m.Problem + ")"
		}
		return e, down == nil && m.Role != membership.MemberLearner && !starting(m, f, now)
	}
	e = membership.MemberEvent{Time: now, Kind: membership.MemberUp, Member: m.Name}
	if e.Replaced = id != "" && f.id != "" && id != f.id; e.Replaced {
		e.Reason = cmp.Or(f.replaced, "it came back without its data")
	}
	// A process that has recorded its stop is up for another moment.
	if down == nil || down.Stopped && (down.Started.Equal(m.Since) || m.Since.IsZero() && f.recordsStops) {
		return e, e.Replaced
	}
	// The leader can notice a quick restart only after the next member has stopped, as if both had been down at once.
	if down.Stopped && !e.Replaced && m.Since.After(down.Time) && now.Sub(m.Since) < timeouts.ResponseTTL {
		e.Time = m.Since
	}
	e.LastedMs = max(e.Time.Sub(down.Time).Milliseconds(), 0) // the clocks may differ
	return e, true
}

// starting reports whether a member that does not count as up may only need a moment to have its tree confirmed.
func starting(m membership.Member, f memberFacts, now time.Time) bool {
	return !m.Up && f.present && now.Sub(m.Since) < timeouts.ResponseTTL
}

// losses returns the logged events about lost writes, followed by the losses that only the members' handshakes report.
func losses(logged []membership.MemberEvent, polled []member.PeerState, now time.Time) (all []membership.MemberEvent) {
	for _, e := range logged {
		if e.Kind == membership.MemberLost && !e.To.IsZero() { // events that 1.1.0 has stored lack the times
			all = append(all, e)
		}
	}
	for _, p := range polled {
		if g := p.Handshake; g != nil && g.Lost != nil && !containsLoss(all, *g.Lost) {
			all = append(all, membership.MemberEvent{
				Time: now, Kind: membership.MemberLost, Member: p.Label(), From: g.Lost.From, To: g.Lost.To,
			})
		}
	}
	return all
}

// withRestores adds the losses that are noted in the store: restores of an external etcd, and `member survive`.
func (c *Collector) withRestores(all []membership.MemberEvent) []membership.MemberEvent {
	for _, l := range c.o.Server.Losses() {
		e := membership.MemberEvent{
			Time: l.Noticed, Kind: membership.MemberLost, From: l.From, To: l.To, Reason: l.Cause(),
		}
		if l.Survived {
			e.Command = "survive"
		}
		if !containsLoss(all, bootstrap.Loss{From: l.From, To: l.To}) {
			all = append(all, e)
		}
	}
	return all
}

// containsLoss reports whether one of the events describes l.
func containsLoss(events []membership.MemberEvent, l bootstrap.Loss) bool {
	return slices.ContainsFunc(events, func(e membership.MemberEvent) bool {
		return e.Kind == membership.MemberLost && e.From.Equal(l.From) && e.To.Equal(l.To)
	})
}
