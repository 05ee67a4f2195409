package external

import (
	"testing"
	"time"
)

func TestSlowestFlushNeedsAMajorityOfWorkingDisks(t *testing.T) {
	const s = time.Second
	// Each function returns a member's metrics after so many seconds.
	slow := func(i int) gauges { return gauges{id: "a", flushes: float64(i / 2), flushSeconds: float64(i / 2 * 2)} }
	commits := func(i int) gauges { return gauges{id: "a", commits: float64(i / 6), commitSeconds: float64(i / 6 * 6)} }
	fast := func(i int) gauges { return gauges{id: "a", flushes: float64(8 * i), flushSeconds: float64(i)} }
	hangs := func(i int) gauges { return slow(min(i, 2)) }
	cutOff := func(i int) gauges { return map[bool]gauges{true: slow(i)}[i <= 2] }
	balanced := func(i int) gauges { return gauges{id: "ab"[i%2:][:1], flushes: float64(i), flushSeconds: float64(i)} }
	for name, c := range map[string]struct {
		members []func(int) gauges
		want    time.Duration
	}{
		"all are slow":        {[]func(int) gauges{slow, slow, slow}, 2 * s},
		"slow commits":        {[]func(int) gauges{commits}, 3 * s},
		"one is slow":         {[]func(int) gauges{fast, slow, fast}, 2 * s},
		"one hangs":           {[]func(int) gauges{fast, hangs, fast}, s / 8},
		"a majority hangs":    {[]func(int) gauges{hangs, hangs, slow}, 0},
		"this server is away": {[]func(int) gauges{cutOff, cutOff, cutOff}, 0},
		"a load balancer":     {[]func(int) gauges{balanced}, 0},
	} {
		var all []*endpoint
		began := time.Now()
		for _, metrics := range c.members {
			e := &endpoint{}
			for i := range 11 {
				e.disk = e.disk.after(metrics(i), began.Add(time.Duration(i)*s))
			}
			all = append(all, e)
		}
		if got := slowestFlush(all, began.Add(10*s)); got != c.want {
			t.Errorf("%s: slowestFlush() = %v; want %v", name, got, c.want)
		}
	}
}
