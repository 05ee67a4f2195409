package doctor

import (
	"time"

	"github.com/hquorum/hquorum/hbasemodel/doctor"
)

// The types of the doctor's results are public.
type (
	Severity    = doctor.Severity
	Anomaly     = doctor.Anomaly
	Instance    = doctor.Instance
	NotExamined = doctor.NotExamined
	Tally       = doctor.Tally
	Verdict     = doctor.Verdict
	Health      = doctor.Health
	Anomalies   = doctor.Anomalies
	Ended       = doctor.Ended
)

// The severities.
const (
	Critical = doctor.Critical
	Warning  = doctor.Warning
	Info     = doctor.Info
)

// Rule describes one kind of fault, and how to detect it.
type Rule struct {
	// ID is short and stable, such as "M1". Name is descriptive, such as "master-znode-deleted-by-other".
	ID   string
	Name string
	// Severity applies to most of the rule's findings. Some are milder or worse.
	Severity Severity
	// When describes the conditions under which the rule fires.
	When string
	// Explanation describes why it matters and what HBase does. Advice describes what to do.
	Explanation string
	Advice      string
	// For is how long the condition must hold.
	For time.Duration

	outage causality
	check  *check
}

// causality states whether a rule's findings can cause an outage. Every rule must set it.
type causality int

const (
	// canCause means that it can make servers fail, or keep regions from serving.
	canCause causality = iota + 1
	// cannotCause means that it is a risk or a side effect, or affects only one client or feature.
	cannotCause
)

// AllRules describes the rules about a cluster, followed by those about the quorum itself.
func AllRules() (all []doctor.Rule) {
	for _, r := range append(Rules(), MemberRules()...) {
		all = append(all, doctor.Rule{
			ID: r.ID, Name: r.Name, Severity: r.Severity, When: r.When, Explanation: r.Explanation, Advice: r.Advice,
			ForMs: r.For.Milliseconds(),
		})
	}
	return all
}

// Count counts findings by severity.
func Count(anomalies []Anomaly) (t Tally) {
	for _, a := range anomalies {
		switch a.Severity {
		case Critical:
			t.Critical++
		case Warning:
			t.Warning++
		default:
			t.Info++
		}
	}
	return t
}
