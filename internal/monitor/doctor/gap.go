package doctor

import (
	"slices"
	"strings"
)

// Gap is something that the quorum does not tell, with the rules that ask for it.
type Gap struct {
	Reason string
	// Rules are the IDs of those that were not examined, Parts of those that were
	// but for a part.
	Rules, Parts []string
}

// Gaps says each reason once.
func Gaps(all []NotExamined) []Gap {
	var gaps []Gap
	for _, n := range all {
		at := slices.IndexFunc(gaps, func(g Gap) bool { return g.Reason == n.Reason })
		if at < 0 {
			at, gaps = len(gaps), append(gaps, Gap{Reason: n.Reason})
		}
		rules := &gaps[at].Rules
		if n.Part != "" {
			rules = &gaps[at].Parts
		}
		if !slices.Contains(*rules, n.Rule) {
			*rules = append(*rules, n.Rule)
		}
	}
	return gaps
}

// String gives the rules: "M1, R2, and parts of M5".
func (g Gap) String() string {
	rules := strings.Join(g.Rules, ", ")
	if len(g.Parts) == 0 {
		return rules
	}
	return strings.TrimPrefix(rules+", and parts of "+strings.Join(g.Parts, ", "), ", and ")
}

// Blind counts the rules that were not examined at all.
func Blind(all []NotExamined) int {
	rules := map[string]bool{}
	for _, n := range all {
		if n.Part == "" {
			rules[n.Rule] = true
		}
	}
	return len(rules)
}
