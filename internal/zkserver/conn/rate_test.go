package conn

import (
	"testing"
	"time"
)

func TestBucket(t *testing.T) {
	now := time.Unix(1000, 0)
	b := newBucket(Rate{Tokens: 3, FillCount: 2, FillTime: 10 * time.Millisecond}, now)
	took := func(n int) (got int) {
		for range n {
			if b.take(now) {
				got++
			}
		}
		return got
	}
	if got := took(5); got != 3 {
		t.Errorf("%d at once", got)
	}
	now = now.Add(10 * time.Millisecond) // not longer than FillTime
	if got := took(5); got != 0 {
		t.Errorf("%d too early", got)
	}
	now = now.Add(time.Millisecond)
	if got := took(5); got != 2 {
		t.Errorf("%d after 11 ms", got)
	}
	now = now.Add(time.Hour)
	if got := took(9); got != 3 {
		t.Errorf("%d after an hour", got)
	}
	if free := newBucket(Rate{}, now); !free.take(now) || free.chance() != 0 {
		t.Error("no bound is one")
	}
}

func TestBucketRefusesAtRandom(t *testing.T) {
	now := time.Unix(1000, 0)
	b := newBucket(Rate{Tokens: 1, FillTime: time.Hour, Freeze: time.Second, DropIncrease: 0.5, DropDecrease: 0.25},
		now)
	if !b.take(now) {
		t.Error("the only token is refused")
	}
	for _, want := range []float64{0.5, 1, 1} {
		now = now.Add(2 * time.Second)
		if b.take(now); b.chance() != want {
			t.Errorf("the chance is %v, want %v", b.chance(), want)
		}
	}
	now = now.Add(2 * time.Hour) // full again
	b.take(now)
	if got := b.chance(); got != 0.75 {
		t.Errorf("the chance is %v after a rest", got)
	}
}
