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

// Rule is one thing that should not be.
type Rule struct {
	// ID is short and stays, such as "M1"; Name says it in words, such as
	// "master-znode-deleted-by-other".
	ID   string `json:"id"`
	Name string `json:"name"`
	// Severity is that of most findings; some are milder or worse.
	Severity Severity `json:"severity" enum:"critical,warning,info"`
	// When says under which conditions the rule fires.
	When string `json:"when,omitempty"`
	// Explanation says why it matters and what HBase does, Advice what to do.
	Explanation string `json:"explanation"`
	Advice      string `json:"advice"`
	// For is how long the condition must hold, ForMs the same in milliseconds.
	For   time.Duration `json:"-"`
	ForMs int64         `json:"forMs"`

	outage causality
	look   *look
}

// causality says whether what a rule finds can cause an outage. Every rule must set it.
type causality int

const (
	// canCause means that it can make servers fail, or keep regions from serving.
	canCause causality = iota + 1
	// cannotCause means that it is a risk, a symptom, or the trouble of one client or feature.
	cannotCause
)
