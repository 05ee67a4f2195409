package snapshot

import (
	"math"
	"testing"

	"github.com/hquorum/hquorum/internal/zk/datatree"
)

func TestSequenceCounterSurvives(t *testing.T) {
	for _, want := range []int32{3, 1<<30 - 1, 1 << 30, 1<<30 + 5, math.MaxInt32} {
		for children := range 4 {
			stat := (&datatree.Node{Creates: want}).Stat(children)
			if got := creates(stat.Cversion, children); got != want {
				t.Errorf("creates(%d, %d) = %d; want %d", stat.Cversion, children, got, want)
			}
		}
	}
}
