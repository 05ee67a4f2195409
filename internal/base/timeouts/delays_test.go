package timeouts

import (
	"testing"
	"testing/synctest"
	"time"
)

func TestDelays(t *testing.T) {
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
		"slow for an hour":        {3600, s, s, 0, Memory},
		"nearly forgotten":        {9, s, s, Memory - s, s},
		"forgotten":               {9, s, s, Memory, 0},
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
