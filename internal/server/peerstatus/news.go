package peerstatus

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/hquorum/hquorum/api/membership"
	"github.com/hquorum/hquorum/internal/backend"
	"github.com/hquorum/hquorum/internal/base/timeouts"
	"github.com/hquorum/hquorum/internal/etcd/bootstrap"
	"github.com/hquorum/hquorum/internal/member"
)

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
