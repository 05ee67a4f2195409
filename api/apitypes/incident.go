package apitypes

import (
	"time"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/doctor"
)

// Incident is a one-page account of what happened to a cluster between two moments.
type Incident struct {
	// Cluster is the cluster's parent znode.
	Cluster string    `json:"cluster"`
	From    time.Time `json:"from"`
	To      time.Time `json:"to"`
	// Known is the time from which the account is complete. It is zero if the account is complete from From on.
	Known time.Time `json:"known,omitzero"`
	// Overview sums the period up, such as "2 outages, 3 min 7 s in all; watched for 17 of 60 min".
	Overview string `json:"overview,omitempty" doc:"the period in one line"`
	// Verdict is the cluster's state at To.
	Verdict doctor.Verdict `json:"verdict" doc:"the state at the end"`
	// Severity is the highest severity in the period, even if that event is over. It is empty if nothing bad happened.
	Severity doctor.Severity `json:"severity,omitempty" enum:"critical,warning" doc:"of the worst that happened"`
	// Verdicts cover the time from From to To.
	Verdicts []Period `json:"verdicts,omitempty" doc:"the verdict over time"`
	// Open is what is wrong at To, the worst first. The next three are in chronological order.
	Open    []Entry  `json:"open,omitempty" doc:"what is wrong at the end, the worst first"`
	Outages []Outage `json:"outages,omitempty" doc:"each outage, with its length, cause and cure"`
	Unusual []Entry  `json:"unusual,omitempty" doc:"bad news that is part of no outage"`
	Routine []Entry  `json:"routine,omitempty" doc:"routine work"`
	// Omitted counts the rows that did not fit into Unusual and Routine.
	Omitted int `json:"omitted,omitempty" doc:"rows for which unusual and routine have no room"`
	// Rows are in chronological order. They include findings that began before From.
	Rows []DescribedEvent `json:"rows"`
	// Members are the events of the quorum itself, which have no Rows.
	Members []Entry `json:"members,omitempty" doc:"the events of the quorum's own servers"`
	// Untold lists what the quorum does not know, and where to look instead.
	Untold []string `json:"untold"`
	// Normal lists what was not affected, and how busy the quorum was.
	Normal []string `json:"normal"`
}

// Period is a time in which the verdict stayed the same.
type Period struct {
	From  time.Time `json:"from"`
	Until time.Time `json:"until"`
	// State is a lookout.Health. It is "unchecked" where the verdict is not known.
	State string `json:"state" enum:"healthy,unchecked,warning,critical" doc:"unchecked also where it is not known"`
}

// Entry describes one event, or several that belong together.
type Entry struct {
	// Time is the time of the first event.
	Time time.Time `json:"time"`
	Tone Tone      `json:"tone" enum:"good,bad,plain"`
	Text string    `json:"text"`
	// Severity is set if the entry is a finding of the doctor.
	Severity doctor.Severity `json:"severity,omitempty" enum:"critical,warning"`
	// Details are further lines.
	Details []string `json:"details,omitempty"`
	// Count is how many events it stands for.
	Count int `json:"count" doc:"how many events it stands for"`
	// Told means that the entry belongs to an Outage whose heading or details already say the same.
	Told bool `json:"told,omitempty" doc:"its outage's text or details already say this"`
}

// Outage is one outage of an Incident. Its Entry describes what happened and for how long. The details give its cause
// and what ended it.
type Outage struct {
	Entry
	// Until is zero if it is not over.
	Until   time.Time `json:"until,omitzero" doc:"missing if it is not over"`
	Entries []Entry   `json:"entries,omitempty" doc:"what happened in it"`
}

// Loss is one or more servers of the same role that left together, for the same reason.
type Loss struct {
	// Time is when the first of them left, and Until when the last one did.
	Time  time.Time       `json:"time"`
	Until time.Time       `json:"until"`
	Role  hbasemodel.Role `json:"role" enum:"master,backup-master,region-server"`
	// Who names the servers or, if they are many, what they have in common.
	Who string `json:"who" doc:"their names, or what they share if they are many"`
	// Why is their cause in words, such as "crashed".
	Why string `json:"why"`
	// Count is how many departures there were, and Down is how many of the servers are not back.
	Count int `json:"count"`
	Down  int `json:"down" doc:"how many of them are not back"`
	// Repeated means that one of the servers came back and left again within the Loss.
	Repeated bool `json:"repeated,omitempty" doc:"one of the servers left more than once"`
	// Status is "back", "still down", "3 still down", "drained before" or "came back, and left again". It is empty if
	// their names are not known.
	Status string `json:"status,omitempty" doc:"whether they are back, in words"`
	// Explanation is the explanation of the last departure.
	Explanation string `json:"explanation"`
	// Leavers are the servers, the last to leave first.
	Leavers []*hbasemodel.Leaver `json:"-"`
}

// Failed reports whether the servers failed. See hbasemodel.Departure.Failed.
func (l *Loss) Failed() bool { return l.Leavers[0].Failed() }
