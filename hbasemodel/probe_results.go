package hbasemodel

import (
	"fmt"
	"time"

	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/base/textfmt"
)

// FailureKind says how a call to a server has failed.
type FailureKind string

// The kinds of failures.
const (
	// FailureUnresolved means that the server's host name does not resolve.
	FailureUnresolved FailureKind = "unresolved"
	// FailureUnreachable means that the server's port accepts no connection.
	FailureUnreachable FailureKind = "unreachable"
	// FailureSilent means that the server accepts connections, but answers no call.
	FailureSilent FailureKind = "silent"
	// FailureSkipped means that hquorum may not connect to the server, or cannot log in. The server may be healthy.
	FailureSkipped FailureKind = "skipped"
)

// ProbeFailure is a server that could not be called.
type ProbeFailure struct {
	Server payload.ServerName `json:"server"`
	Kind   FailureKind        `json:"kind" enum:"unresolved,unreachable,silent,skipped"`
	// Detail is what happened, such as "it did not answer within 10 s".
	Detail string `json:"detail"`
	// Since is when calls began to fail in this way.
	Since time.Time `json:"since"`
}

// HungWrites are calls that a region server has begun, and does not finish.
type HungWrites struct {
	Server payload.ServerName `json:"server"`
	// Since and Seen are when hquorum first and last saw writes hang there.
	Since time.Time `json:"since"`
	Seen  time.Time `json:"seen"`
}

// FaultKind says how a region server fails its clients although it answers.
type FaultKind string

// The kinds of faults.
const (
	// ReadsFail means that hquorum's own reads of a region keep failing.
	ReadsFail FaultKind = "reads-fail"
	// ScansBreak means that the server keeps counting scans that fail halfway.
	ScansBreak FaultKind = "scans-break"
	// BadFile means that the server keeps reading HFile blocks with a wrong checksum.
	BadFile FaultKind = "bad-file"
	// TooBusy means that the server keeps rejecting writes with RegionTooBusyException.
	TooBusy FaultKind = "too-busy"
	// OverQuota means that the server enforces a space quota on a table.
	OverQuota FaultKind = "over-quota"
	// ScansWait means that the handlers for scans are busy, while other calls are answered.
	ScansWait FaultKind = "scans-wait"
	// CallsFail means that the server keeps counting exceptions, which may be its clients' own mistakes.
	CallsFail FaultKind = "calls-fail"
	// CallsSlow means that hquorum's empty calls keep taking more than a second. The server may be a master.
	CallsSlow FaultKind = "slow"
)

// ServerFault is a way in which a region server fails its clients although it answers.
type ServerFault struct {
	Server payload.ServerName `json:"server"`

	Kind FaultKind `json:"kind" enum:"reads-fail,scans-break,bad-file,too-busy,over-quota,scans-wait,calls-fail,slow"`
	// Table is set for ReadsFail and OverQuota. Region, an encoded name, and Exception are set for ReadsFail.
	Table     string    `json:"table,omitempty"`
	Region    string    `json:"region,omitempty"`
	Exception string    `json:"exception,omitempty"`
	Since     time.Time `json:"since"`
}

// ProbedRegion is a region that does not serve.
type ProbedRegion struct {
	Table   string `json:"table"`
	Encoded string `json:"encoded"`
	// State is HBase's, such as OPENING.
	State  string             `json:"state,omitempty"`
	Server payload.ServerName `json:"server,omitzero"`
	// Since is when a transition began, as far as that is known.
	Since time.Time `json:"since,omitzero"`
}

// RegionFault says why a region is not served.
type RegionFault string

// The faults of regions.
const (
	RegionInTransition RegionFault = "in-transition"
	RegionClosed       RegionFault = "closed"
	RegionOnDeadServer RegionFault = "on-dead-server"
	// RegionNotServed means that the live server on which the region is recorded does not serve it.
	RegionNotServed   RegionFault = "not-served"
	RegionMissing     RegionFault = "missing"
	RegionOverlapping RegionFault = "overlapping"
	// RegionNotOpen means that no server lists a region for some rows. hbase:meta, which knows why, was not read.
	RegionNotOpen RegionFault = "not-open"
)

// RegionGroup is a number of regions of one table that have the same fault.
type RegionGroup struct {
	Table string      `json:"table"`
	Fault RegionFault `json:"fault" enum:"in-transition,closed,on-dead-server,not-served,missing,overlapping,not-open"`
	Count int         `json:"count"`
	// Names has the encoded names of the first few. For RegionMissing and RegionNotOpen it has ranges of rows.
	Names []string `json:"names"`
	// Server is the first region's server, for RegionOnDeadServer and RegionNotServed.
	Server payload.ServerName `json:"server,omitzero"`
	// Since is when hquorum first found one of them unavailable.
	Since time.Time `json:"since"`
	// Abandoned means that the master was asked between the two readings, and had no procedure for these regions.
	Abandoned bool `json:"abandoned,omitempty"`
}

// RegionGroups is a list of regions that are not served.
type RegionGroups []RegionGroup

// String returns words such as "27 regions of 3 tables are offline".
func (groups RegionGroups) String() string {
	if len(groups) == 0 {
		return "no regions are offline"
	}
	n, tables, faults := 0, map[string]bool{}, map[RegionFault]int{}
	for _, g := range groups {
		n, tables[g.Table] = n+g.Count, true
		faults[g.Fault] += g.Count
	}
	of, state := "table "+groups[0].Table, "offline"
	if len(tables) > 1 {
		of = textfmt.Number(len(tables)) + " tables"
	}
	switch n {
	case faults[RegionMissing]:
		state = "missing from hbase:meta"
	case faults[RegionOverlapping]:
		state = "overlapping"
	case faults[RegionNotOpen]: // a range of rows can have any number of regions
		return fmt.Sprintf("Some rows of %s are offline", of)
	}
	if n == 1 {
		return fmt.Sprintf("1 region of %s is %s", of, state)
	}
	return fmt.Sprintf("%s regions of %s are %s", textfmt.Number(n), of, state)
}
