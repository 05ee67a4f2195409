package memberstatus

import (
	"errors"
	"math/rand/v2"
	"slices"
	"testing"
	"time"
)

const s = time.Second

func TestServerStepsAsideOnlyWhileClearlySlowerThanAMajority(t *testing.T) {
	good, slow := []Delays{{}, {}}, Delays{Disk: 10 * s, Store: 10 * s}
	process, disk, store := asideReasons[0], asideReasons[1], asideReasons[2]
	waiting := func(d time.Duration) []Delays { return []Delays{{Store: d}, {Store: d}} }
	var j AsideTracker
	for _, round := range []struct {
		name   string
		own    Delays
		others []Delays
		want   error
	}{
		{"slow for a short time", Delays{Disk: 9 * s}, good, nil},
		{"all are slow", slow, []Delays{slow, slow}, nil},
		{"two are slow", slow, []Delays{slow, {}}, nil},
		{"one is dead", slow, good[:1], nil},
		{"a slow leader delays all", slow, []Delays{{Store: 10 * s}, {Store: 10 * s}}, disk},
		{"one poll fails", slow, nil, disk},
		{"it is recovering", Delays{Disk: 3 * s}, good, disk},
		{"it pauses, too", Delays{10 * s, 10 * s, 10 * s}, good, process},
		{"another dies", slow, good[:1], process},
		{"and stays dead", slow, good[:1], nil},
		{"and returns", slow, good, disk},
		{"it has been quiet", Delays{Disk: 2 * s}, good, disk},
		{"and stays so, but for a hiccup elsewhere", Delays{Disk: 2 * s, Store: 3 * s}, good, nil},
		{"it waits three times as long", Delays{Store: 12 * s}, waiting(4 * s), nil},
		{"it waits four times as long", Delays{Store: 10 * s}, waiting(2500 * time.Millisecond), store},
		{"the others wait once more", Delays{Store: 10 * s}, waiting(5 * s), store},
		{"and no more than that", Delays{Store: 10 * s}, waiting(5 * s), store},
		{"they slow down", Delays{Store: 10 * s}, waiting(6 * s), store},
		{"and stay slow", Delays{Store: 10 * s}, waiting(6 * s), nil},
	} {
		got := j.Evaluate(round.own, round.others, 3)
		if !errors.Is(got, round.want) {
			t.Errorf("%s: got %v; want %v", round.name, got, round.want)
		}
	}
}

// Even if all decide at the same moment, a majority keeps serving.
func TestOnlyAMinorityStepsAside(t *testing.T) {
	random, total := rand.New(rand.NewPCG(1, 1)), 0
	delay := func() time.Duration { return []time.Duration{0, 0, 2 * s, 9 * s, 10 * s, 40 * s}[random.IntN(6)] }
	for range 20_000 {
		all, aside := make([]Delays, 1+random.IntN(5)), 0
		for i := range all {
			all[i] = Delays{delay(), delay(), delay()}
		}
		for i, own := range all {
			if new(AsideTracker).Evaluate(own, slices.Concat(all[:i], all[i+1:]), len(all)) != nil {
				aside++
			}
		}
		if 2*aside >= len(all) {
			t.Fatalf("%d of %v step aside; want a minority", aside, all)
		}
		total += aside
	}
	if total == 0 {
		t.Error("no server has stepped aside; want some")
	}
}
