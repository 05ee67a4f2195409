package commit

import (
	"testing"
	"time"
)

func TestPaceChoosesBetweenOverlapAndWait(t *testing.T) {
	const ms, near = time.Millisecond, time.Millisecond / 2
	steady := func(commit, flush, distance time.Duration) pace { return pace{commit, commit, commit, flush, distance} }
	loopback, slowDisks, zones := steady(ms, 0, near), steady(400*ms, 400*ms, near), steady(8*ms, ms, 6*ms)
	for name, c := range map[string]struct {
		pace           pace
		writes         int
		follows, hurry bool
		want           sendTiming
	}{
		"on loopback":            {pace: loopback, want: sendTiming{wait: ms}},
		"on a slow CPU":          {pace: steady(3*ms, 0, near), want: sendTiming{wait: 3 * ms}},
		"under load":             {pace: pace{ms, 20 * ms, 20 * ms, 0, near}, want: sendTiming{wait: 5 * ms}},
		"in a hurry":             {pace: loopback, hurry: true},
		"a crowd":                {pace: loopback, writes: 1000},
		"on slow disks":          {pace: slowDisks, want: sendTiming{wait: 50 * ms}},
		"a crowd on slow disks":  {pace: slowDisks, writes: 1000, want: sendTiming{wait: 50 * ms}},
		"slow disks in zones":    {pace: steady(80*ms, 60*ms, 10*ms), want: sendTiming{wait: 10 * ms}},
		"during stalls":          {pace: steady(time.Minute, 0, near), want: sendTiming{wait: 125 * ms}},
		"after a stall":          {pace: pace{ms, time.Second, ms, 0, near}, want: sendTiming{wait: 5 * ms}},
		"across zones":           {pace: zones, want: sendTiming{overlap: ms}},
		"a follower in zones":    {pace: zones, follows: true, want: sendTiming{wait: 5 * ms}},
		"overloaded in zones":    {pace: pace{3 * ms, 30 * ms, 30 * ms, ms, 2 * ms}},
		"at an unknown distance": {pace: steady(8*ms, 0, 0), want: sendTiming{overlap: ms}},
	} {
		if got := c.pace.next(c.writes, !c.follows, c.hurry); got != c.want {
			t.Errorf("%s: got %+v; want %+v", name, got, c.want)
		}
	}
}

// Without a measured distance, the commits decide whether records overlap.
func TestPaceFollowsCommits(t *testing.T) {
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
		if got := p.next(1, true, false).overlap > 0; got != c.want {
			t.Errorf("%s: got overlap %v, want %v", name, got, c.want)
		}
	}
}
