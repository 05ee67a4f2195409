package commit

import (
	"testing"
	"time"
)

func TestPace(t *testing.T) {
	const ms, near = time.Millisecond, time.Millisecond / 2
	for name, c := range map[string]struct {
		first, then, last time.Duration // commits: one, a thousand, and one
		flush, distance   time.Duration
		follows, hurry    bool
		want              step
	}{
		"on loopback":                 {ms, ms, ms, 0, near, false, false, step{wait: ms}},
		"on a slow CPU":               {3 * ms, 3 * ms, 3 * ms, 0, near, false, false, step{wait: 3 * ms}},
		"under load":                  {ms, 20 * ms, 20 * ms, 0, near, false, false, step{wait: 5 * ms}},
		"in a hurry":                  {ms, ms, ms, 0, near, false, true, step{}},
		"on slow disks":               {400 * ms, 400 * ms, 400 * ms, 400 * ms, near, false, false, step{wait: 50 * ms}},
		"on slow disks, across zones": {80 * ms, 80 * ms, 80 * ms, 60 * ms, 10 * ms, false, false, step{wait: 10 * ms}},
		"on disks that have stalled":  {time.Minute, time.Minute, time.Minute, 0, near, false, false, step{wait: 125 * ms}},
		"after a stall":               {time.Minute, time.Minute, ms, 0, near, false, false, step{wait: 5 * ms}},
		"across zones":                {8 * ms, 8 * ms, 8 * ms, ms, 6 * ms, false, false, step{overlap: ms}},
		"across zones, on a follower": {8 * ms, 8 * ms, 8 * ms, ms, 6 * ms, true, false, step{wait: 5 * ms}},
		"across zones, overloaded":    {3 * ms, 3 * ms, 100 * ms, ms, 2 * ms, false, false, step{}},
		"at an unknown distance":      {8 * ms, 8 * ms, 8 * ms, 0, 0, false, false, step{overlap: ms}},
		"after a slow start":          {time.Second, 8 * ms, 8 * ms, 0, 0, false, false, step{overlap: ms}},
	} {
		p := pace{flush: c.flush, distance: c.distance}
		p.observe(c.first)
		for range 1000 {
			p.observe(c.then)
		}
		p.observe(c.last)
		got := p.next(!c.follows, c.hurry)
		if got = (step{got.overlap.Round(time.Microsecond), got.wait.Round(time.Microsecond)}); got != c.want {
			t.Errorf("%s: got %+v; want %+v", name, got, c.want)
		}
	}
}

// Without a measured distance, the commits show that a network has become slow.
func TestPaceFollowsSlowerNetwork(t *testing.T) {
	var p pace
	p.observe(time.Millisecond)
	for range 1000 {
		p.observe(30 * time.Millisecond)
	}
	if got := p.next(true, false); got.overlap == 0 {
		t.Errorf("got %+v; want an overlap", got)
	}
}
