package symptom

import (
	"time"

	"github.com/hquorum/hquorum/hbasemodel/payload"
)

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

// Fault is a way in which a region server fails its clients although it answers.
type Fault struct {
	Server payload.ServerName `json:"server"`

	Kind FaultKind `json:"kind" enum:"reads-fail,scans-break,bad-file,too-busy,over-quota,scans-wait,calls-fail,slow"`
	// Table is set for ReadsFail and OverQuota. Region, an encoded name, and Exception are set for ReadsFail.
	Table     string    `json:"table,omitempty"`
	Region    string    `json:"region,omitempty"`
	Exception string    `json:"exception,omitempty"`
	Since     time.Time `json:"since"`
}
