package hbasemodel

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/base/textfmt"
)

// This file has the results of hquorum's own calls to HBase's servers, which the Model stores beside the znodes.

// Probes are the results of calling the servers of a cluster. They reveal problems that znodes do not show.
type Probes struct {
	// Master is nil until the active master has answered.
	Master *MasterProbe `json:"master,omitempty"`
	// Failures lists the live servers whose last call failed, sorted by server.
	Failures []ProbeFailure `json:"failures,omitempty"`
	// Answered is a time since which every live server has answered a call. It is zero if one has not.
	Answered time.Time `json:"answered,omitzero"`
	// Strays are the regions that hbase:meta places on a dead server, and that the master is not recovering.
	Strays []ProbedRegion `json:"strays,omitempty"`
	// Unread says why the regions in hbase:meta have not been checked.
	Unread string `json:"unread,omitempty"`
	// Census is nil until hquorum has tried to read hbase:meta.
	Census *Census `json:"census,omitempty"`
	// Hung lists the servers on which writes hang, sorted by server. HungUnknown says why that is not known.
	Hung        []HungWrites `json:"hung,omitempty"`
	HungUnknown string       `json:"hungUnknown,omitempty"`
	// Faults are sorted by server. FaultsOmitted says which checks for faults were skipped, and why.
	Faults        []ServerFault `json:"faults,omitempty"`
	FaultsOmitted string        `json:"faultsOmitted,omitempty"`
	// LeftAlone has the tables that the checks do not read, each with the reason.
	LeftAlone map[string]string `json:"leftAlone,omitempty"`
	// Uncounted means that hquorum may not read the region servers' counters.
	Uncounted bool `json:"uncounted,omitempty"`
	// Reports is nil unless the active master answers, and has passed on the region servers' reports.
	Reports *Reports `json:"reports,omitempty"`
}

// MasterState says whether an active master serves.
type MasterState string

// The states of an active master.
const (
	// MasterNotRunning means that the master answers every call with ServerNotRunningYetException.
	MasterNotRunning MasterState = "not-running"
	// MasterInitializing means that the master answers most calls with PleaseHoldException.
	MasterInitializing MasterState = "initializing"
	MasterReady        MasterState = "ready"
)

// Readiness says whether an active master has finished its initialization, and how long that took.
type Readiness struct {
	State MasterState `json:"state" enum:"not-running,initializing,ready"`
	// AfterMs is the time from active to ready, 0 if that is not known. AtMost says that it is an upper bound.
	AfterMs int64 `json:"afterMs,omitempty"`
	AtMost  bool  `json:"atMost,omitempty"`
}

// String returns a phrase such as "ready after 24 s", or "" if r is nil.
func (r *Readiness) String() string {
	if r == nil {
		return ""
	}
	after := textfmt.Duration(time.Duration(r.AfterMs) * time.Millisecond)
	switch {
	case r.State != MasterReady:
		return "not ready"
	case r.AfterMs == 0:
		return "ready"
	case r.AtMost:
		return "ready within " + after
	}
	return "ready after " + after
}

// MasterProbe is the last answer of an active master.
type MasterProbe struct {
	Server payload.ServerName `json:"server"`
	// Epoch identifies the master's term.
	Epoch     int64     `json:"epoch"`
	At        time.Time `json:"at"`
	Readiness Readiness `json:"readiness"`
	// Step is the current step of the master's initialization, if it reports one. Advancing means that the step has
	// changed since the previous call.
	Step      string `json:"step,omitempty"`
	Advancing bool   `json:"advancing,omitempty"`
	// MaintenanceMode means that the master was started with hbase.master.maintenance_mode.
	MaintenanceMode bool `json:"maintenanceMode,omitempty"`
	// Transitions are the regions in transition, the oldest first.
	Transitions []ProbedRegion `json:"transitions,omitempty"`
	// Unlisted are region servers with a znode that the master does not count as live. Ghosts are those that it counts
	// although they have no znode.
	Unlisted []payload.ServerName `json:"unlisted,omitempty"`
	Ghosts   []payload.ServerName `json:"ghosts,omitempty"`
	// Cleared are dead region servers that an operator has removed from the master's list (clear_deadservers).
	Cleared []payload.ServerName `json:"cleared,omitempty"`
	// RefusesAt is set if the master runs on hquorum's machine and listens only on loopback, because its name resolves
	// to that. It lists the machine's other addresses, at all of which the master's port refuses connections.
	RefusesAt []string `json:"refusesAt,omitempty"`
	// Version is HBase's version on the master, if it has reported it.
	Version string `json:"version,omitempty"`
	// Coprocessor names a coprocessor of the master that is not HBase's own. If it is set, the checks do not ask the
	// master for lists, such as those of tables and procedures.
	Coprocessor string `json:"coprocessor,omitempty"`
	// Procedures is nil if the master has not listed them.
	Procedures *MasterProcedures `json:"procedures,omitempty"`
	// ProceduresPaused means that Procedures is nil because the list is too large or too slow to ask for each time.
	ProceduresPaused bool `json:"proceduresPaused,omitempty"`
}

// SetProbes replaces the probes of a cluster. It does nothing for an unknown cluster. The caller must not change the
// probes afterwards.
func (w Writer) SetProbes(parent string, p *Probes) {
	m := w.model
	m.mu.Lock()
	defer m.mu.Unlock()
	c := m.clusters[parent]
	if c == nil {
		return
	}
	h := c.history
	if h.probes = p; p == nil || p.Master == nil {
		return
	}
	if h.readiness[p.Master.Epoch] = &p.Master.Readiness; len(h.readiness) > maxTerms {
		delete(h.readiness, slices.Min(slices.Collect(maps.Keys(h.readiness))))
	}
}

// Probes returns the probes that SetProbes last stored, or nil.
func (m *Model) Probes(parent string) (*Probes, error) {
	return read(m, parent, func(c *cluster, _ Observed) *Probes { return c.history.probes })
}

// MasterProcedures are the unfinished procedures of a master that have no parent.
type MasterProcedures struct {
	// Count is their total number. Rows has only the oldest ones, the oldest first.
	Count int               `json:"count"`
	Rows  []MasterProcedure `json:"rows,omitempty"`
}

// MasterProcedure is a piece of a master's work, as `list_procedures` shows it.
type MasterProcedure struct {
	ID uint64 `json:"id"`
	// Class is the name of its Java class, such as ServerCrashProcedure. State is HBase's, such as WAITING_TIMEOUT.
	Class string    `json:"class"`
	State string    `json:"state"`
	Since time.Time `json:"since"`
	// Table, Region, Server and WAL say what it works on, as far as that is known. Region is an encoded name.
	Table  string             `json:"table,omitempty"`
	Region string             `json:"region,omitempty"`
	Server payload.ServerName `json:"server,omitzero"`
	WAL    string             `json:"wal,omitempty"`
	// WaitsFor is the descendant that it ultimately waits for, found by following the oldest unfinished child at each
	// level. It is nil if there is no unfinished child.
	WaitsFor *MasterProcedure `json:"waitsFor,omitempty"`
}

// String returns a phrase such as "CreateTableProcedure 12 for table t (RUNNABLE)", with what the procedure waits for.
func (p MasterProcedure) String() string {
	text := fmt.Sprintf("%s %d", p.Class, p.ID)
	switch {
	case p.WAL != "":
		text += " for the WAL " + p.WAL
	case p.Region != "" && p.Server.Host != "":
		text += " for region " + p.Region + " on " + p.Server.Address()
	case p.Region != "":
		text += " for region " + p.Region + " of " + p.Table
	case p.Table != "":
		text += " for table " + p.Table
	case p.Server.Host != "":
		text += " for " + p.Server.Address()
	}
	if p.WaitsFor != nil {
		return text + ", which waits for " + p.WaitsFor.String()
	}
	return text + " (" + p.State + ")"
}

// MasterProcedures returns the procedures of the active master. It returns nil if that master has not listed them, or
// no longer answers.
func (s *Snapshot) MasterProcedures() *MasterProcedures {
	active, p := s.Masters.Active, s.Probes
	if active == nil || p == nil || p.Master == nil || p.Master.Epoch != active.Epoch {
		return nil
	}
	for _, f := range p.Failures {
		if f.Server == active.Server {
			return nil
		}
	}
	return p.Master.Procedures
}

// Census is the result of reading all of hbase:meta, and asking the region servers whether they have those regions. It
// covers hbase:meta and the enabled tables, without split parents and secondary replicas.
type Census struct {
	// At is when the reading began. After Expires, the next census is overdue.
	At      time.Time `json:"at"`
	Expires time.Time `json:"expires"`
	// Counts and Servers are empty if hbase:meta could not be read. Probes.Unread then says why.
	Counts RegionCounts `json:"counts"`
	// Servers counts the open regions by their server's full name. It omits servers without regions.
	Servers map[string]int `json:"servers,omitempty"`
	// Unavailable lists the regions that were not served in two readings in a row, the oldest first.
	Unavailable RegionGroups `json:"unavailable,omitempty"`
	// Unconfirmed says why more regions may be unavailable. It is empty if there is no such doubt.
	Unconfirmed string `json:"unconfirmed,omitempty"`
}

// RegionCounts counts regions by state.
type RegionCounts struct {
	Open         int `json:"open" doc:"open on a live server"`
	InTransition int `json:"inTransition" doc:"opening or closing, or not open in the latest reading only"`
	Offline      int `json:"offline" doc:"closed, on a dead server, or unknown to their server"`
	Missing      int `json:"missing" doc:"ranges of rows that have no region in hbase:meta"`
	Overlapping  int `json:"overlapping" doc:"open, but another region has some of their rows"`
}

// Total returns the number of regions in all states.
func (n RegionCounts) Total() int {
	return n.Open + n.InTransition + n.Offline + n.Missing + n.Overlapping
}

// CurrentCensus returns the census if it is complete and has not expired, and otherwise nil. p may be nil.
func (p *Probes) CurrentCensus(now time.Time) *Census {
	if p == nil || p.Census == nil || p.Unread != "" || now.After(p.Census.Expires) {
		return nil
	}
	return p.Census
}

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

// String returns a phrase such as "27 regions of 3 tables are offline".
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
