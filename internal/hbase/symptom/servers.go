// Package symptom defines what the prober finds wrong with HBase's servers and regions. hbasemodel.Probes holds it.
package symptom

import (
	"time"

	"github.com/hquorum/hquorum/hbasemodel/payload"
)

// HungWrites are calls that a region server has begun, and does not finish.
type HungWrites struct {
	Server payload.ServerName `json:"server"`
	// Since and Seen are when hquorum first and last saw writes hang there.
	Since time.Time `json:"since"`
	Seen  time.Time `json:"seen"`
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

// Region is a region that does not serve.
type Region struct {
	Table   string `json:"table"`
	Encoded string `json:"encoded"`
	// State is HBase's, such as OPENING.
	State  string             `json:"state,omitempty"`
	Server payload.ServerName `json:"server,omitzero"`
	// Since is when a transition began, as far as that is known.
	Since time.Time `json:"since,omitzero"`
}
