//go:build linux

package availability

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/hquorum/hquorum/test/harness/lab"
	"github.com/hquorum/hquorum/test/harness/link"
)

// strike is one fault, once.
type strike struct {
	*world
	rng  *rand.Rand
	hold time.Duration // how long it should last
	bit  int64         // how often it has touched something; 0 makes the round invalid
}

// fault returns when it has ended, although processes may still be starting.
type fault func(ctx context.Context, s *strike) error

// strikes makes a fault of a trouble. It lasts longer than usual by extra, and strikes one choice of victims.
func strikes(cause trouble, extra time.Duration, choices ...victims) fault {
	return func(_ context.Context, s *strike) error {
		return s.cause(cause, pick(s.rng, choices).of(s.site), s.hold+extra)
	}
}

func (s *strike) cause(cause trouble, who []*server, d time.Duration) error {
	err := cause(s.site, who, d)
	if errors.Is(err, errMissed) {
		return nil
	}
	s.bit++
	return err
}

// faults are all that a round can choose from.
var faults = func() map[string]fault {
	all := maps.Clone(commonFaults)
	maps.Insert(all, maps.All(externalFaults))
	return all
}()

var stutter = strikes(repeated(paused, 90*ms, 40*ms), 0, leader)

// commonFaults work on members, too.
var commonFaults = map[string]fault{
	"etcd-kill-follower": strikes(killed, 0, follower),
	"etcd-kill-leader":   strikes(killed, 0, leader),
	"etcd-kill-all":      strikes(killed, 0, everyone),
	"etcd-stop-follower": strikes(paused, 0, follower),
	"etcd-stop-leader":   strikes(paused, 0, leader),
	"etcd-stop-all":      strikes(paused, 0, everyone),
	"etcd-stutter":       stutter,
	"etcd-slow-disk":     strikes(slowDisk(20*ms, 200*ms), 0, leader, follower, everyone),
	"etcd-slower-disks":  strikes(slowDisk(200*ms, 1200*ms), longest, everyone),
	"etcd-slow-isolated": strikes(during(troubles["fsync-2s"], 4*time.Second, leader, troubles["cut-off"], 0), longest,
		everyone),
	"etcd-stall":          strikes(stalled, time.Second, everyone),
	"etcd-hung-disk":      strikes(stalled, longest, leader, follower),
	"etcd-hung-disks":     func(_ context.Context, s *strike) error { return s.hungDisks() },
	"etcd-isolate-leader": strikes(troubles["cut-off"], 0, leader),
	"etcd-leader-deaf":    strikes(troubles["deaf"], 0, leader),
	"etcd-leader-dumb":    strikes(troubles["mute"], 0, leader),

	"client-cut": func(ctx context.Context, s *strike) error { return s.cutFront(ctx, both(link.Way{Cut: true})) },
	"client-cut-up": func(ctx context.Context, s *strike) error {
		return s.cutFront(ctx, link.Rule{Up: link.Way{Cut: true}})
	},
	"client-cut-down": func(ctx context.Context, s *strike) error {
		return s.cutFront(ctx, link.Rule{Down: link.Way{Cut: true}})
	},
	"client-delay":   func(ctx context.Context, s *strike) error { return s.cutFront(ctx, both(slow)) },
	"client-trickle": func(ctx context.Context, s *strike) error { return s.cutFront(ctx, both(link.Way{Rate: 2000})) },
	"client-reset":   func(ctx context.Context, s *strike) error { return s.resetFront(ctx) },
	"client-hang":    func(ctx context.Context, s *strike) error { return s.cutFront(ctx, link.Rule{Hang: true}) },
}

// externalFaults need external etcds.
var externalFaults = map[string]fault{
	"etcd-move-leader": func(ctx context.Context, s *strike) error { return s.moveLeader(ctx) },
	"etcd-delay":       func(ctx context.Context, s *strike) error { return s.delayMembers(ctx) },
	"etcd-replace":     func(ctx context.Context, s *strike) error { return s.replaceMember(ctx) },
	"etcd-full-disk":   strikes(shrunkAndFull, longest, leader, follower, everyone),
	"etcd-no-space":    func(ctx context.Context, s *strike) error { return s.noSpace(ctx) },
	"etcd-defragment":  func(ctx context.Context, s *strike) error { return s.defragment(ctx) },
	"etcd-owner":       func(ctx context.Context, s *strike) error { return s.ownerAtWork(ctx) },
	"compaction":       func(ctx context.Context, s *strike) error { return s.compactBehind(ctx) },
	"etcd-clock": func(ctx context.Context, s *strike) error {
		m := pick(s.rng, s.voters)
		return s.jumpClock(ctx, m.process.Load(), m.addr)
	},

	"shim-kill":           strikes(killed, 0, writer, forwarder),
	"shim-kill-mid-write": strikes(killedMidWrite, 0, writer, forwarder),
	"shim-kill-all":       strikes(killed, 0, victims{of: func(q *site) []*server { return q.servers }}),
	"shim-stop":           strikes(paused, longest, writer, forwarder),
	"shim-cut": func(ctx context.Context, s *strike) error {
		return s.cutBack(ctx, size, both(link.Way{Cut: true}))
	},
	"shim-cut-one": func(ctx context.Context, s *strike) error {
		return s.cutBack(ctx, 1, both(link.Way{Cut: true}))
	},
	"shim-cut-up": func(ctx context.Context, s *strike) error {
		return s.cutBack(ctx, size, link.Rule{Up: link.Way{Cut: true}})
	},
	"shim-cut-down": func(ctx context.Context, s *strike) error {
		return s.cutBack(ctx, size, link.Rule{Down: link.Way{Cut: true}})
	},
	"shim-delay": func(ctx context.Context, s *strike) error { return s.cutBack(ctx, size, both(slow)) },
	"shim-reset": func(ctx context.Context, s *strike) error { return s.cutBack(ctx, size, link.Rule{Reset: true}) },

	"shim-lost-answers": func(ctx context.Context, s *strike) error { return s.loseAnswers(ctx) },
	"shim-versions":     func(ctx context.Context, s *strike) error { return s.twoVersions(ctx) },
	"shim-late":         func(ctx context.Context, s *strike) error { return s.lateServer(ctx) },
	"shim-clock": func(ctx context.Context, s *strike) error {
		x := s.oneServer()
		return s.jumpClock(ctx, x.process.Load(), x.admin())
	},

	"relay-cut": func(ctx context.Context, s *strike) error { return s.cutSide(ctx, both(link.Way{Cut: true})) },
	"relay-deaf": func(ctx context.Context, s *strike) error {
		return s.cutSide(ctx, link.Rule{Down: link.Way{Cut: true}})
	},
	"relay-delay": func(ctx context.Context, s *strike) error { return s.cutSide(ctx, both(slow)) },
	"relay-reset": func(ctx context.Context, s *strike) error { return s.resetSide(ctx) },
	"writer-kill": strikes(killed, 0, writer),
	"writer-stop": strikes(paused, longest, writer),

	"dns-down": func(_ context.Context, s *strike) error { return s.delayNames(lab.Never) },
	"dns-slow": func(_ context.Context, s *strike) error { return s.delayNames(s.hold) },

	"both-killed": func(ctx context.Context, s *strike) error {
		return errors.Join(strikes(killedMidWrite, 0, writer, forwarder)(ctx, s), strikes(killed, 0, leader)(ctx, s))
	},
	"flipped-bits":           func(ctx context.Context, s *strike) error { return s.flipBits(ctx) },
	"moved-while-leases-end": func(ctx context.Context, s *strike) error { return s.moveWhileLeasesEnd(ctx) },
}

var slow = link.Way{Delay: 75 * time.Millisecond, Jitter: 50 * time.Millisecond}

func both(w link.Way) link.Rule { return link.Rule{Up: w, Down: w} }

// together are several at once. They have bitten as often as the one that has least.
func (s *strike) together(ctx context.Context, what []fault) error {
	parts := make([]*strike, len(what))
	for i := range parts {
		parts[i] = &strike{world: s.world, rng: rand.New(rand.NewPCG(s.rng.Uint64(), 0)), hold: s.hold}
	}
	err := each(parts, func(part *strike) error { return what[slices.Index(parts, part)](ctx, part) })
	s.bit = slices.MinFunc(parts, func(a, b *strike) int { return cmp.Compare(a.bit, b.bit) }).bit
	return err
}

func (s *strike) oneServer() *server { return pick(s.rng, s.servers) }
