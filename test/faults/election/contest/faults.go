package contest

import (
	"context"
	"math/rand/v2"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/hquorum/hquorum/internal/base/timeouts"
	"github.com/hquorum/hquorum/test/faults/election/judge"
)

// pick is a random one.
func pick[T any](rng *rand.Rand, of []T) T { return of[rng.IntN(len(of))] }

func (a *Arena) span(most time.Duration) time.Duration {
	return time.Duration(a.rng.Int64N(int64(most)))
}

// holder is who is in office by its own belief, else anybody who lives.
func (a *Arena) holder() *body {
	var alive *body
	for _, i := range a.rng.Perm(len(a.candidates)) {
		b := a.candidates[i].body()
		if b == nil {
			continue
		}
		if _, _, office := b.session(); office {
			return b
		}
		alive = b
	}
	return alive
}

// step does one thing to the contest.
func (a *Arena) step() {
	n := a.rng.IntN(100)
	b, h := a.holder(), pick(a.rng, a.hosts)
	if a.rng.IntN(3) == 0 {
		b = pick(a.rng, a.candidates).body()
	}
	if b == nil {
		return
	}
	switch {
	case n < 25:
		b.quit()
	case n < 40:
		b.killed()
	case n < 54:
		a.rec.bite("pauses")
		b.paused(a.o.Timeout + a.span(a.o.Timeout))
	case n < 60:
		b.paused(a.span(a.o.Timeout))
	case n < 65:
		a.rec.bite("connections cut")
		b.net.drop()
	case n < 71:
		a.rec.bite("shims parted from the store")
		h.part(a.span(2 * a.o.Timeout))
	case n < 74:
		if !h.kill() {
			return
		}
		a.rec.bite("shims killed")
		a.later(a.span(a.o.Timeout), func() {
			for a.ctx.Err() == nil && h.start(true) != nil { // the store may be between two leaders
				_ = timeouts.Sleep(a.ctx, a.o.Timeout/10)
			}
		})
	case n < 78:
		a.bite("new leaders", a.ground.NewLeader(a.ctx))
	case n < 83: // who is parted meanwhile has to load everything
		h.part(a.o.Timeout / 2)
		a.later(a.o.Timeout/3, func() { a.bite("compactions", a.ground.Compact(a.ctx)) })
	case n < 91 && a.o.Jobs == 0:
		a.depose(a.rng.IntN(2) == 0)
	case n < 95:
		a.ground.Rough(a.rng.IntN(80), a.span(a.o.Timeout/40))
	default:
		a.ground.Rough(0, a.o.Latency)
	}
}

// bite counts a fault of the store that was asked for. A store between two
// leaders refuses it, which is no fault of the candidates: the contests are not
// valid if that happens too often.
func (a *Arena) bite(name string, err error) {
	if err != nil {
		name += " refused"
	}
	a.rec.bite(name)
}

// junk is what a third party may leave in the master's znode.
var junk = [][]byte{nil, {}, []byte("not a master"), {0xff, 0, 0, 0, 1, 'x'}}

// depose deletes the master's znode as a third party; by a coup it puts one of its
// own in its place, in one request.
func (a *Arena) depose(coup bool) {
	seed := a.rng.Uint64()
	a.running.Go(func() {
		rng := rand.New(rand.NewPCG(seed, 1))
		ctx, cancel := context.WithTimeout(a.ctx, 2*a.o.Timeout)
		defer cancel()
		conn, ready, err := a.client(ctx, a.network(rng).dial, func() {})
		if err != nil {
			return
		}
		defer conn.Close()
		select {
		case <-ready:
		case <-ctx.Done():
			return
		}
		if !coup {
			over := a.rec.act(judge.Delete, 0)
			err := conn.Delete(master, -1)
			over(err == nil || err == zk.ErrNoNode)
			return
		}
		over := a.rec.act(judge.Coup, 0)
		_, err = conn.Multi(&zk.DeleteRequest{Path: master, Version: -1},
			&zk.CreateRequest{Path: master, Data: pick(rng, junk), Flags: zk.FlagEphemeral, Acl: zk.WorldACL(zk.PermAll)})
		over(err == nil || err == zk.ErrNoNode)
		if err == nil {
			_ = timeouts.Sleep(a.ctx, time.Duration(rng.Int64N(int64(a.o.Timeout/4))))
		}
	})
}
