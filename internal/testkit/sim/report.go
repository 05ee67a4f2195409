package sim

import (
	"fmt"

	"github.com/hquorum/hquorum/internal/testkit/sim/judge"
)

// Report tells of the first violations, each with what happened around it.
func (r *Result) Report(seed uint64, steps int) string {
	return fmt.Sprintf("seed %d: %d violations. Repeat it with\n\n\tgo test ./internal/testkit/sim -run "+
		"TestSimulation "+
		"-seed %d -steps %d -v\n", seed, len(r.Violations), seed, steps) +
		judge.Report(r.History, r.notes, r.Violations)
}
