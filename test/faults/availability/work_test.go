//go:build linux

package availability

import (
	"context"
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/hquorum/hquorum/internal/base/timeouts"
	"github.com/hquorum/hquorum/internal/testkit/wire"
)

// The hot znodes: eight subtrees of five, so that clients get into each other's way.
const subtrees = 8

var below = []string{"", "/a", "/b", "/a/x", "/s"}

var openACL = []wire.ACL{{Perms: wire.PermAll, Scheme: "world", ID: "anyone"}}

// work makes up one client's requests.
type work struct {
	c      *client
	number int
}

func pick[T any](rng *rand.Rand, list []T) T { return list[rng.IntN(len(list))] }

func (g *work) path() string {
	return fmt.Sprintf("/t%d%s", g.c.Rand.IntN(subtrees), pick(g.c.Rand, below))
}

// data is never the same twice, so that one can tell who has written it.
func (g *work) data() []byte {
	g.number++
	return fmt.Appendf(nil, "%s-%d", g.c.Name, g.number)
}

// version is any, mostly, or the one that the client has seen.
func (g *work) version(path string) int32 {
	if v, ok := g.c.Versions[path]; ok && g.c.Rand.IntN(3) == 0 {
		return v
	}
	return -1
}

// next returns a request that the client could send. c.mu is held.
func (g *work) next() wire.Op {
	rng, p := g.c.Rand, g.path()
	watched := rng.IntN(4) == 0
	switch n := rng.IntN(100); {
	case n < 18:
		return wire.Op{Code: wire.GetData, Path: p, Watch: watched}
	case n < 26:
		return wire.Op{Code: wire.Exists, Path: p, Watch: watched}
	case n < 34:
		return wire.Op{Code: pick(rng, []wire.OpCode{wire.GetChildren, wire.GetChildren2}), Path: p, Watch: watched}
	case n < 52:
		return wire.Op{Code: wire.SetData, Path: p, Data: g.data(), Version: g.version(p)}
	case n < 68:
		return g.create()
	case n < 78:
		return wire.Op{Code: wire.Delete, Path: p, Version: g.version(p)}
	case n < 86:
		return g.multi()
	case n < 91:
		return wire.Op{Code: wire.Sync, Path: "/"}
	case n < 92:
		return wire.Op{Code: wire.SetACL, Path: p, ACL: g.acl(), Version: -1}
	case n < 94:
		return wire.Op{Code: wire.GetACL, Path: p}
	case n < 95:
		return wire.Op{Code: wire.GetEphemerals, Path: "/"}
	case n < 98:
		return wire.Op{Code: wire.AddWatch, Path: p, Mode: int32(rng.IntN(2))}
	}
	return wire.Op{Code: wire.RemoveWatches, Path: p, Mode: int32(1 + rng.IntN(5))}
}

func (g *work) acl() []wire.ACL {
	if g.c.Rand.IntN(4) == 0 {
		return []wire.ACL{{Perms: wire.PermAll &^ wire.PermWrite, Scheme: "world", ID: "anyone"}}
	}
	return openACL
}

func (g *work) create() wire.Op {
	rng := g.c.Rand
	op := wire.Op{Code: pick(rng, []wire.OpCode{wire.Create, wire.Create2}), Path: g.path(), Data: g.data(), ACL: openACL}
	switch n := rng.IntN(16); {
	case n < 8:
	case n < 11:
		op.Flags = 1 // ephemeral
	case n < 13:
		op.Path, op.Flags = fmt.Sprintf("/t%d/s/n-", rng.IntN(subtrees)), 2 // sequential
	default:
		op.Path, op.Flags = fmt.Sprintf("/t%d/e-", rng.IntN(subtrees)), 3 // both
	}
	return op
}

func (g *work) multi() wire.Op {
	op := wire.Op{Code: wire.Multi}
	for range 1 + g.c.Rand.IntN(4) {
		p := g.path()
		switch g.c.Rand.IntN(5) {
		case 0, 1:
			op.Ops = append(op.Ops, g.create())
		case 2:
			op.Ops = append(op.Ops, wire.Op{Code: wire.Delete, Path: p, Version: g.version(p)})
		case 3:
			op.Ops = append(op.Ops, wire.Op{Code: wire.SetData, Path: p, Data: g.data(), Version: g.version(p)})
		case 4: // made and gone within one transaction, as HBase does
			op.Ops = append(op.Ops, wire.Op{Code: wire.Create, Path: p, Data: g.data(), ACL: openACL}, wire.Op{Code: wire.Delete, Path: p, Version: -1})
		}
	}
	return op
}

// mixed asks this and that, now and then several things at once, and loses its connection, stands still or leaves its
// session now and then.
func (c *client) mixed(ctx context.Context, rate time.Duration) {
	g := &work{c: c}
	for ctx.Err() == nil {
		var ops []wire.Op
		var rest time.Duration
		var freeze time.Duration
		what := 0
		c.Set(func() {
			n := 1
			if c.Rand.IntN(6) == 0 {
				n += c.Rand.IntN(8)
			}
			for range n {
				ops = append(ops, g.next())
			}
			rest = time.Duration(c.Rand.Int64N(2*int64(rate))) * time.Duration(n)
			what = c.Rand.IntN(1500)
			freeze = time.Duration(c.Rand.Int64N(int64(2 * c.Timeout)))
		})
		c.Ask(ops...)
		switch {
		case what < 5 && !c.w.calm():
			c.Drop()
		case what < 6 && !c.w.calm():
			c.Set(func() { c.Frozen = true })
			_ = timeouts.Sleep(ctx, freeze)
			c.Set(func() { c.Frozen = false })
		case what < 8 && !c.w.calm():
			c.Abandon()
		case what < 10 && !c.w.calm():
			c.Ask(wire.Op{Code: wire.CloseSession})
		}
		_ = timeouts.Sleep(ctx, rest)
	}
}

// registers are what the second opinion is about: persistent znodes that few clients write one at a time.
const registers = 4

func register(i int) string { return fmt.Sprintf("/r%d", i) }

// writer works on the registers, one request after the other. A read has a sync before it.
func (c *client) writer(ctx context.Context, rate time.Duration) {
	g := &work{c: c}
	for ctx.Err() == nil {
		var ops []wire.Op
		var rest time.Duration
		c.Set(func() {
			p := register(c.Rand.IntN(registers))
			switch n := c.Rand.IntN(10); {
			case n < 2:
				ops = []wire.Op{{Code: wire.Create, Path: p, Data: g.data(), ACL: openACL}}
			case n < 3:
				ops = []wire.Op{{Code: wire.Delete, Path: p, Version: g.version(p)}}
			case n < 7:
				ops = []wire.Op{{Code: wire.SetData, Path: p, Data: g.data(), Version: g.version(p)}}
			default:
				ops = []wire.Op{{Code: wire.Sync, Path: "/"}, {Code: wire.GetData, Path: p, Watch: true}}
			}
			rest = time.Duration(c.Rand.Int64N(2 * int64(rate)))
		})
		c.Call(ctx, ops...)
		_ = timeouts.Sleep(ctx, rest)
	}
}

// readRegisters has each client read the registers once more, so that the judge sees a write that was lost at the end.
func (w *world) readRegisters() {
	for _, c := range w.clients {
		for i := range registers {
			c.Call(w.ctx, wire.Op{Code: wire.Sync, Path: "/"}, wire.Op{Code: wire.GetData, Path: register(i)})
		}
	}
}

// watcher watches: everything below some subtrees as long as it lives, and others once, again and again.
func (c *client) watcher(ctx context.Context) {
	for ctx.Err() == nil {
		var ops []wire.Op
		c.Set(func() {
			p := fmt.Sprintf("/t%d", c.Rand.IntN(subtrees))
			if c.Watches.Stay() < 3 {
				ops = append(ops, wire.Op{Code: wire.AddWatch, Path: p, Mode: int32(c.Rand.IntN(2))})
			}
			ops = append(ops,
				wire.Op{Code: wire.Exists, Path: p + pick(c.Rand, below), Watch: true},
				wire.Op{Code: wire.GetChildren2, Path: p, Watch: true},
				wire.Op{Code: wire.GetData, Path: p + pick(c.Rand, below), Watch: true})
		})
		c.Call(ctx, ops...)
		_ = timeouts.Sleep(ctx, 60*time.Millisecond)
	}
}

const (
	masterPath = "/master"
	ledgerPath = "/ledger"
)

// elector wants to be the master: it makes /master, and while that is its own it writes the ledger, each time in a
// transaction that checks the master's znode. What it writes names its session. It resigns now and then.
func (c *client) elector(ctx context.Context, rate time.Duration) {
	number := 0
	for ; ctx.Err() == nil; _ = timeouts.Sleep(ctx, rate) {
		var mine int64
		resign := false
		c.Set(func() { mine, resign = c.Session, c.Rand.IntN(30) == 0 })
		a, ok := c.CallAs(ctx, mine, wire.Op{Code: wire.Exists, Path: masterPath, Watch: true})
		switch {
		case !ok || a[0].Lost:
		case a[0].Err == wire.NoNode:
			number++
			c.CallAs(ctx, mine, wire.Op{Code: wire.Create, Path: masterPath, Data: fmt.Appendf(nil, "%s-%d", c.Name, number), ACL: openACL, Flags: 1})
			c.CallAs(ctx, mine, wire.Op{Code: wire.Create, Path: ledgerPath, ACL: openACL})
		case a[0].Err == wire.OK && a[0].Reply.Stat.EphemeralOwner == mine && resign:
			c.CallAs(ctx, mine, wire.Op{Code: wire.Delete, Path: masterPath, Version: -1})
		case a[0].Err == wire.OK && a[0].Reply.Stat.EphemeralOwner == mine:
			number++
			c.CallAs(ctx, mine, wire.Op{Code: wire.Multi, Ops: []wire.Op{
				{Code: wire.Check, Path: masterPath, Version: 0},
				{Code: wire.SetData, Path: ledgerPath, Data: fmt.Appendf(nil, "%x %s-%d", mine, c.Name, number), Version: -1},
			}})
		}
	}
}
