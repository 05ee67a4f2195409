package doctor

import (
	"testing"
	"time"

	"github.com/hquorum/hquorum/hbasemodel"
)

func TestRestartLoopEndsAsDocumented(t *testing.T) {
	for life, end := range map[time.Duration]time.Duration{
		10 * time.Second:  30 * time.Second,
		30 * time.Second:  time.Minute,
		110 * time.Second: 3 * time.Minute,
	} {
		for age, want := range map[time.Duration]int{end - time.Second: 1, end + time.Second: 0} {
			p := healthy(t)
			restarts(3, life, hbasemodel.CauseExpired)(p)
			p.wait(age)
			got := of(p.examine().Anomalies, "R12")
			if len(got) != want {
				t.Errorf("lives of %v, then one of %v: got %q, want %d findings", life, age, texts(got), want)
			}
		}
	}
}
