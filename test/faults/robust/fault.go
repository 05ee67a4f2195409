package robust

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/hquorum/hquorum/internal/base/pause"
	"github.com/hquorum/hquorum/test/harness/lab"
	"github.com/hquorum/hquorum/test/harness/link"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// strike is one fault, once.
type strike struct {
	*world
	rng  *rand.Rand
	hold time.Duration // how long it should last
	bit  int64         // how often it has touched something; 0 makes the round invalid
}

// errNobody says that a fault found nobody to strike.
var errNobody = errors.New("robust: nobody leads")

// fault returns when it has ended and nothing is broken by it any more, except that processes may still be starting
// (cluster.running).
type fault func(ctx context.Context, s *strike) error

// faults are all that there are.
var faults = map[string]fault{
	"etcd-kill-follower": func(ctx context.Context, s *strike) error { return s.killMembers(ctx, s.followers(ctx)[:1]) },
	"etcd-kill-leader":   func(ctx context.Context, s *strike) error { return s.killMembers(ctx, s.leading(ctx)) },
	"etcd-kill-all":      func(ctx context.Context, s *strike) error { return s.killMembers(ctx, s.members[:]) },
	"etcd-stop-follower": func(ctx context.Context, s *strike) error { return s.stopMembers(ctx, s.followers(ctx)[:1]) },
	"etcd-stop-leader":   func(ctx context.Context, s *strike) error { return s.stopMembers(ctx, s.leading(ctx)) },
	"etcd-stop-all":      func(ctx context.Context, s *strike) error { return s.stopMembers(ctx, s.members[:]) },
	"etcd-stutter":       func(ctx context.Context, s *strike) error { return s.stutter(ctx) },
	"etcd-slow-disk":     func(ctx context.Context, s *strike) error { return s.slowDisks(ctx) },
	"etcd-slower-disks":  func(ctx context.Context, s *strike) error { return s.slowerDisks(ctx) },
	"etcd-stall":         func(ctx context.Context, s *strike) error { return s.stall(ctx) },
	"etcd-hung-disk":     func(ctx context.Context, s *strike) error { return s.hungDisk(ctx) },
	"etcd-hung-disks":    func(ctx context.Context, s *strike) error { return s.hungDisks(ctx) },
	"etcd-move-leader":   func(ctx context.Context, s *strike) error { return s.moveLeader(ctx) },
	"etcd-isolate-leader": func(ctx context.Context, s *strike) error {
		return s.cutMembers(ctx, link.Way{Cut: true}, link.Way{Cut: true})
	},
	"etcd-leader-deaf": func(ctx context.Context, s *strike) error { return s.cutMembers(ctx, link.Way{Cut: true}, link.Way{}) },
	"etcd-leader-dumb": func(ctx context.Context, s *strike) error { return s.cutMembers(ctx, link.Way{}, link.Way{Cut: true}) },
	"etcd-delay":       func(ctx context.Context, s *strike) error { return s.delayMembers(ctx) },
	"etcd-replace":     func(ctx context.Context, s *strike) error { return s.replaceMember(ctx) },
	"etcd-full-disk":   func(ctx context.Context, s *strike) error { return s.fullDisks(ctx) },
	"etcd-no-space":    func(ctx context.Context, s *strike) error { return s.noSpace(ctx) },
	"etcd-defragment":  func(ctx context.Context, s *strike) error { return s.defragment(ctx) },
	"etcd-owner":       func(ctx context.Context, s *strike) error { return s.ownerAtWork(ctx) },
	"compaction":       func(ctx context.Context, s *strike) error { return s.compactBehind(ctx) },
	"etcd-clock": func(ctx context.Context, s *strike) error {
		m := pick(s.rng, s.members[:])
		return s.jumpClock(ctx, m.etcd.Process, m.etcd.Endpoint())
	},

	"shim-kill":           func(ctx context.Context, s *strike) error { return s.killServers(ctx, s.oneServer(), false) },
	"shim-kill-mid-write": func(ctx context.Context, s *strike) error { return s.killServers(ctx, s.oneServer(), true) },
	"shim-kill-all":       func(ctx context.Context, s *strike) error { return s.killServers(ctx, s.servers[:], false) },
	"shim-stop":           func(ctx context.Context, s *strike) error { return s.stopServer(ctx) },
	"shim-cut":            func(ctx context.Context, s *strike) error { return s.cutBack(ctx, size, both(link.Way{Cut: true})) },
	"shim-cut-one":        func(ctx context.Context, s *strike) error { return s.cutBack(ctx, 1, both(link.Way{Cut: true})) },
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
		x := s.oneServer()[0]
		return s.jumpClock(ctx, x.proc.Process, x.proc.AdminAddr())
	},

	"relay-cut": func(ctx context.Context, s *strike) error { return s.cutSide(ctx, both(link.Way{Cut: true})) },
	"relay-deaf": func(ctx context.Context, s *strike) error {
		return s.cutSide(ctx, link.Rule{Down: link.Way{Cut: true}})
	},
	"relay-delay": func(ctx context.Context, s *strike) error { return s.cutSide(ctx, both(slow)) },
	"relay-reset": func(ctx context.Context, s *strike) error { return s.resetSide(ctx) },
	"writer-kill": func(ctx context.Context, s *strike) error { return s.killServers(ctx, s.writer(), false) },
	"writer-stop": func(ctx context.Context, s *strike) error {
		return s.stop(ctx, s.hold+longest, s.writer()[0].proc.Process)
	},

	"client-cut":    func(ctx context.Context, s *strike) error { return s.cutFront(ctx, both(link.Way{Cut: true})) },
	"client-cut-up": func(ctx context.Context, s *strike) error { return s.cutFront(ctx, link.Rule{Up: link.Way{Cut: true}}) },
	"client-cut-down": func(ctx context.Context, s *strike) error {
		return s.cutFront(ctx, link.Rule{Down: link.Way{Cut: true}})
	},
	"client-delay":   func(ctx context.Context, s *strike) error { return s.cutFront(ctx, both(slow)) },
	"client-trickle": func(ctx context.Context, s *strike) error { return s.cutFront(ctx, both(link.Way{Rate: 2000})) },
	"client-reset":   func(ctx context.Context, s *strike) error { return s.resetFront(ctx) },
	"client-hang":    func(ctx context.Context, s *strike) error { return s.cutFront(ctx, link.Rule{Hang: true}) },

	"dns-down": func(ctx context.Context, s *strike) error { return s.delayNames(ctx, lab.Never) },
	"dns-slow": func(ctx context.Context, s *strike) error { return s.delayNames(ctx, s.hold) },

	"both-killed": func(ctx context.Context, s *strike) error {
		if err := s.killServers(ctx, s.oneServer(), true); err != nil {
			return err
		}
		return s.killMembers(ctx, s.leading(ctx))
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
	err := each(len(what), func(i int) error { return what[i](ctx, parts[i]) })
	s.bit = slices.MinFunc(parts, func(a, b *strike) int { return cmp.Compare(a.bit, b.bit) }).bit
	return err
}

// leading returns the leader alone; nobody if there is none.
func (s *strike) leading(ctx context.Context) []*member {
	for range 20 {
		if m := s.leader(ctx); m != nil {
			return []*member{m}
		}
		_ = pause.For(ctx, 100*time.Millisecond)
	}
	return nil
}

func (s *strike) followers(ctx context.Context) []*member {
	var out []*member
	leader := s.leading(ctx)
	for _, m := range s.members {
		if len(leader) == 0 || m != leader[0] {
			out = append(out, m)
		}
	}
	s.rng.Shuffle(len(out), func(i, k int) { out[i], out[k] = out[k], out[i] })
	return out
}

func (s *strike) oneServer() []*server { return []*server{pick(s.rng, s.servers[:])} }

// stopped reports whether a process stands still, where the system tells.
func stopped(p *peer.Process) bool {
	stat, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", p.Pid()))
	if err != nil {
		return os.IsNotExist(err) && p.Alive()
	}
	_, rest, _ := strings.Cut(string(stat), ") ")
	return strings.HasPrefix(rest, "T")
}

func (s *strike) stop(ctx context.Context, hold time.Duration, list ...*peer.Process) error {
	for _, p := range list {
		if err := p.Signal(syscall.SIGSTOP); err != nil {
			return err
		}
	}
	_ = pause.For(ctx, hold)
	for _, p := range list {
		if stopped(p) {
			s.bit++
		}
		if err := p.Signal(syscall.SIGCONT); err != nil {
			return err
		}
	}
	return nil
}
