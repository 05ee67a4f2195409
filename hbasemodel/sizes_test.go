package hbasemodel

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
)

func TestRankingAgreesWithSortingAndSeldomLooksAtAll(t *testing.T) {
	const steps = 3000
	random, sizes, looks := rand.New(rand.NewPCG(1, 2)), map[string]int64{}, 0
	var r ranking
	var before []ZnodeSize
	for step := range steps {
		path, size := fmt.Sprint(random.IntN(150)), random.Int64N(5)
		if step/500%2 == 1 { // most disappear
			size = 0
		}
		changed := r.update(path, sizes[path], size)
		sizes[path] = size
		var want []ZnodeSize
		for path, size := range sizes {
			if size > 0 {
				want = append(want, ZnodeSize{path, size})
			}
		}
		slices.SortFunc(want, largerFirst)
		want = want[:min(len(want), mostSizes)]
		got := r.top(func(add func(string, int64)) {
			looks++
			for path, size := range sizes {
				add(path, size)
			}
		})
		if !slices.Equal(got, want) || step > 0 && !changed && !slices.Equal(before, want) {
			t.Fatalf("step %d: top() = %v after %v, changed = %v; want %v", step, got, before, changed, want)
		}
		before = want
	}
	if looks > steps/50 {
		t.Errorf("top looked at all sizes %d times in %d steps; want at most %d", looks, steps, steps/50)
	}
}
