package hbasemodel

import (
	"cmp"
	"time"
)

// Cause says why an ephemeral znode is gone.
type Cause string

// The causes.
const (
	// CauseClosed: the owner closed its session in good order.
	CauseClosed Cause = "closed"
	// CauseExpired: the owner was silent for longer than its session's timeout.
	CauseExpired Cause = "expired"
	// CauseWithdrawn: the owner deleted the znode itself and lives on.
	CauseWithdrawn Cause = "withdrawn"
	// CauseDeleted: another session deleted it; the owner may live on.
	CauseDeleted Cause = "deleted"
	// CauseShimDied: the server that kept the session is gone, and nobody resumed
	// the session elsewhere in time.
	CauseShimDied Cause = "shim-died"
	// CauseUnknown: the quorum does not tell.
	CauseUnknown Cause = "unknown"
)

// Words returns the cause as operators say it. crashed is that of the Departure, whose Cause is CauseExpired.
func (c Cause) Words(crashed bool) string {
	switch c {
	case CauseClosed, CauseWithdrawn:
		return "exited"
	case CauseExpired:
		if crashed {
			return "crashed"
		}
		return "session expired"
	case CauseDeleted:
		return "znode deleted"
	case CauseShimDied:
		return "lost with its hquorum server"
	default:
		return "cause unknown"
	}
}

// Exit says how a region server ended that gave up its znode by itself. A stop and an abort look the same to the
// quorum, so only the master can tell. Exit is empty if the master has not told.
type Exit string

// The ways to exit.
const (
	// ExitAborted means that the server reported a fatal error to the master.
	ExitAborted Exit = "aborted"
	// ExitStopped means that the master's list of such reports has none from the server.
	ExitStopped Exit = "stopped"
)

// Connection says how a server was connected when its session expired or another session deleted
// its znode, empty where that is not known.
type Connection string

// The states of a connection.
const (
	// ConnectionOpen: as of a process that stands still, or behind a network that does.
	ConnectionOpen Connection = "open"
	// ConnectionEnded: as of a process that has died.
	ConnectionEnded Connection = "ended"
)

// Departure is what a quorum knows of an ephemeral znode that is gone.
type Departure struct {
	Path    string    `json:"path"`
	Session SessionID `json:"session"`
	// Since is when the znode was made, Left when it went.
	Since time.Time `json:"since,omitzero"`
	Left  time.Time `json:"left,omitzero"`
	// Czxid is the transaction that made the znode, 0 where it is not known.
	Czxid int64 `json:"czxid,omitempty"`
	Cause Cause `json:"cause" enum:"closed,expired,withdrawn,deleted,shim-died,unknown"`
	// Address is host:port of the owner's connection, the last one that is known.
	Address string `json:"address,omitempty"`
	// TimeoutMs is the session's timeout in milliseconds.
	TimeoutMs int64 `json:"timeoutMs,omitempty"`
	// Heard is when the owner was heard last.
	Heard time.Time `json:"heard,omitzero"`
	// SilenceMs is the longest silence of the owner, in milliseconds, in the
	// minutes before it was heard last. A client pings after a third of its timeout.
	SilenceMs int64 `json:"silenceMs,omitempty"`
	// Connection is for CauseExpired, and for CauseDeleted if it had ended.
	Connection Connection `json:"connection,omitempty" enum:"open,ended"`
	// Crashed is for CauseExpired: the owner's process had died at Heard, which was noticed before the
	// timeout had passed.
	Crashed bool `json:"crashed,omitempty" doc:"its process had died, which was noticed before the timeout"`
	// Returned is when an owner that was taken for crashed came back. Crashed is false then.
	Returned time.Time `json:"returned,omitzero" doc:"when it came back, after it was taken for crashed by mistake"`
	// EndedBy is for CauseExpired: the operator who ended the session, or the option "--unreachable-timeout".
	// For CauseShimDied, it is "restore" or "member survive" if that has ended all sessions.
	EndedBy string `json:"endedBy,omitempty" doc:"user@host of expire, --unreachable-timeout, restore or member survive"` //nolint:lll // a tag
	// Paused and MachineLost are those of the Session when it expired.
	Paused      bool      `json:"paused,omitempty" doc:"it was silent while its machine answered"`
	MachineLost time.Time `json:"machineLost,omitzero" doc:"when its machine last answered, if it answered no member"`
	// Limit names the option that turned away connections from the owner's machine while the owner had none.
	Limit string `json:"limit,omitempty" doc:"the limit that turned away connections from its machine meanwhile"`
	// By and ByAddress are the session that deleted the znode, for CauseDeleted.
	By        SessionID `json:"by,omitzero"`
	ByAddress string    `json:"byAddress,omitempty"`
	// Shim is the server that kept the session.
	Shim string `json:"shim,omitempty"`
	// Member is that server's name, if it is known.
	Member string `json:"member,omitempty" doc:"the name of the server that kept the session"`
	// Exit is for CauseClosed and CauseWithdrawn, and for a server that died during its abort.
	Exit Exit `json:"exit,omitempty" enum:"aborted,stopped" doc:"how it exited; missing if the master has not told"`
	// AbortReason is for ExitAborted. It is one line of text from HBase.
	AbortReason string `json:"abortReason,omitempty" doc:"HBase's reason for the abort, and its cause"`
}

// Words returns why the server left in a word or two, such as "aborted" or "session expired".
func (d *Departure) Words() string { return cmp.Or(string(d.Exit), d.Cause.Words(d.Crashed)) }

// Failed reports whether the server aborted, or lost its znode without giving it up.
func (d *Departure) Failed() bool {
	return d.Exit == ExitAborted || d.Cause != CauseClosed && d.Cause != CauseWithdrawn
}
