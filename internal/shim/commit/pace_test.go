package commit

import (
	"testing"
	"time"
)

func TestPace(t *testing.T) {
	const ms = time.Millisecond
	for name, c := range map[string]struct {
		first, then time.Duration
		commits     int
		want        bool
	}{
		"on loopback":                {ms, ms, 100, false},
		"across zones":               {3 * ms, 4 * ms, 100, true},
		"overloaded":                 {3 * ms, 30 * ms, 100, false},
		"after a slow start":         {time.Second, 3 * ms, 100, true},
		"on a network that got slow": {ms, 30 * ms, 1000, true},
	} {
		var p pace
		p.observe(c.first)
		for range c.commits {
			p.observe(c.then)
		}
		if _, got := p.gap(); got != c.want {
			t.Errorf("%s: got overlap %v, want %v", name, got, c.want)
		}
	}
}
