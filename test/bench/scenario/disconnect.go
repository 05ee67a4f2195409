package scenario

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/hquorum/hquorum/internal/base/timeouts"
	"github.com/hquorum/hquorum/shim/znode"
	"github.com/hquorum/hquorum/test/bench/histogram"
	"github.com/hquorum/hquorum/test/bench/load"
	"github.com/hquorum/hquorum/test/bench/report"
	"github.com/hquorum/hquorum/test/bench/server"
)

var disconnectJoin = load.Create("/beats/"+load.Digits, nil, znode.ModeEphemeral)

// Disconnect is thousands of sessions on three servers, four out of five of which
// vanish at once. No session may end that pings, nor one that has vanished before
// its timeout has passed since it was last heard of; how much later than that
// they end, and what the others feel of it, is reported.
func Disconnect(ctx context.Context, b *Bench) error {
	sizes, timeout := []int{3000, 10_000}, 10*time.Second
	if b.Smoke {
		sizes, timeout = []int{600}, 4*time.Second
	}
	return b.alone(ctx, func(ctx context.Context, s *server.Server) error {
		control, err := load.Dial(ctx, s.Addr)
		if err != nil {
			return err
		}
		if err := errors.Join(control.Create("/beats", nil), control.Create("/other", nil), control.Close()); err != nil {
			return err
		}
		for _, sessions := range sizes {
			d := &disconnect{Bench: b, server: s, sessions: sessions, timeout: timeout}
			if err := d.run(ctx); err != nil {
				return fmt.Errorf("%d sessions: %w", sessions, err)
			}
		}
		return nil
	})
}

// disconnect is one quorum's turn with a number of sessions.
type disconnect struct {
	*Bench
	server            *server.Server
	sessions          int
	timeout           time.Duration
	observer          *load.Control
	staying, vanishes *beats
}

func (d *disconnect) run(ctx context.Context) (err error) {
	if d.observer, err = load.Dial(ctx, d.server.Addr); err != nil {
		return err
	}
	if err := d.join(ctx); err != nil {
		return err
	}
	// Some hours, so to speak, in which nothing happens.
	before, err := d.others(ctx, "set, before", func() error { return timeouts.Sleep(ctx, d.timeout*3/2) })
	if err != nil {
		return err
	}
	if err := d.alive("before anybody had vanished", d.sessions); err != nil {
		return err
	}
	d.recordQuorum(0, d.server, before)
	if err := d.vanish(ctx); err != nil {
		return err
	}
	if err := timeouts.Sleep(ctx, d.timeout); err != nil {
		return err
	}
	early := d.alive("after the others had ended", len(d.staying.beats))
	lost := d.staying.pool.Sample().Lost
	gap, err := d.staying.leave(ctx)
	if lost > 0 {
		early = errors.Join(early, fmt.Errorf("%d connections that pinged were lost", lost))
	}
	if early != nil {
		early = fmt.Errorf("%w (the longest that one was silent is %v of %v)", early, gap.Round(time.Millisecond), d.timeout)
	}
	return errors.Join(early, err, d.observer.Close())
}

// alive tells whether as many sessions live as should.
func (d *disconnect) alive(when string, want int) error {
	n, err := d.observer.NumChildren("/beats")
	if err == nil && n != want {
		err = fmt.Errorf("%d sessions live %s, of %d that ping", n, when, want)
	}
	return err
}

func (d *disconnect) point(op string) report.Point {
	return report.Point{Scenario: "disconnect", Op: op, Shape: shape{d.sessions, 1}.String(), Server: d.server.Name.Side()}
}

// join opens all sessions.
func (d *disconnect) join(ctx context.Context) (err error) {
	stay := d.sessions / 5
	began := time.Now()
	if d.staying, err = startBeats(ctx, d.server, disconnectJoin, 0, stay, d.timeout); err != nil {
		return err
	}
	if d.vanishes, err = startBeats(ctx, d.server, disconnectJoin, stay, d.sessions-stay, d.timeout); err != nil {
		return err
	}
	for {
		n, err := d.observer.NumChildren("/beats")
		if err != nil {
			return err
		}
		if n == d.sessions {
			break
		}
		if time.Since(began) > patience {
			return fmt.Errorf("%d sessions have joined after %v", n, patience)
		}
		if err := timeouts.Sleep(ctx, 2*time.Millisecond); err != nil {
			return err
		}
	}
	point := d.point("join")
	point.Took = time.Since(began)
	usage, err := d.server.Usage()
	point.RSS = usage.RSS
	d.recordQuorum(0, d.server, point)
	return err
}

// others measures clients of each server that write now and then until until
// returns.
func (d *disconnect) others(ctx context.Context, op string, until func() error) (report.Point, error) {
	pool, err := open(ctx, d.server, len(d.server.Addrs), sessionTimeout)
	if err != nil {
		return report.Point{}, err
	}
	set := load.Set("/other", make([]byte, 100))
	pool.Start(1, func(i int) load.Program {
		return &thinker{pick: pick{template: set, size: 1, random: seeded(i)}, think: 20 * time.Millisecond}
	})
	point, err := measure(pool, d.server, d.point(op), until)
	point.CPU, point.GeneratorCPU = 0, 0 // of those few, most of which is not theirs
	point.More = map[string]float64{"slowest ms": float64(pool.Sample().Latency.Max().Milliseconds())}
	limited, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	return point, errors.Join(err, pool.Stop(limited), leave(limited, pool))
}

// vanish measures how those end that are heard of no more, and what it means for
// the others.
func (d *disconnect) vanish(ctx context.Context) error {
	point := d.point("last ends")
	var pings *load.Sample
	others, err := d.others(ctx, "set, meanwhile", func() error {
		d.staying.pool.Reset()
		began := time.Now()
		ends, err := d.vanishes.vanish()
		if err != nil {
			return err
		}
		gone, err := d.watch(ctx, ends)
		if err != nil {
			return err
		}
		pings = d.staying.pool.Sample()
		var late histogram.Histogram
		for i, at := range gone {
			late.Record(at.Sub(ends[i]))
		}
		last := gone[len(gone)-1]
		point.Took, point.P50, point.P99 = last.Sub(began), late.Quantile(0.5), late.Quantile(0.99)
		point.More = map[string]float64{
			"first ends ms": float64(gone[0].Sub(began).Milliseconds()), "latest after its time ms": float64(late.Max().Milliseconds()),
			"time in which all end ms": float64(last.Sub(gone[0]).Milliseconds()), "time in which all should ms": float64(ends[len(ends)-1].Sub(ends[0]).Milliseconds()),
		}
		return nil
	})
	if err != nil {
		return err
	}
	point.RSS = others.RSS
	d.recordQuorum(0, d.server, point)
	d.recordQuorum(0, d.server, others)
	living := d.point("ping, meanwhile")
	living.Rate, living.P50, living.P99, living.Lost = pings.Rate(), pings.Latency.Quantile(0.5), pings.Latency.Quantile(0.99), pings.Lost
	living.More = map[string]float64{"slowest ms": float64(pings.Latency.Max().Milliseconds())}
	d.recordQuorum(0, d.server, living)
	return nil
}

// watch returns when the sessions were seen to have ended, one time for each of
// ends, in order. What is seen is never before the fact: as many may be gone at
// any time as have reached the end of their time.
func (d *disconnect) watch(ctx context.Context, ends []time.Time) (gone []time.Time, err error) {
	for len(gone) < len(ends) {
		if err := timeouts.Sleep(ctx, 2*time.Millisecond); err != nil {
			return nil, err
		}
		alive, err := d.observer.NumChildren("/beats")
		if err != nil {
			return nil, err
		}
		now := time.Now()
		for len(gone) < min(d.sessions-alive, len(ends)) {
			if early := ends[len(gone)].Sub(now); early > 0 {
				return nil, fmt.Errorf("%d sessions have ended, one of them %v before its time", d.sessions-alive, early)
			}
			gone = append(gone, now)
		}
		if now.Sub(ends[len(ends)-1]) > patience {
			return nil, fmt.Errorf("%d sessions live %v after their time", alive, patience)
		}
	}
	return gone, nil
}
