package scenario

import (
	"context"
	"errors"
	"path/filepath"
	"strings"
	"time"

	"github.com/hquorum/hquorum/internal/base/timeouts"
	"github.com/hquorum/hquorum/test/bench/load"
	"github.com/hquorum/hquorum/test/bench/report"
	"github.com/hquorum/hquorum/test/bench/server"
)

// measurement accumulates the figures of a pool and its server over one or more intervals.
type measurement struct {
	pool   *load.Pool
	server *server.Server
	point  report.Point // describes what is measured

	sum                    load.Sample
	serverCPU, own, others time.Duration
	rss                    int64
}

// add measures while the function until runs.
func (m *measurement) add(until func() error) error {
	return m.addSample(func() (load.Sample, error) {
		m.pool.Reset()
		err := until()
		return *m.pool.Sample(), err
	})
}

// addSample adds the sample that take returns, and what the server has used meanwhile.
func (m *measurement) addSample(take func() (load.Sample, error)) error {
	before, err := readUsages(m.server)
	if err != nil {
		return err
	}
	sample, err := take()
	after, err2 := readUsages(m.server)
	if err = errors.Join(err, err2); err != nil {
		return err
	}
	m.sum.Elapsed += sample.Elapsed
	m.sum.Latency.Add(&sample.Latency)
	m.sum.Failed += sample.Failed
	m.sum.Lost += sample.Lost
	m.serverCPU += after.server.CPU - before.server.CPU
	m.own += after.own.CPU - before.own.CPU
	m.others += after.others() - before.others()
	m.rss = after.server.RSS
	return nil
}

// result returns the point with the accumulated figures.
func (m *measurement) result() report.Point {
	point := m.point
	point.Server = m.server.Name.Side()
	point.Others = server.Share(m.others, m.sum.Elapsed)
	point.P50, point.P99 = m.sum.Latency.Quantile(0.5), m.sum.Latency.Quantile(0.99)
	if n := time.Duration(m.sum.Latency.Count()); n > 0 {
		point.Rate = m.sum.Rate()
		point.CPU, point.GeneratorCPU = m.serverCPU/n, m.own/n
	}
	point.RSS, point.Failed, point.Lost = m.rss, m.sum.Failed, m.sum.Lost
	return point
}

// measure fills in point with the figures of pool and s while the function until runs.
func measure(pool *load.Pool, s *server.Server, point report.Point, until func() error) (report.Point, error) {
	m := &measurement{pool: pool, server: s, point: point}
	if err := m.add(until); err != nil {
		return point, err
	}
	return m.result(), nil
}

// steady measures open-ended programs for d, or until the first one ends, and then stops them.
func (b *Bench) steady(ctx context.Context, pool *load.Pool, s *server.Server, point report.Point, window int, program func(i int) load.Program, d time.Duration) (report.Point, error) {
	m := &measurement{pool: pool, server: s, point: point}
	if _, err := b.addSteady(ctx, m, window, program, d); err != nil {
		return point, err
	}
	return m.result(), nil
}

// addSteady is like steady, but adds to a measurement that may continue later. It reports whether a program has ended.
func (b *Bench) addSteady(ctx context.Context, m *measurement, window int, program func(i int) load.Program, d time.Duration) (over bool, err error) {
	m.pool.Reset()
	m.pool.Start(window, program)
	if err := timeouts.Sleep(ctx, d/8); err != nil {
		return false, err
	}
	m.sum.Lost += m.pool.Sample().Lost
	profiled := b.profile(ctx, m.server, m.point, d)
	err = m.add(func() error {
		limited, cancel := context.WithTimeout(ctx, d)
		defer cancel()
		over = m.pool.WaitFirst(limited) == nil // most programs never end
		return ctx.Err()
	})
	if err = errors.Join(err, profiled()); err != nil {
		return false, err
	}
	limited, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	return over, m.pool.Stop(limited)
}

// profile starts a CPU profile of length d, if profiles are enabled. The returned function waits for it.
func (b *Bench) profile(ctx context.Context, s *server.Server, point report.Point, d time.Duration) func() error {
	if b.Profiles == "" || d < time.Second {
		return func() error { return nil }
	}
	name := strings.NewReplacer("/", "-", " ", "-").Replace(point.Scenario + "-" + point.Op + "-" + point.Shape)
	done := make(chan error, 1)
	go func() { done <- s.Profile(ctx, filepath.Join(b.Profiles, name), d) }()
	return func() error { return <-done }
}

// usages holds the resources that the server, the load generator and the whole machine have used so far.
type usages struct {
	server, own server.Usage
	machine     time.Duration
}

// others returns the CPU time used by processes other than the server and the load generator.
func (u usages) others() time.Duration { return u.machine - u.server.CPU - u.own.CPU }

func readUsages(s *server.Server) (u usages, err error) {
	var errs [3]error
	u.server, errs[0] = s.Usage()
	u.own, errs[1] = server.Own()
	u.machine, errs[2] = server.Busy()
	return u, errors.Join(errs[:]...)
}
