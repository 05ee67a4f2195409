package monitor

import (
	"cmp"

	"github.com/hquorum/hquorum/internal/monitor/doctor"
)

// The verdicts.
const (
	// Healthy means that there is no problem, and evidence that all regions are served.
	Healthy doctor.Health = "healthy"
	// Unchecked means that no problem is known, but that evidence is missing.
	Unchecked doctor.Health = "unchecked"
	Warning                 = doctor.Health(doctor.Warning)
	Critical                = doctor.Health(doctor.Critical)
)

// decide is the one function that decides a verdict: the worst finding; else Unchecked if evidence is missing; else
// Healthy. v comes from gather, and findings have the worst first.
func decide(v doctor.Verdict, findings []doctor.Anomaly) doctor.Verdict {
	switch {
	case len(findings) > 0 && findings[0].Severity != doctor.Info:
		worst := findings[0]
		v.State, v.Severity = doctor.Health(worst.Severity), worst.Severity
		v.Headline, v.Advice = cmp.Or(worst.Summary, worst.Message), worst.Advice
	case v.Unchecked != "":
		v.State = Unchecked
	default:
		v.State = Healthy
	}
	return v
}

func worstFirst(a, b doctor.Anomaly) int { return a.Severity.Rank() - b.Severity.Rank() }
