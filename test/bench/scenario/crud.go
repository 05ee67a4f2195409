package scenario

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/hquorum/hquorum/shim/znode"
	"github.com/hquorum/hquorum/test/bench/load"
	"github.com/hquorum/hquorum/test/bench/report"
	"github.com/hquorum/hquorum/test/bench/server"
)

const (
	crudNodes   = 10_000     // that are read and set
	crudParents = 16         // with a hundred children each
	perSession  = 10_000_000 // numbers of the znodes that a session creates
)

// shape is how many connections there are, and how many requests are under way
// on each.
type shape struct{ sessions, window int }

func (s shape) String() string { return fmt.Sprintf("%d×%d", s.sessions, s.window) }

// The templates of crud: znodes with 100 bytes of data.
var (
	crudCreate   = load.Create("/crud/new/"+load.Digits, make([]byte, 100), znode.ModePersistent)
	crudDelete   = load.Delete("/crud/new/" + load.Digits)
	crudSet      = load.Set("/crud/node/"+load.Digits, make([]byte, 100))
	crudGet      = load.Get("/crud/node/"+load.Digits, false)
	crudExists   = load.Exists("/crud/node/" + load.Digits)
	crudChildren = load.Children("/crud/parent"+load.Digits, false)
)

// Crud is each operation for itself: connections that do nothing else, and have
// the next request on its way as soon as one is answered.
func Crud(ctx context.Context, b *Bench) error {
	shapes := []shape{{1, 1}, {16, 1}, {256, 1}, {16, 32}}
	if b.Smoke {
		shapes = []shape{{1, 1}, {256, 1}, {16, 32}}
	}
	prepare := func(ctx context.Context, s *server.Server) error {
		if err := b.prepareCrud(ctx, s); err != nil {
			return err
		}
		return b.settle(s, func(note func(op string, rate float64)) error {
			return b.crud(ctx, []*server.Server{s}, shape{16, 32}, warmTime, func(p report.Point) { note(p.Op, p.Rate) })
		})
	}
	shapes = slices.DeleteFunc(shapes, func(s shape) bool { return !matches(b.Shapes, s.String()) })
	return b.roundsOfAll(ctx, b.withLimit(), prepare, func(servers []*server.Server, round int) error {
		return b.whileResumed(ctx, func() error {
			for _, shape := range shapes {
				if err := b.crud(ctx, servers, shape, b.Time, func(p report.Point) { b.record(round, p) }); err != nil {
					return err
				}
			}
			return nil
		}, servers...)
	})
}

func (b *Bench) prepareCrud(ctx context.Context, s *server.Server) error {
	control, err := load.Dial(ctx, s.Addr)
	if err != nil {
		return err
	}
	for _, path := range []string{"/crud", "/crud/new", "/crud/node"} {
		err = errors.Join(err, control.Create(path, nil))
	}
	if err = errors.Join(err, control.Close()); err != nil {
		return err
	}
	if err := b.create(ctx, s, load.Create("/crud/node/"+load.Digits, make([]byte, 100), znode.ModePersistent), crudNodes); err != nil {
		return err
	}
	if err := b.create(ctx, s, load.Create("/crud/parent"+load.Digits, nil, znode.ModePersistent), crudParents); err != nil {
		return err
	}
	for i := range crudParents {
		parent := fmt.Sprintf("/crud/parent%0*d/", len(load.Digits), i)
		if err := b.create(ctx, s, load.Create(parent+load.Digits, nil, znode.ModePersistent), 100); err != nil {
			return err
		}
	}
	return nil
}

// crudOps are the operations of crud. A program may need the znodes that the sessions create and delete.
var crudOps = []struct {
	name    string
	program func(made *family, i int) load.Program
}{
	{"create", (*family).creating},
	{"set", func(_ *family, i int) load.Program { return picking(crudSet, crudNodes)(i) }},
	{"get", func(_ *family, i int) load.Program { return picking(crudGet, crudNodes)(i) }},
	{"exists", func(_ *family, i int) load.Program { return picking(crudExists, crudNodes)(i) }},
	{"children", func(_ *family, i int) load.Program { return picking(crudChildren, crudParents)(i) }},
	{"delete", (*family).removing},
}

// crud measures every operation with one shape, on servers that alternate.
func (b *Bench) crud(ctx context.Context, servers []*server.Server, shape shape, d time.Duration, record func(report.Point)) (err error) {
	pools, made := make([]*load.Pool, len(servers)), make([]*family, len(servers))
	for n, s := range servers {
		if pools[n], err = open(ctx, s, shape.sessions, sessionTimeout); err != nil {
			return fmt.Errorf("%s: %w", s.Name, err)
		}
		made[n] = newFamily(shape.sessions,
			func(int) *load.Template { return crudCreate },
			func(int) *load.Template { return crudDelete })
	}
	for _, op := range crudOps {
		needed := op.name == "create" && matches(b.Ops, "delete")
		if !needed && !matches(b.Ops, op.name) {
			continue
		}
		point := report.Point{Scenario: "crud", Op: op.name, Shape: shape.String()}
		sides := make([]*side, len(servers))
		for n, s := range servers {
			program := func(i int) load.Program { return op.program(made[n], i) }
			sides[n] = newSide(s, pools[n], point, shape.sessions, program)
		}
		if err := b.alternate(ctx, sides, shape.window, d); err != nil {
			return err
		}
		for _, s := range sides {
			record(s.result())
		}
	}
	for n, pool := range pools {
		if err := errors.Join(made[n].removeRest(ctx, pool, shape.window), leave(ctx, pool)); err != nil {
			return fmt.Errorf("%s: %w", servers[n].Name, err)
		}
	}
	return nil
}
