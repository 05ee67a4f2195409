package sim

import (
	"fmt"
	"strings"

	"github.com/hquorum/hquorum/internal/testkit/sim/judge"
)

// Report tells of the first violations, each with what happened around it.
func (r *Result) Report(o Options) string {
	var flags []string
	for name, set := range map[string]bool{
		"journal": o.Journal, "contention": o.Contention, "disks": o.Disks, "silence": o.Silence,
		"distant": o.Distant, "lasting": o.Lasting, "aside": o.Aside, "slow": o.Slow,
	} {
		if set {
			flags = append(flags, " -"+name)
		}
	}
	return fmt.Sprintf("seed %d: %d violations. Repeat it with\n\n\tgo test ./internal/testkit/sim -run "+
		"TestSimulation -seed %[1]d -steps %[3]d%s -v\n", o.Seed, len(r.Violations), o.Steps, strings.Join(flags, "")) +
		judge.Report(r.History, r.notes, r.Violations)
}
