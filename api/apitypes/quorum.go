package apitypes

import (
	"github.com/hquorum/hquorum/api/membership"
	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/doctor"
)

// Completeness describes whether the quorum has provided the requested data. Told means that it has.
type Completeness struct {
	Told bool `json:"told"`
	// Reason explains why it has not, and what would help. It is empty if Told is true.
	Reason string `json:"reason,omitempty"`
	// Missing names the members that have not responded, so that the data about their clients is missing.
	Missing []string `json:"missing,omitempty" doc:"members that have not answered for their clients"`
	// Hidden counts the entries that are left out for a visitor. Note explains that, and how to see them.
	Hidden int    `json:"hidden,omitempty" doc:"entries that are left out, because ACLs protect them"`
	Note   string `json:"note,omitempty" doc:"says that entries are hidden, and how to see them"`
}

// Sessions are the quorum's sessions with the roles of their clients.
type Sessions struct {
	Completeness
	Rows []*hbasemodel.Session `json:"rows"`
}

// Watches counts the watches, by znode and by session.
type Watches struct {
	Completeness
	hbasemodel.Watches
}

// Traffic is the unusual behaviour of clients.
type Traffic struct {
	Completeness
	hbasemodel.Traffic
}

// Others lists the programs other than HBase that keep znodes in the quorum.
type Others struct {
	Rows []*Other `json:"rows"`
	// Unsearched is how many znodes were not searched, because there are too many.
	Unsearched int `json:"unsearched,omitempty" doc:"znodes that were not searched, because there are too many"`
	// Note says that protected znodes were not searched, and how to see them.
	Note string `json:"note,omitempty" doc:"says that protected znodes were not searched"`
}

// Other is a program other than HBase.
type Other struct {
	// Program is its name, and Path where it has its znodes.
	Program string `json:"program"`
	Path    string `json:"path"`
	// Leader is the program's leading server, or empty if it has none at the moment. Office is the program's own term
	// for that role. Both are empty for a program without leaders.
	Office string `json:"office,omitempty"`
	Leader string `json:"leader,omitempty"`
	// Members are the program's live servers, if it registers them in the quorum.
	Members []string `json:"members"`
	// Hidden means that ACLs hide the leader or the members.
	Hidden bool `json:"hidden,omitempty" doc:"ACLs hide who leads or lives"`
	// Problem says what is wrong with the program. It is empty if nothing is.
	Problem string `json:"problem,omitempty"`
}

// Members are the quorum's own servers, and what is wrong with them.
type Members struct {
	membership.Membership
	Summary  string           `json:"summary" example:"3 of 3 members, zk2 leads, survives 1 failure"`
	Problems []doctor.Anomaly `json:"problems" doc:"the worst first"`
	Silenced []doctor.Anomaly `json:"silenced,omitempty" doc:"findings that do not count, because of --silence"`
}
