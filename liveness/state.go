package liveness

import "time"

// Phase is how a Registration stands.
type Phase string

// The phases. Suspect leads back to Connected or on to Lost, Lost nowhere.
const (
	// Connected: the quorum was heard from not long ago.
	Connected Phase = "connected"
	// Suspect: it was not. Until State.Deadline nobody else can have taken over.
	Suspect Phase = "suspect"
	// Lost: the server is none any more, for State.Reason.
	Lost Phase = "lost"
)

// Reason says why a registration is lost.
type Reason string

// The reasons.
const (
	// Expired: the quorum ended the session. Others have taken over or are about to.
	Expired Reason = "expired"
	// InDoubt: the quorum was not heard from for so long that it may end the
	// session at State.Deadline. The znode may be there until then, and beyond if
	// the connection comes back: Close deletes it.
	InDoubt Reason = "in-doubt"
	// Deleted: another session deleted the znode; one's own session lives. The
	// master has seen it: it recovers the regions.
	Deleted Reason = "deleted"
	// ClientClosed: this program closed the session.
	ClientClosed Reason = "client-closed"
	// Withdrawn: Registration.Close was called.
	Withdrawn Reason = "withdrawn"
	// HBaseStarted means that Options.Parent is empty, and that HBase's Java servers have started under "/hbase". The
	// registration deletes its znode, so that they do not take it for one of them.
	HBaseStarted Reason = "hbase-started"
)

// explanations are sentences for people.
var explanations = map[Reason]string{
	Expired:      "the quorum ended the session: it had not heard from this process for the session's timeout",
	InDoubt:      "the quorum did not answer for so long that it may end the session any moment",
	Deleted:      "another session deleted the znode, while this one lives",
	ClientClosed: "this program closed its session",
	Withdrawn:    "this program withdrew its registration",
	HBaseStarted: "HBase has started under the default parent znode",
}

// State is how a Registration stands, and for how long.
type State struct {
	Phase Phase
	Since time.Time // when the phase began
	// Deadline is until when the server may act as a registered one without being
	// heard from again; where it is Lost, until when nobody can have taken over, so
	// what is left to stop safely: the margin if InDoubt, nothing otherwise.
	// Compare it with time.Now only: it lives on the monotonic clock.
	Deadline time.Time
	// Reason is why it is lost, empty if it is not. Explanation is a sentence for
	// people, Err what the client said last, nil while all is well.
	Reason      Reason
	Explanation string
	Err         error
}

// Left is how long the server may act as a registered one, at the time of the call;
// 0 where it must have stopped.
func (s State) Left() time.Duration { return max(time.Until(s.Deadline), 0) }
