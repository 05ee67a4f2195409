package election

import (
	"runtime"
	"slices"
	"testing"

	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/test/faults/election/contest"
	"github.com/hquorum/hquorum/test/faults/election/judge"
)

// TestMutants: the judge finds bugs that are put into the candidates, by the
// property that they break.
func TestMutants(t *testing.T) {
	suite.In(t, suite.Planted)
	before := runtime.GOMAXPROCS(1)
	defer runtime.GOMAXPROCS(before)
	for name, mutant := range contest.Mutants {
		t.Run(name, func(t *testing.T) {
			const enough = 100 // the rarest comes to light in one of eight
			for seed := range uint64(enough) {
				o := memoryOptions(1000 + 4*seed) // without masters such as HBase's
				o.Mutant, o.Terms = mutant.Mutant, 60
				out := memory(t, o)
				if slices.ContainsFunc(out.Violations, func(v judge.Violation) bool { return v.Property == mutant.Property }) {
					t.Logf("found in contest %d", seed+1)
					return
				}
			}
			t.Errorf("not found in %d contests", enough)
		})
	}
}
