package timeouts

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

func TestLimitsSatisfyTheirInequalities(t *testing.T) {
	for _, tick := range []time.Duration{time.Millisecond, 100 * time.Millisecond, time.Second, Tick, time.Minute} {
		for _, flush := range []time.Duration{0, Slow, tick, 3 * tick, time.Hour} {
			l := ForTick(tick)
			slack := l.Slack(flush)
			l.Silence, l.Request = l.Silence+slack, l.Request+slack
			for inequality, holds := range map[string]bool{
				"Stale ≤ 2 ticks":        l.Stale <= 2*tick,
				"0 < Margin":             0 < Margin,
				"Stale ≤ Lease - Margin": l.Stale <= l.Lease-Margin,
				"Slack ≤ 10 ticks":       slack <= 10*tick,
				"Stale < Silence":        l.Stale < l.Silence,
				"Silence ≤ Request":      l.Silence <= l.Request,
				"2 × Election ≤ Stale":   tick < Tick || 2*Election <= l.Stale,
				"4 × Election < Silence": tick < Tick || 4*Election < l.Silence,
			} {
				if !holds {
					t.Errorf("For(%v) = %+v with flushes of %v; want %s", tick, l, flush, inequality)
				}
			}
		}
	}
}

func TestThresholdsSatisfyTheirInequalities(t *testing.T) {
	for inequality, holds := range map[string]bool{
		"Slow < Election":       Slow < Election,
		"HungFlush < Silence":   HungFlush < Silence,
		"Stuck + 2 s < Silence": StuckFlush+2*time.Second < Silence,
		"2 × Answer < Evidence": 2*ResponseTimeout < ResponseTTL,
	} {
		if !holds {
			t.Errorf("%s is false; want it to hold", inequality)
		}
	}
}

func TestHedgeReturnsTheFirstResponse(t *testing.T) {
	errAway, errNo := errors.New("away"), errors.New("no")
	type attempt struct {
		seconds time.Duration
		err     error
	}
	lost := attempt{seconds: 1000}
	for name, c := range map[string]struct {
		attempts []attempt // all further ones are lost
		winner   int
		want     attempt
	}{
		"a quick answer":          {[]attempt{{1, nil}}, 0, attempt{1, nil}},
		"a late answer":           {[]attempt{{7, nil}, {7, nil}}, 0, attempt{7, nil}},
		"two lost requests":       {[]attempt{lost, lost, {1, nil}}, 2, attempt{5, nil}},
		"a refusal is an answer":  {[]attempt{lost, {1, errNo}}, 1, attempt{3, errNo}},
		"a failure is none":       {[]attempt{lost, {1, errAway}, {1, nil}}, 2, attempt{6, nil}},
		"the first attempt fails": {[]attempt{{1, errAway}}, 0, attempt{1, errAway}},
		"no answer":               {nil, 0, attempt{21, context.DeadlineExceeded}},
	} {
		synctest.Test(t, func(t *testing.T) {
			ctx, cancel := context.WithTimeout(t.Context(), 21*time.Second)
			defer cancel()
			var calls atomic.Int32
			call := func(ctx context.Context) (int, error) {
				i, a := int(calls.Add(1))-1, lost
				if i < len(c.attempts) {
					a = c.attempts[i]
				}
				return i, errors.Join(Sleep(ctx, a.seconds*time.Second), a.err)
			}
			began := time.Now()
			winner, err := Hedge(ctx, 2*time.Second, func(err error) bool { return errors.Is(err, errAway) }, call)
			took, want := time.Since(began), c.want.seconds*time.Second
			if winner != c.winner || !errors.Is(err, c.want.err) || took != want {
				t.Errorf("%s: got attempt %d, %v after %v; want attempt %d, %v after %v",
					name, winner, err, took, c.winner, c.want.err, want)
			}
		})
	}
}

func TestMarkOnlyMovesForward(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var m Watermark
		began := time.Now()
		time.AfterFunc(time.Second, func() { m.Advance(began.Add(-1)) })
		time.AfterFunc(2*time.Second, func() { m.Advance(began) })
		err := m.Await(t.Context(), began)
		if err != nil || time.Since(began) != 2*time.Second {
			t.Errorf("Await() = %v after %v; want nil after 2s", err, time.Since(began))
		}
		m.Advance(began.Add(-time.Hour))
		if !m.Covers(began) || m.Covers(began.Add(1)) {
			t.Errorf("the mark is at %v; want it to stay at %v", m.Time(), began)
		}
	})
}

func TestOnlyASlowDiskThatWorksGetsSlack(t *testing.T) {
	const s = time.Second
	for flush, want := range map[time.Duration]time.Duration{
		0: 0, Slow - 1: 0, s: 5 * s, 3 * s: 15 * s, StuckFlush - 1: 20 * s,
		StuckFlush: 0, Silence - sampleInterval: 0, time.Hour: 0,
	} {
		if got := ForTick(Tick).Slack(flush); got != want {
			t.Errorf("Slack(%v) = %v; want %v", flush, got, want)
		}
	}
}

func TestDelaysCountRecentSlowTimeOnce(t *testing.T) {
	const s = time.Second
	for name, c := range map[string]struct {
		waits                    int
		took, every, later, want time.Duration
	}{
		"fast":                    {100, Slow - 1, s, 0, 0},
		"one long stall":          {1, time.Minute, s, 0, Silence / 2},
		"many waits in one stall": {20, 8 * s, 0, 0, Silence / 2},
		"two stalls":              {2, 13 * s, 25 * s, 0, Silence},
		"always slow":             {9, s, s, 0, Silence},
		"slow for an hour":        {3600, s, s, 0, DelayWindow},
		"nearly forgotten":        {9, s, s, DelayWindow - s, s},
		"forgotten":               {9, s, s, DelayWindow, 0},
	} {
		synctest.Test(t, func(t *testing.T) {
			var d Delays
			for range c.waits {
				time.Sleep(c.every)
				d.Observe(c.took)
			}
			time.Sleep(c.later)
			if got := d.Total(); got != c.want {
				t.Errorf("%s: Total() = %v; want %v", name, got, c.want)
			}
		})
	}
}
