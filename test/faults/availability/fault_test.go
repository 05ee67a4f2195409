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

// injection is a single occurrence of a fault in a round.
type injection struct {
	*world
	rng  *rand.Rand
	hold time.Duration // how long it should last
	hits int64         // how often it had an effect; 0 makes the round invalid
}

// fault injects a fault, and returns when it has ended. Processes may still be starting then.
type fault func(ctx context.Context, s *injection) error

// faultOf turns a trouble into a fault of a round. The fault lasts for the injection's duration plus extra, and hits
// one of the choices of victims, picked at random.
func faultOf(cause trouble, extra time.Duration, choices ...victims) fault {
	return func(_ context.Context, s *injection) error {
		return s.inject(cause, pick(s.rng, choices).of(s.site), s.hold+extra)
	}
}

func (s *injection) inject(cause trouble, who []*server, d time.Duration) error {
	err := cause(s.site, who, d)
	if errors.Is(err, errMissed) {
		return nil
	}
	s.hits++
	return err
}

// faults holds all faults that a round can choose from.
var faults = func() map[string]fault {
	all := maps.Clone(commonFaults)
	maps.Insert(all, maps.All(externalFaults))
	return all
}()

var stutter = faultOf(repeated(paused, 90*ms, 40*ms), 0, leader)

// commonFaults work both on members and on external etcds.
var commonFaults = map[string]fault{
	"etcd-kill-follower": faultOf(killed, 0, follower),
	"etcd-kill-leader":   faultOf(killed, 0, leader),
	"etcd-kill-all":      faultOf(killed, 0, everyone),
	"etcd-stop-follower": faultOf(paused, 0, follower),
	"etcd-stop-leader":   faultOf(paused, 0, leader),
	"etcd-stop-all":      faultOf(paused, 0, everyone),
	"etcd-stutter":       stutter,
	"etcd-slow-disk":     faultOf(slowDisk(20*ms, 200*ms), 0, leader, follower, everyone),
	"etcd-slower-disks":  faultOf(slowDisk(200*ms, 1200*ms), maxTimeout, everyone),
	"etcd-slow-isolated": faultOf(during(troubles["fsync-2s"], 4*time.Second, leader, troubles["cut-off"], 0),
		maxTimeout, everyone),
	"etcd-stall":          faultOf(stalled, time.Second, everyone),
	"etcd-hung-disk":      faultOf(stalled, maxTimeout, leader, follower),
	"etcd-hung-disks":     func(_ context.Context, s *injection) error { return s.hungDisks() },
	"etcd-isolate-leader": faultOf(troubles["cut-off"], 0, leader),
	"etcd-leader-deaf":    faultOf(troubles["deaf"], 0, leader),
	"etcd-leader-dumb":    faultOf(troubles["mute"], 0, leader),

	"client-cut": func(ctx context.Context, s *injection) error { return s.cutFront(ctx, both(link.Way{Cut: true})) },
	"client-cut-up": func(ctx context.Context, s *injection) error {
		return s.cutFront(ctx, link.Rule{Up: link.Way{Cut: true}})
	},
	"client-cut-down": func(ctx context.Context, s *injection) error {
		return s.cutFront(ctx, link.Rule{Down: link.Way{Cut: true}})
	},
	"client-delay": func(ctx context.Context, s *injection) error { return s.cutFront(ctx, both(slowLink)) },
	"client-trickle": func(ctx context.Context, s *injection) error {
		return s.cutFront(ctx, both(link.Way{Rate: 2000}))
	},
	"client-reset": func(ctx context.Context, s *injection) error { return s.resetFront(ctx) },
	"client-hang":  func(ctx context.Context, s *injection) error { return s.cutFront(ctx, link.Rule{Hang: true}) },
}

// externalFaults need external etcds.
var externalFaults = map[string]fault{
	"etcd-move-leader": func(ctx context.Context, s *injection) error { return s.moveLeader(ctx) },
	"etcd-delay":       func(ctx context.Context, s *injection) error { return s.delayMembers(ctx) },
	"etcd-replace":     func(ctx context.Context, s *injection) error { return s.replaceMember(ctx) },
	"etcd-full-disk":   faultOf(shrunkAndFull, maxTimeout, leader, follower, everyone),
	"etcd-no-space":    func(ctx context.Context, s *injection) error { return s.noSpace(ctx) },
	"etcd-defragment":  func(ctx context.Context, s *injection) error { return s.defragment(ctx) },
	"etcd-owner":       func(ctx context.Context, s *injection) error { return s.maintainEtcd(ctx) },
	"compaction":       func(ctx context.Context, s *injection) error { return s.compactPastServer(ctx) },
	"etcd-clock": func(ctx context.Context, s *injection) error {
		m := pick(s.rng, s.voters)
		return s.jumpClock(ctx, m.process.Load(), m.addr)
	},

	"shim-kill":           faultOf(killed, 0, writer, forwarder),
	"shim-kill-mid-write": faultOf(killedMidWrite, 0, writer, forwarder),
	"shim-kill-all":       faultOf(killed, 0, victims{of: func(q *site) []*server { return q.servers }}),
	"shim-stop":           faultOf(paused, maxTimeout, writer, forwarder),
	"shim-cut": func(ctx context.Context, s *injection) error {
		return s.cutBack(ctx, size, both(link.Way{Cut: true}))
	},
	"shim-cut-one": func(ctx context.Context, s *injection) error {
		return s.cutBack(ctx, 1, both(link.Way{Cut: true}))
	},
	"shim-cut-up": func(ctx context.Context, s *injection) error {
		return s.cutBack(ctx, size, link.Rule{Up: link.Way{Cut: true}})
	},
	"shim-cut-down": func(ctx context.Context, s *injection) error {
		return s.cutBack(ctx, size, link.Rule{Down: link.Way{Cut: true}})
	},
	"shim-delay": func(ctx context.Context, s *injection) error { return s.cutBack(ctx, size, both(slowLink)) },
	"shim-reset": func(ctx context.Context, s *injection) error { return s.cutBack(ctx, size, link.Rule{Reset: true}) },

	"shim-lost-answers": func(ctx context.Context, s *injection) error { return s.loseAnswers(ctx) },
	"shim-versions":     func(ctx context.Context, s *injection) error { return s.twoVersions(ctx) },
	"shim-late":         func(ctx context.Context, s *injection) error { return s.laggingServer(ctx) },
	"shim-clock": func(ctx context.Context, s *injection) error {
		x := s.oneServer()
		return s.jumpClock(ctx, x.process.Load(), x.admin())
	},

	"relay-cut": func(ctx context.Context, s *injection) error { return s.cutSide(ctx, both(link.Way{Cut: true})) },
	"relay-deaf": func(ctx context.Context, s *injection) error {
		return s.cutSide(ctx, link.Rule{Down: link.Way{Cut: true}})
	},
	"relay-delay": func(ctx context.Context, s *injection) error { return s.cutSide(ctx, both(slowLink)) },
	"relay-reset": func(ctx context.Context, s *injection) error { return s.resetSide(ctx) },
	"writer-kill": faultOf(killed, 0, writer),
	"writer-stop": faultOf(paused, maxTimeout, writer),

	"dns-down": func(_ context.Context, s *injection) error { return s.delayDNS(lab.Never) },
	"dns-slow": func(_ context.Context, s *injection) error { return s.delayDNS(s.hold) },

	"both-killed": func(ctx context.Context, s *injection) error {
		return errors.Join(faultOf(killedMidWrite, 0, writer, forwarder)(ctx, s), faultOf(killed, 0, leader)(ctx, s))
	},
	"flipped-bits":           func(ctx context.Context, s *injection) error { return s.flipBits(ctx) },
	"moved-while-leases-end": func(ctx context.Context, s *injection) error { return s.moveWhileLeasesEnd(ctx) },
}

var slowLink = link.Way{Delay: 75 * time.Millisecond, Jitter: 50 * time.Millisecond}

func both(w link.Way) link.Rule { return link.Rule{Up: w, Down: w} }

// together injects several faults at once. Their number of hits is that of the fault with the fewest.
func (s *injection) together(ctx context.Context, what []fault) error {
	parts := make([]*injection, len(what))
	for i := range parts {
		parts[i] = &injection{world: s.world, rng: rand.New(rand.NewPCG(s.rng.Uint64(), 0)), hold: s.hold}
	}
	err := each(parts, func(part *injection) error { return what[slices.Index(parts, part)](ctx, part) })
	s.hits = slices.MinFunc(parts, func(a, b *injection) int { return cmp.Compare(a.hits, b.hits) }).hits
	return err
}

func (s *injection) oneServer() *server { return pick(s.rng, s.servers) }
