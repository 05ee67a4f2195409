package replay

import (
	"slices"
	"testing"
	"time"
)

// After a change, the calls of Ready come at growing intervals, until there have been too many.
func TestReadyComesAtGrowingIntervalsAfterAChange(t *testing.T) {
	began := time.Date(2026, 3, 1, 0, 0, 0, 0, time.UTC)
	p := readySchedule{
		began: began, end: began.Add(time.Hour), lastReadyAt: began, lastChangeAt: began.Add(10 * time.Second),
	}
	var looks []int
	for range 9 {
		at, _ := p.next()
		looks = append(looks, int(at.Sub(began).Seconds()))
		p.lastReadyAt = at
	}
	if want := []int{11, 12, 14, 18, 26, 42, 74, 138, 253}; !slices.Equal(looks, want) {
		t.Errorf("looks after %d s, want %d", looks, want)
	}
	p.lastReadyAt, p.lastChangeAt, p.calls = began, began.Add(10*time.Second), maxReadyCalls
	if at, changed := p.next(); changed || at.Sub(began) != 2*time.Minute {
		t.Errorf("after too many: %v, %v", at, changed)
	}
}
