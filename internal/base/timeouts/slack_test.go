package timeouts

import (
	"testing"
	"time"
)

func TestSlack(t *testing.T) {
	const s = time.Second
	for flush, want := range map[time.Duration]time.Duration{
		0: 0, Slow - 1: 0, s: 5 * s, 3 * s: 15 * s, Stuck - 1: 20 * s,
		Stuck: 0, Silence - sampleInterval: 0, time.Hour: 0,
	} {
		if got := ForTick(Tick).Slack(flush); got != want {
			t.Errorf("Slack(%v) = %v; want %v", flush, got, want)
		}
	}
}
