package scenario

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/hquorum/hquorum/shim/znode"
	"github.com/hquorum/hquorum/test/bench/load"
	"github.com/hquorum/hquorum/test/bench/report"
	"github.com/hquorum/hquorum/test/bench/server"
)

// Three returns the scenarios that compare quorums of three.
func Three() []Scenario { return []Scenario{{"three", three}, {"look-ups", LookUps}} }

// ownParents is how many sessions may create under a parent of their own.
const ownParents = 240

// three is each operation for itself, as in Crud, with the sessions spread over
// the three servers.
func three(ctx context.Context, b *Bench) error {
	shapes := []shape{{1, 1}, {3, 1}, {12, 1}, {48, 1}, {ownParents, 1}, {48, 32}}
	if b.Smoke {
		shapes = []shape{{3, 1}, {48, 32}}
	}
	prepare := func(ctx context.Context, s *server.Server) error {
		if err := b.prepareCrud(ctx, s); err != nil {
			return err
		}
		if err := b.create(ctx, s, load.Create("/crud/own"+load.Digits, nil, znode.ModePersistent), ownParents); err != nil {
			return err
		}
		return b.settle(s, func(note func(op string, rate float64)) error {
			record := func(_ *server.Server, p report.Point) { note(p.Op, p.Rate) }
			return b.three(ctx, []*server.Server{s}, shape{48, 32}, warmTime/2, record)
		})
	}
	shapes = slices.DeleteFunc(shapes, func(s shape) bool { return !matches(b.Shapes, s.String()) })
	return b.roundsOfAll(ctx, b.quorums(), prepare, func(servers []*server.Server, round int) error {
		record := func(s *server.Server, p report.Point) { b.recordQuorum(round, s, p) }
		return b.whileResumed(ctx, func() error {
			for _, shape := range shapes {
				if err := b.three(ctx, servers, shape, b.Time, record); err != nil {
					return err
				}
			}
			return b.mixes(ctx, servers, record)
		}, servers...)
	})
}

// threeOp is an operation that one quorum is measured with.
type threeOp struct {
	name    string
	created *family // the znodes that it creates, if any
	program func(i int) load.Program
}

// threeOps returns the operations for one quorum. Those that delete use the znodes of those that create.
func threeOps(sessions int) []threeOp {
	one := newFamily(sessions,
		func(int) *load.Template { return crudCreate },
		func(int) *load.Template { return crudDelete })
	own := newFamily(sessions,
		func(i int) *load.Template { return load.Create(ownChild(i), make([]byte, 100), znode.ModePersistent) },
		func(i int) *load.Template { return load.Delete(ownChild(i)) })
	mixed := func(i int) load.Program {
		return &pick{template: crudGet, other: crudSet, every: 10, size: crudNodes, random: seeded(i)}
	}
	return []threeOp{
		{"create, one parent", one, one.creating},
		{"delete, one parent", nil, one.removing},
		{"create, own parents", own, own.creating},
		{"delete, own parents", nil, own.removing},
		{"set", nil, picking(crudSet, crudNodes)},
		{"get", nil, picking(crudGet, crudNodes)},
		{"exists", nil, picking(crudExists, crudNodes)},
		{"children", nil, picking(crudChildren, crudParents)},
		{"90/10", nil, mixed},
	}
}

// three measures every operation with one shape, on quorums that alternate.
func (b *Bench) three(
	ctx context.Context, quorums []*server.Server, shape shape, d time.Duration,
	record func(*server.Server, report.Point),
) (err error) {
	ops := make([][]threeOp, len(quorums))
	for n := range quorums {
		ops[n] = threeOps(shape.sessions)
	}
	for k, op := range ops[0] {
		needed := op.created != nil && matches(b.Ops, strings.Replace(op.name, "create", "delete", 1))
		if !needed && !matches(b.Ops, op.name) {
			continue
		}
		point := report.Point{Scenario: "three", Op: op.name, Shape: shape.String()}
		sides := make([]*side, len(quorums))
		for n, s := range quorums {
			pool, err := open(ctx, s, shape.sessions, sessionTimeout) // a new one replaces any lost sessions
			if err != nil {
				return fmt.Errorf("%s: %w", s.Name, err)
			}
			sides[n] = newSide(s, pool, point, shape.sessions, ops[n][k].program)
		}
		if err := b.alternate(ctx, sides, shape.window, d); err != nil {
			return err
		}
		for n, s := range sides {
			record(s.server, s.result())
			err := leave(ctx, s.pool)
			if created := ops[n][k].created; err == nil && created != nil {
				err = b.throughFirst(ctx, s.server, shape, created.level)
			}
			if err != nil {
				return fmt.Errorf("%s: %w", s.server.Name, err)
			}
		}
	}
	for n, s := range quorums {
		for _, op := range ops[n] {
			if op.created != nil {
				err = errors.Join(err, b.throughFirst(ctx, s, shape, op.created.removeRest))
			}
		}
	}
	return err
}

// throughFirst does something with sessions that are all with the first server.
func (b *Bench) throughFirst(ctx context.Context, s *server.Server, shape shape, do func(context.Context, *load.Pool, int) error) error {
	pool, err := open(ctx, s.First(), shape.sessions, sessionTimeout)
	if err != nil {
		return err
	}
	return errors.Join(do(ctx, pool, shape.window), leave(ctx, pool))
}

// ownChild is a child of session i's own parent.
func ownChild(i int) string { return fmt.Sprintf("/crud/own%0*d/", len(load.Digits), i) + load.Digits }
