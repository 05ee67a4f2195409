package doctor

import "time"

// Severity says how bad an anomaly is.
type Severity string

// The severities.
const (
	// Critical: the cluster is broken, or about to be.
	Critical Severity = "critical"
	// Warning: somebody should look, today.
	Warning Severity = "warning"
	// Info: nothing is wrong yet.
	Info Severity = "info"
)

// Rank orders severities, the worst first: 0 for Critical.
func (s Severity) Rank() int {
	switch s {
	case Critical:
		return 0
	case Warning:
		return 1
	}
	return 2
}

// Anomaly is a rule that found something.
type Anomaly struct {
	// Rule and Name are the rule's ID and Name.
	Rule     string   `json:"rule"`
	Name     string   `json:"name"`
	Severity Severity `json:"severity" enum:"critical,warning,info"`
	// Cluster is its parent. Subject is what the rule found wanting: a server, a
	// table, a znode. Rule, Cluster and Subject together are the anomaly's identity.
	Cluster string `json:"cluster"`
	Subject string `json:"subject"`
	// Summary is a headline without a final period. Message says what is the matter in full sentences.
	Summary     string `json:"summary,omitempty" doc:"a headline"`
	Message     string `json:"message"`
	Explanation string `json:"explanation"`
	Advice      string `json:"advice"`
	// Since is when it began, as far as that is known, else when it was first seen.
	Since time.Time `json:"since"`
	// Urgent means that there are only seconds to act, so that a list should not leave it out for worse problems.
	Urgent bool `json:"urgent,omitempty" doc:"there are only seconds to act"`
	// Early means that clients are waiting, but that HBase may still recover by itself. Such an anomaly counts for the
	// verdict, but causes no event unless it lasts.
	Early bool `json:"early,omitempty" doc:"clients are waiting, but HBase may still recover by itself"`
	// Stale means that it is shown as it was last seen, because the evidence for checking it again is missing.
	Stale bool `json:"stale,omitempty" doc:"as it was last seen: it cannot be checked now"`
	// Cause and CauseSubject are the Rule and Subject of the anomaly that explains this one, and whose Advice it has.
	Cause        string `json:"cause,omitempty" doc:"the rule of the problem that explains this one"`
	CauseSubject string `json:"causeSubject,omitempty" doc:"the subject of that problem"`
	// Unmatched are the entries of the silence for this rule that match nothing now.
	Unmatched []string `json:"unmatched,omitempty" doc:"entries of --silence for this rule that match nothing now"`
	// Znodes are the paths that tell it.
	Znodes []string `json:"znodes,omitempty"`
	// Instances are all its subjects, the worst and oldest first, if a rule has found more than three. Subject is
	// "several" then, until the last of them is resolved.
	Instances []Instance `json:"instances,omitempty" doc:"all subjects of a problem whose subject is 'several'"`
}

// Instance is one of the subjects of an Anomaly that has several.
type Instance struct {
	Subject  string    `json:"subject"`
	Severity Severity  `json:"severity" enum:"critical,warning,info"`
	Message  string    `json:"message"`
	Since    time.Time `json:"since"`
}

// NotExamined is a rule, or a part of one, whose facts the quorum does not tell.
type NotExamined struct {
	Rule string `json:"rule"`
	Name string `json:"name"`
	// Part is what of the rule was not examined, empty for all of it.
	Part string `json:"part,omitempty"`
	// Reason is the same for all that lack the same fact.
	Reason string `json:"reason"`
}
