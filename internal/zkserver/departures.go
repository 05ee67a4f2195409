package zkserver

import (
	"cmp"
	"slices"
	"time"

	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/internal/zkserver/replica"
	"github.com/hquorum/hquorum/shim/znode"
)

// Cause says why an ephemeral znode is gone.
type Cause string

// The causes.
const (
	// CauseClosed: its owner closed the session.
	CauseClosed Cause = "closed"
	// CauseExpired: its owner was silent for the session's timeout, or had Crashed.
	CauseExpired Cause = "expired"
	// CauseWithdrawn: its owner deleted it.
	CauseWithdrawn Cause = "withdrawn"
	// CauseDeleted: another session deleted it.
	CauseDeleted Cause = "deleted"
	// CauseShimDied: the server that kept the session was gone, or could not reach
	// the store, and nobody resumed the session elsewhere in time.
	CauseShimDied Cause = "shim-died"
)

// Connection says how an owner that fell silent was connected when its session
// expired, empty where that is not known.
type Connection string

// The states of a connection.
const (
	// ConnectionOpen: as of a process that stands still, or behind a network that does.
	ConnectionOpen Connection = "open"
	// ConnectionEnded: as of a process that has died.
	ConnectionEnded Connection = "ended"
)

// Departure says why an ephemeral znode that Config.Noted chose is gone. What is
// not known is zero.
type Departure struct {
	Path    znode.Path
	Session znode.SessionID // its owner
	Czxid   znode.Zxid      // the transaction that made it
	// Since is when the znode was made, Left when it went.
	Since, Left time.Time
	Cause       Cause
	// Address is the owner's host:port, as it was last known.
	Address string
	Timeout time.Duration // the session's
	// Heard is when the owner was heard last, Silence the longest that it had been
	// silent in the minutes before that.
	Heard   time.Time
	Silence time.Duration
	// Connection is for CauseExpired, and for CauseDeleted if it had ended.
	Connection Connection
	// Crashed is for CauseExpired: the owner's process had died at Heard, which was noticed before
	// the timeout had passed. See Config.ProcessPort.
	Crashed bool
	// Returned is when an owner that was taken for crashed came back with its session's password. Crashed is false
	// then.
	Returned time.Time
	// EndedBy is for CauseExpired: who has ended the session with Server.Expire. It is "--unreachable-timeout" if
	// Config.UnreachableTimeout has. For CauseShimDied, it is record.ByRestore, record.BySurvive or empty.
	EndedBy string
	// Paused and MachineLost are those of the Session when it expired.
	Paused      bool
	MachineLost time.Time
	// Limit names the option, such as max-client-cnxns, that turned away connections from the owner's machine while
	// the owner had none.
	Limit string
	// By is the session that deleted the znode, ByAddress its client's host:port;
	// for CauseDeleted.
	By        znode.SessionID
	ByAddress string
	// Shim is the Config.ID of the server that kept the session.
	Shim string
	// Exit and AbortReason say how and why the owner's process ended. Server.RecordExits adds them.
	Exit, AbortReason string
}

// departureOf translates what is stored; ok is false if that could not be read.
func departureOf(s record.Ephemeral, d *record.Departure) (out Departure, ok bool) {
	cause := Cause(d.Cause.String())
	byAddress, endedBy := d.Authors()
	return Departure{
		Path: s.Path, Session: s.Session, Czxid: d.Czxid, Since: time.UnixMilli(s.Since), Left: moment(d.Left), Cause: cause,
		Address: d.Address, Timeout: time.Duration(d.Timeout) * time.Millisecond,
		Heard: moment(d.Heard), Silence: time.Duration(d.Silence) * time.Millisecond,
		Connection: Connection(d.Connection.String()), Crashed: d.Crashed(), Shim: d.Server,
		By: d.By, ByAddress: byAddress, EndedBy: endedBy,
	}, cause != ""
}

// moment is the time of some milliseconds, of which 0 are unknown.
func moment(ms int64) time.Time {
	if ms == 0 {
		return time.Time{}
	}
	return time.UnixMilli(ms)
}

// departures returns those of the znodes that of says, in the order of Left.
func departures(v *replica.View, of func(znode.Path) bool) []Departure {
	var all []Departure
	for s, d := range v.Departures() {
		if out, ok := departureOf(s, d); ok && of(s.Path) {
			all = append(all, out)
		}
	}
	slices.SortFunc(all, func(a, b Departure) int {
		return cmp.Or(a.Left.Compare(b.Left), cmp.Compare(a.Path, b.Path), a.Since.Compare(b.Since))
	})
	return all
}

// onDeparted is the replica's hook.
func (s *Server) onDeparted(stay record.Ephemeral, d *record.Departure) {
	s.feed.add(stay)
	if out, ok := departureOf(stay, d); ok {
		s.tellFollowers(treeEvent{path: stay.Path, departure: &out})
	}
	s.observers.history.Try(func() { s.history.Departed(stay, d) })
}
