package hbasemodel

import (
	"maps"
	"slices"
	"time"

	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/base/textfmt"
)

// Probes are the results of calling the servers of a cluster. They reveal problems that znodes do not show.
type Probes struct {
	// Master is nil until the active master has answered.
	Master *MasterProbe `json:"master,omitempty"`
	// Failures lists the live servers whose last call failed, sorted by server.
	Failures []ProbeFailure `json:"failures,omitempty"`
	// Answered is a time since which every live server has answered a call. It is zero if one has not.
	Answered time.Time `json:"answered,omitzero"`
	// Strays are regions that hbase:meta records on a dead server which the master does not recover.
	Strays []ProbedRegion `json:"strays,omitempty"`
	// Unread says why the regions in hbase:meta have not been checked.
	Unread string `json:"unread,omitempty"`
	// Census is nil until hquorum has tried to read hbase:meta.
	Census *Census `json:"census,omitempty"`
	// Hung lists the servers on which writes hang, sorted by server. HungUnknown says why that is not known.
	Hung        []HungWrites `json:"hung,omitempty"`
	HungUnknown string       `json:"hungUnknown,omitempty"`
	// Faults are sorted by server. FaultsOmitted says which could not be looked for, and why.
	Faults        []ServerFault `json:"faults,omitempty"`
	FaultsOmitted string        `json:"faultsOmitted,omitempty"`
	// LeftAlone has the tables that the checks do not read, each with the reason.
	LeftAlone map[string]string `json:"leftAlone,omitempty"`
	// Requests has the requests a second that each region server has reported to the master, by its full name.
	Requests map[string]int `json:"requests,omitempty"`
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

// String returns words such as "ready after 24 s", or "" if r is nil.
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
	// RefusesAt is set if the master runs on hquorum's machine, where its name stands for loopback. It has the
	// machine's other addresses, if its port refuses connections at all of them.
	RefusesAt []string `json:"refusesAt,omitempty"`
	// Version is HBase's version on the master, if it has reported it.
	Version string `json:"version,omitempty"`
	// Coprocessor names a coprocessor of the master that is not HBase's own. The checks then ask for no lists.
	Coprocessor string `json:"coprocessor,omitempty"`
	// Procedures is nil if the master has not listed them.
	Procedures *MasterProcedures `json:"procedures,omitempty"`
	// ProceduresPaused means that Procedures is nil because the list is too large or too slow to ask for each time.
	ProceduresPaused bool `json:"proceduresPaused,omitempty"`
}

// SetProbes replaces the probes of a cluster. It does nothing for an unknown cluster. The caller must not change the
// probes afterwards.
func (m *Model) SetProbes(parent string, p *Probes) {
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
