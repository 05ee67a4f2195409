package doctor

import (
	"time"

	"github.com/hquorum/hquorum/hbasemodel"
)

// Verdict answers the first question: is HBase healthy, and if not, what is missing?
type Verdict struct {
	// State is the verdict in one word.
	State Health `json:"state,omitempty" enum:"healthy,unchecked,warning,critical"`
	// Headline states the worst finding, such as "27 regions of 3 tables are offline", or else what is known to work.
	Headline string `json:"headline,omitempty" doc:"the worst problem, or else what is known to work"`
	// Regions is nil if the regions were not checked.
	Regions *hbasemodel.RegionCounts `json:"regions,omitempty" doc:"missing if the regions were not checked"`
	// Unchecked says why there is no evidence that all regions are served. It is empty if they were checked.
	Unchecked string `json:"unchecked,omitempty" doc:"why the regions were not checked, or not all of them"`
	// Omitted says which optional evidence is missing. The verdict can be Healthy without it.
	Omitted string `json:"omitted,omitempty" doc:"what was not checked, although the verdict can be healthy without it"`
	// LeftAlone has the tables that the checks do not read, each with the reason. The history does not keep it.
	LeftAlone map[string]string `json:"leftAlone,omitempty" doc:"why the checks do not read a table, by its name"`
	// Stale means that hquorum no longer sees the cluster, so that the verdict is about what it saw last.
	Stale bool `json:"stale,omitempty" doc:"the verdict is about the last known state"`
	// Severity is the severity of the worst finding, and empty if there is none. Notices do not count.
	Severity Severity `json:"severity,omitempty" enum:"critical,warning" doc:"missing if no problem is known"`
	// Text sums up the servers, such as "1 of 3 region servers up, no active master".
	Text string `json:"text"`
	// Advice says what to do first, and is empty if there is nothing to do.
	Advice string `json:"advice,omitempty" doc:"what to do first"`
	// Up counts the live region servers. Expected adds those that left recently and were not replaced.
	Up       int `json:"up" doc:"live region servers"`
	Expected int `json:"expected" doc:"live region servers, and those that left recently and were not replaced"`
	// Missing are the region servers that left recently and are not back, the latest first.
	Missing []*hbasemodel.Leaver `json:"-"`
	// Absent names all masters and region servers that are not back, however long ago they left.
	Absent []string `json:"-"`
	// Confirmed is a time since which all servers have answered, and the regions were counted. It may be zero.
	Confirmed time.Time `json:"-"`
}

// Health is a verdict in one word. Package lookout has its values.
type Health string

// Anomalies is the evaluation of a cluster: its findings, and the verdict.
type Anomalies struct {
	// Cluster is the cluster's parent znode.
	Cluster string  `json:"cluster"`
	Verdict Verdict `json:"verdict"`
	// Rows are sorted, the worst first.
	Rows []Anomaly `json:"rows"`
	// Pending are the findings that have not lasted long enough to count.
	Pending []Anomaly `json:"pending"`
	// Silenced are the findings that do not count, because of lookout.Options.Silence.
	Silenced []Anomaly `json:"silenced,omitempty" doc:"findings that do not count, because of --silence"`
	// NotExamined are the rules, or parts of rules, for which the quorum does not provide the facts.
	NotExamined []NotExamined `json:"notExamined"`
	// Ended are the findings that were resolved in the last day, the latest first.
	Ended []Ended `json:"ended"`
	// EndedCut is set if Ended was truncated to 200 entries. Findings resolved at or before that time may be missing.
	EndedCut time.Time `json:"endedCut,omitzero" doc:"set if ended is cut: problems resolved by then may be missing"`
	// Examined is the time of the evaluation, or zero if there has been none yet.
	Examined time.Time `json:"examined,omitzero"`
}

// Ended is a finding that has been resolved.
type Ended struct {
	Anomaly
	// Over is when the doctor first found it resolved.
	Over time.Time `json:"over"`
}

// Severity says how serious a finding is.
type Severity string

// The severities.
const (
	// Critical means that the cluster is broken, or about to be.
	Critical Severity = "critical"
	// Warning means that somebody should look at it today.
	Warning Severity = "warning"
	// Info means that nothing is wrong yet.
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

// Anomaly is a finding: a condition that one of the doctor's rules has detected.
type Anomaly struct {
	// Rule and Name are the rule's ID and Name.
	Rule     string   `json:"rule"`
	Name     string   `json:"name"`
	Severity Severity `json:"severity" enum:"critical,warning,info"`
	// Cluster is the cluster's parent znode. Subject is what the finding is about, such as a server, a table or a
	// znode. Rule, Cluster and Subject together identify the finding.
	Cluster string `json:"cluster"`
	Subject string `json:"subject"`
	// Summary is a headline without a final period. Message describes the finding in full sentences.
	Summary     string `json:"summary,omitempty" doc:"a headline"`
	Message     string `json:"message"`
	Explanation string `json:"explanation"`
	Advice      string `json:"advice"`
	// Since is when it began, as far as that is known, else when it was first seen.
	Since time.Time `json:"since"`
	// Urgent means that there are only seconds to act, so a list should not omit it in favour of worse findings.
	Urgent bool `json:"urgent,omitempty" doc:"there are only seconds to act"`
	// Early means that clients are waiting, but that HBase may still recover by itself. Such a finding counts for the
	// verdict, but causes no event unless it lasts.
	Early bool `json:"early,omitempty" doc:"clients are waiting, but HBase may still recover by itself"`
	// Stale means that it is shown as it was last seen, because the evidence for checking it again is missing.
	Stale bool `json:"stale,omitempty" doc:"as it was last seen: it cannot be checked now"`
	// Cause and CauseSubject are the Rule and Subject of the finding that explains this one. Advice is then copied from
	// that finding.
	Cause        string `json:"cause,omitempty" doc:"the rule of the problem that explains this one"`
	CauseSubject string `json:"causeSubject,omitempty" doc:"the subject of that problem"`
	// CauseCluster is the parent znode of another cluster of the quorum, if a critical finding there explains this one.
	CauseCluster string `json:"causeCluster,omitempty" doc:"another cluster whose critical problem explains this one"`
	// Unmatched are the entries of the silence for this rule that match nothing now.
	Unmatched []string `json:"unmatched,omitempty" doc:"entries of --silence for this rule that match nothing now"`
	// Znodes are the paths of the znodes that are the evidence.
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

// NotExamined is a rule, or a part of one, that could not be evaluated, because the quorum does not provide the facts.
type NotExamined struct {
	Rule string `json:"rule"`
	Name string `json:"name"`
	// Part names the part of the rule that was not evaluated. It is empty for the whole rule.
	Part string `json:"part,omitempty"`
	// Reason is the same for all rules that lack the same fact.
	Reason string `json:"reason"`
}

// Rule describes one check of the doctor.
type Rule struct {
	// ID is short and never changes, such as "M1". Name says it in words, such as "master-znode-deleted-by-other".
	ID   string `json:"id"`
	Name string `json:"name"`
	// Severity is the severity of most of the rule's findings. Some are milder or worse.
	Severity Severity `json:"severity" enum:"critical,warning,info"`
	// When says under which conditions the rule fires.
	When string `json:"when,omitempty"`
	// Explanation says why it matters and what HBase does. Advice says what to do.
	Explanation string `json:"explanation"`
	Advice      string `json:"advice"`
	// ForMs is how long the condition must hold, in milliseconds.
	ForMs int64 `json:"forMs"`
}
