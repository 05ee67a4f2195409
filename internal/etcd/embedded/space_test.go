package embedded

import (
	"testing"
	"time"
)

// TestWasteful: which files are worth being copied.
func TestWasteful(t *testing.T) {
	const quota = 8192
	for name, c := range map[string]struct {
		size, inUse int64 // MiB
		worth, soon bool
	}{
		"new":                       {1, 1, false, false},
		"small, and half of it air": {100, 50, false, false},
		"light, and much air":       {400, 100, true, false},
		"light, but not enough air": {380, 100, false, false},
		"heavy, and much air":       {4000, 1000, false, false},
		"near the quota":            {6200, 4000, true, true},
		"near the quota, no air":    {6200, 6000, false, false},
	} {
		worth, soon := worthDefragmenting(c.size*mib, c.inUse*mib, quota*mib)
		if worth != c.worth || soon != c.soon {
			t.Errorf("%s: worth %t, soon %t", name, worth, soon)
		}
	}
}

// TestInTurn: at no time is it the turn of two, and everybody has one.
func TestInTurn(t *testing.T) {
	const members = 5
	turns := map[int]int{}
	for second := range int64(members * 2 * turnInterval / time.Second) {
		now, whose := time.Unix(1_700_000_000+second, 0), -1
		for rank := range members {
			if !inTurn(now, turnInterval, rank, members) {
				continue
			}
			if whose >= 0 {
				t.Fatalf("at %v it is the turn of %d and %d", now, whose, rank)
			}
			whose = rank
			turns[rank]++
		}
	}
	for rank := range members {
		if want := 2 * int(turnInterval/3/time.Second); turns[rank] != want {
			t.Errorf("%d may start in %d seconds, want %d", rank, turns[rank], want)
		}
	}
	if !inTurn(time.Unix(1, 0), turnInterval, 0, 1) || inTurn(time.Unix(1, 0), turnInterval, -1, 3) {
		t.Error("one that is alone must wait, or one that was removed need not")
	}
}
