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

const (
	// storyKey holds the events as JSON.
	storyKey store.Key = "m/note/quorum/story"
	// idsKey changes only with storyKey.
	idsKey store.Key = record.MemberIDsKey
	// maxEvents limits the length of the story.
	maxEvents = 500
	// checkInterval is the time between two checks of whether the quorum accepts writes.
	checkInterval = 250 * time.Millisecond
)

// Keys is the part of the store's interface that the story needs.
type Keys interface {
	Get(ctx context.Context, key store.Key) (store.KV, error)
	Commit(ctx context.Context, txn store.Txn) (store.Revision, error)
}

// story holds the quorum's events, as this server last read them.
type story struct {
	mu     sync.Mutex
	events []membership.MemberEvent
	rev    store.Revision
}

// last returns the events, which the caller must not change.
func (s *story) last() []membership.MemberEvent {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.events
}

func (s *story) revision() store.Revision {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.rev
}

// Events implements monitor.PeerStatus. Without a majority, it returns the events that it read last.
func (c *Collector) Events() []membership.MemberEvent {
	if c.o.Server.Current() == nil {
		ctx, cancel := context.WithTimeout(context.Background(), timeouts.Answer)
		defer cancel()
		_, _, _ = c.readStory(ctx)
	}
	all := c.withRestores(slices.Concat(c.story.last(), c.leaving())) // a single server's story has no losses
	for _, r := range c.o.Server.Restores() {
		all = append(all, membership.MemberEvent{Time: r.Time, Kind: membership.MemberRestored, From: r.Made})
	}
	return all
}

func (c *Collector) readStory(ctx context.Context) (events []membership.MemberEvent, rev store.Revision, err error) {
	kv, err := c.o.Keys.Get(ctx, storyKey)
	if err != nil {
		return nil, 0, err
	}
	c.story.mu.Lock()
	defer c.story.mu.Unlock()
	if kv.ModRevision != c.story.rev {
		_ = json.Unmarshal(kv.Value, &events) // an unreadable story starts over
		c.story.events, c.story.rev = events, kv.ModRevision
	}
	return c.story.events, kv.ModRevision, nil
}

// observer holds what one server has seen of the quorum, and would record if it were the leader.
type observer struct {
	failing time.Time                // since when writes have failed; zero while they work
	outages []membership.MemberEvent // not recorded yet
	missed  []membership.MemberEvent // the members that were missed in those outages, or in the current one
	// proven means that most members were down in the last outage, so this server was not just cut off.
	proven bool
	led    time.Time        // since when this server leads; zero if it does not
	facts  map[string]facts // about the members, by name
}

// record appends to the story while this server is the leader, and after it has outlived a majority.
// A single server records only its moves.
func (c *Collector) record(ctx context.Context) {
	var seen observer
	var recorded string // the last state that the story is known to contain
	for c.o.Backend.Kind != backend.KindEmbedded && timeouts.Sleep(ctx, checkInterval) == nil {
		now, m := time.Now(), c.Membership()
		copied := c.o.Server.Source() != nil // a ZooKeeper takes the writes
		seen.facts = c.factsOf(c.members())
		seen.look(now, m.Survives >= 0 && !m.Refused() || c.o.Server.Current() == nil || copied, c.leads(), m)
		state := seen.stateOf(m, now) + fmt.Sprint(c.story.revision())
		switch {
		case seen.led.IsZero() && !seen.proven:
			recorded = ""
		case !seen.failing.IsZero(), state == recorded && len(seen.outages) == 0:
		case c.extend(ctx, func(story []membership.MemberEvent, ids map[string]string) []membership.MemberEvent {
			return seen.news(story, ids, m, c.o.Name, c.o.Backend.LastFailover(), now)
		}) == nil:
			recorded, seen.outages, seen.missed, seen.proven = state, nil, nil, false
		}
	}
}

// stateOf returns a text that changes whenever there may be news.
func (o *observer) stateOf(m *membership.Membership, now time.Time) string {
	state := fmt.Sprintln(len(m.Losses))
	for _, member := range m.Members {
		f := o.facts[member.Name]
		state += fmt.Sprintln(member.Name, f.id, member.Up, member.Since.UnixNano(), starting(member, f, now))
	}
	return state
}

// look records whether the quorum works, and whether this server leads it.
func (o *observer) look(now time.Time, works, leads bool, m *membership.Membership) {
	switch {
	case !works && o.failing.IsZero():
		o.failing = lastLoss(m, now)
	case works && !o.failing.IsZero():
		lasted := now.Sub(o.failing).Milliseconds()
		o.outages = append(o.outages, membership.MemberEvent{Time: o.failing, Kind: membership.MemberOutage,
			LastedMs: lasted})
		o.failing = time.Time{}
	}
	if !works {
		o.noteMissing(m, now)
	}
	if !leads {
		o.led = time.Time{}
	} else if o.led.IsZero() {
		o.led = now
	}
	// A server that was cut off has seen an outage that did not happen. It is not the leader right afterwards, so a
	// follower drops its outages after a short time.
	o.outages = slices.DeleteFunc(o.outages, func(e membership.MemberEvent) bool {
		return !leads && now.Sub(endOf(e)) > timeouts.Answer
	})
	if works && len(o.outages) == 0 {
		o.missed = nil
	}
	o.proven = works && len(o.outages) > 0 && mostWereDown(m, o.outages[len(o.outages)-1].Time)
}

func endOf(outage membership.MemberEvent) time.Time {
	return outage.Time.Add(time.Duration(outage.LastedMs) * time.Millisecond)
}

// noteMissing remembers the members that do not answer while nothing can be recorded.
func (o *observer) noteMissing(m *membership.Membership, now time.Time) {
	for _, member := range m.Members {
		f := o.facts[member.Name]
		known := slices.ContainsFunc(o.missed, func(e membership.MemberEvent) bool { return e.Member == member.Name })
		if e, down := change(member, f, nil, "", now); down && !f.present && !known {
			o.missed = append(o.missed, e)
		}
	}
}

// mostWereDown reports whether a quorum with embedded etcd has a majority again, and most of its members are still
// down, or have started after a time.
func mostWereDown(m *membership.Membership, since time.Time) bool {
	down := 0
	for _, member := range m.Members {
		if member.Role != membership.MemberLearner && (!member.Up || member.Since.After(since)) {
			down++
		}
	}
	return len(m.Etcd) == 0 && m.Survives >= 0 && 2*down > len(m.Members)
}

// untold returns the outages, and the members that were missed in them, which the story does not have yet.
func (o *observer) untold(story []membership.MemberEvent) (all []membership.MemberEvent) {
	for _, e := range slices.Concat(o.outages, o.missed) {
		told := false
		for _, s := range story {
			switch {
			case s.Member != e.Member:
			case s.Kind == membership.MemberOutage:
				told = told || s.Time.Before(endOf(e)) && e.Time.Before(endOf(s))
			case s.Kind == membership.MemberDown:
				told = true
			case s.Kind == membership.MemberUp:
				told = s.Time.After(e.Time)
			}
		}
		if !told {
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

// news returns the events that bring the story up to date with the present, and updates ids.
func (o *observer) news(
	story []membership.MemberEvent, ids map[string]string, m *membership.Membership,
	own string, failover time.Duration, now time.Time,
) []membership.MemberEvent {
	news, leader, down := o.untold(story), "", map[string]*membership.MemberEvent{}
	for _, e := range slices.Concat(story, news) {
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
	if o.proven && o.led.IsZero() { // the leader tells who is back
		return news
	}
	for _, member := range m.Members {
		f := o.facts[member.Name]
		if e, changed := change(member, f, down[member.Name], ids[member.Name], now); changed {
			news = append(news, e)
		}
		if f.id != "" && (member.Up || ids[member.Name] == "") {
			ids[member.Name] = f.id
		}
	}
	for _, e := range m.Losses {
		if !tells(story, bootstrap.Loss{From: e.From, To: e.To}) {
			news = append(news, e)
		}
	}
	if leader != own {
		news = append(news, membership.MemberEvent{
			Time: o.led, Kind: membership.MemberLeads, Member: own, LastedMs: failover.Milliseconds(),
		})
	}
	return news
}

// add appends one event to the story.
func (c *Collector) add(ctx context.Context, event membership.MemberEvent) (err error) {
	const attempts = 3 // the leader may be extending the story
	for range attempts {
		err = c.extend(ctx, func(story []membership.MemberEvent, _ map[string]string) []membership.MemberEvent {
			for _, e := range story {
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

// extend adds events to the story, unless another server has changed it meanwhile. news may change the IDs.
func (c *Collector) extend(
	ctx context.Context, news func(story []membership.MemberEvent, ids map[string]string) []membership.MemberEvent,
) error {
	ctx, cancel := context.WithTimeout(ctx, timeouts.Answer)
	defer cancel()
	story, rev, err := c.readStory(ctx)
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
	added := news(story, ids)
	if len(added) == 0 && maps.Equal(ids, before) {
		return nil
	}
	story = slices.Concat(story, added)
	value, err := json.Marshal(story[max(len(story)-maxEvents, 0):])
	if err != nil {
		return err
	}
	idsValue, _ := json.Marshal(ids) // strings cannot fail
	_, err = c.o.Keys.Commit(ctx, store.Txn{
		Compares: []store.Compare{{Key: storyKey, ModRevision: rev}},
		Ops:      []store.Op{{Key: storyKey, Value: value}, {Key: idsKey, Value: idsValue}},
	})
	return err
}

// RecordPause adds to the story that clients had to wait between two moments because of a command: "move", or "stay"
// after a leave. The event is an outage.
func (c *Collector) RecordPause(ctx context.Context, command string, from, until time.Time) error {
	return c.add(ctx, membership.MemberEvent{
		Time: from, Kind: membership.MemberOutage, LastedMs: until.Sub(from).Milliseconds(), Command: command,
	})
}

// leaving returns the event of going back to a ZooKeeper, if that is the quorum's present state.
func (c *Collector) leaving() []membership.MemberEvent {
	source := c.o.Server.Source()
	if source == nil || source.Servers != "" {
		return nil
	}
	return []membership.MemberEvent{{Time: time.UnixMilli(source.Since), Kind: membership.MemberOutage,
		Command: "leave"}}
}

// farewellTimeout is how long recording a clean stop may delay it.
const farewellTimeout = 500 * time.Millisecond

// farewell records that this server is stopping on purpose. That needs a majority.
func (c *Collector) farewell(ctx context.Context) {
	select {
	case <-c.o.Backend.Done(): // it has failed
		return
	default:
	}
	if c.o.Backend.Kind == backend.KindEmbedded || c.o.Server.Current() != nil {
		return
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), farewellTimeout)
	defer cancel()
	_ = c.add(ctx, membership.MemberEvent{ // on failure, the leader records that it went down
		Time: time.Now(), Kind: membership.MemberDown, Member: c.o.Name, Stopped: true, Started: c.o.Report().Since,
	})
}

// facts is what the story needs to know about a member, beyond what the API shows.
type facts struct {
	id, replaced string
	// present means that it answers greetings. announces means that it would have recorded a clean stop.
	present, announces bool
}

// factsOf returns the facts about each member, by name.
func (c *Collector) factsOf(polled []member.PeerState) map[string]facts {
	c.mu.Lock()
	defer c.mu.Unlock()
	all := map[string]facts{}
	for _, p := range polled {
		o := c.others[p.Label()]
		f := facts{id: p.ID, present: p.Problem == "", announces: o != nil && !o.heard.IsZero()}
		if g := p.Greeting; g != nil {
			if f.replaced = g.Replaced; g.ID != p.ID { // wait for the new process's greeting
				f.id = ""
			}
		}
		all[p.Label()] = f
	}
	return all
}

// change returns the event that tells what has become of a member, if there is one. down is its last event if that
// says that it is down, and id is the ID under which it was last up.
func change(
	m membership.Member, f facts, down *membership.MemberEvent, id string, now time.Time,
) (e membership.MemberEvent, changed bool) {
	if !m.Up {
		e = membership.MemberEvent{Time: m.Since, Kind: membership.MemberDown, Member: m.Name}
		if f.present {
			e.Reason = "it " + m.Problem
		} else if f.announces {
			e.Reason = "it crashed, hangs or is cut off (it " + m.Problem + ")"
		}
		return e, down == nil && m.Role != membership.MemberLearner && !starting(m, f, now)
	}
	e = membership.MemberEvent{Time: now, Kind: membership.MemberUp, Member: m.Name}
	if e.Replaced = id != "" && f.id != "" && id != f.id; e.Replaced {
		e.Reason = cmp.Or(f.replaced, "it came back without its data")
	}
	// A process that has recorded its stop is up for another moment.
	if down == nil || down.Stopped && (down.Started.Equal(m.Since) || m.Since.IsZero() && f.announces) {
		return e, e.Replaced
	}
	// The leader can notice a quick restart only after the next member has stopped, as if both had been down at once.
	if down.Stopped && !e.Replaced && m.Since.After(down.Time) && now.Sub(m.Since) < timeouts.Evidence {
		e.Time = m.Since
	}
	e.LastedMs = max(e.Time.Sub(down.Time).Milliseconds(), 0) // the clocks may differ
	return e, true
}

// starting reports whether a member that does not count may only need a moment to prove itself.
func starting(m membership.Member, f facts, now time.Time) bool {
	return !m.Up && f.present && now.Sub(m.Since) < timeouts.Evidence
}

// losses returns the story's events about lost writes, and after them those that only the members' greetings have.
func losses(story []membership.MemberEvent, polled []member.PeerState, now time.Time) (all []membership.MemberEvent) {
	for _, e := range story {
		if e.Kind == membership.MemberLost && !e.To.IsZero() { // events that 1.1.0 has stored lack the times
			all = append(all, e)
		}
	}
	for _, p := range polled {
		if g := p.Greeting; g != nil && g.Lost != nil && !tells(all, *g.Lost) {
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
		if !tells(all, bootstrap.Loss{From: l.From, To: l.To}) {
			all = append(all, e)
		}
	}
	return all
}

// tells reports whether one of the events is about a loss.
func tells(events []membership.MemberEvent, l bootstrap.Loss) bool {
	return slices.ContainsFunc(events, func(e membership.MemberEvent) bool {
		return e.Kind == membership.MemberLost && e.From.Equal(l.From) && e.To.Equal(l.To)
	})
}
