package hbasemodel

import (
	"fmt"
	"time"

	"github.com/hquorum/hquorum/hbasemodel/payload"
)

// MasterProcedures are the unfinished procedures of a master that have no parent.
type MasterProcedures struct {
	// Count counts them all. Rows has the oldest ones, in that order.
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
	// WaitsFor is the end of the chain of its oldest unfinished children, or nil if it has none.
	WaitsFor *MasterProcedure `json:"waitsFor,omitempty"`
}

// String returns words such as "CreateTableProcedure 12 for table t (RUNNABLE)", and what the procedure waits for.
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
