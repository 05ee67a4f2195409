package record

import (
	"cmp"
	"encoding/binary"
	"strings"
	"time"

	"github.com/hquorum/hquorum/shim/znode"
)

// This file defines what is recorded about the ephemeral znodes of masters and region servers: which znode is meant
// (Ephemeral), and why it is gone (Departure).

// Ephemeral identifies one lifetime of a tracked ephemeral znode, such as a region server's, from its creation
// (Arrival) to its deletion (Departure). If a session creates the same path twice within one millisecond, both count as
// one lifetime.
type Ephemeral struct {
	Session znode.SessionID
	// Since is when the znode was created, in milliseconds since the Unix epoch, clamped to the range from 0
	// to 1<<48 - 1.
	Since int64
	Path  znode.Path
}

// EphemeralOf returns the lifetime of n, an ephemeral znode at p.
func EphemeralOf(p znode.Path, n Node) Ephemeral {
	return Ephemeral{Session: n.Owner.Session(), Since: min(max(n.Ctime, 0), maxSince), Path: p}
}

const (
	maxSince  = 1<<48 - 1
	pathStart = len(ArrivalPrefix) + 16 + len("/") + 12 // where the path begins
)

// ArrivalKey returns the key of the Arrival that began s.
func (s Ephemeral) ArrivalKey() string { return s.key(ArrivalPrefix) }

// Compare orders ephemeral znodes by session, creation time and path.
func (s Ephemeral) Compare(other Ephemeral) int {
	return cmp.Or(
		cmp.Compare(s.Session, other.Session), cmp.Compare(s.Since, other.Since), cmp.Compare(s.Path, other.Path),
	)
}

// DepartureKey returns the key of the Departure that ended s.
func (s Ephemeral) DepartureKey() string { return s.key(DeparturePrefix) }

func (s Ephemeral) key(prefix string) string {
	since := hexKey("", uint64(min(max(s.Since, 0), maxSince)))
	return hexKey(prefix, uint64(s.Session)) + "/" + since[4:] + string(s.Path)
}

// ParseEphemeral parses a key of KindArrival or KindDeparture. ok is false for any other key.
func ParseEphemeral(key string) (s Ephemeral, ok bool) {
	if len(key) <= pathStart || !strings.HasPrefix(key, ArrivalPrefix) && !strings.HasPrefix(key, DeparturePrefix) ||
		key[pathStart-13] != '/' || key[pathStart] != '/' {
		return Ephemeral{}, false
	}
	id, ok := parseHex(key[len(ArrivalPrefix) : pathStart-13])
	since, also := parseHex(key[pathStart-12 : pathStart])
	if !ok || !also {
		return Ephemeral{}, false
	}
	return Ephemeral{Session: znode.SessionID(id), Since: int64(since), Path: znode.Path(key[pathStart:])}, true
}

// DepartureRetention is how long departures are remembered by default.
const DepartureRetention = 7 * 24 * time.Hour

// Cause describes why a tracked ephemeral znode is gone.
type Cause byte

// The causes.
const (
	// CauseClosed means that its owner closed the session.
	CauseClosed Cause = 1 + iota
	// CauseExpired means that its owner was silent for the session's timeout.
	CauseExpired
	// CauseWithdrawn means that its owner deleted it.
	CauseWithdrawn
	// CauseDeleted means that another session deleted it.
	CauseDeleted
	// CauseServerDied means that the session's hquorum server died, and the client did not reconnect.
	CauseServerDied
)

// String returns the name that is shown to users and in the API.
func (c Cause) String() string {
	names := [...]string{"", "closed", "expired", "withdrawn", "deleted", "shim-died"}
	if int(c) >= len(names) {
		return ""
	}
	return names[c]
}

// Connection describes the state of a silent owner's connection when its session expired.
type Connection byte

// The states of a connection.
const (
	ConnectionUnknown Connection = iota
	// ConnectionOpen is typical of a paused process or a network outage.
	ConnectionOpen
	// ConnectionEnded is typical of a process that has died.
	ConnectionEnded
)

// String returns the name that is shown to users and in the API.
func (c Connection) String() string {
	switch c {
	case ConnectionOpen:
		return "open"
	case ConnectionEnded:
		return "ended"
	default:
		return ""
	}
}

// The operations that can end all sessions. See Departure.ByAddress.
const (
	ByRestore = "restore"
	BySurvive = "member survive"
)

// connectionShift is the bit position of the Connection in the byte that it shares with the Cause.
const connectionShift = 4

// Departure says why a tracked ephemeral znode is gone. Times are milliseconds since the Unix epoch. A field that is
// not known is 0 or empty, and Complete may fill it in from the Arrival.
type Departure struct {
	Cause Cause
	Czxid znode.Zxid
	Left  int64
	// Timeout is the session timeout in milliseconds. Heard is when the client was last heard from, and Silence is its
	// longest silence, in milliseconds, in the minutes before that.
	Timeout int32
	Heard   int64
	Silence int32
	// Connection is set for CauseExpired. For CauseDeleted, Complete may derive it from the Arrival.
	Connection Connection
	// By is the session that deleted the znode, and ByAddress is its client's address. For CauseExpired ByAddress names
	// the operator who has ended the session, if one has. For CauseServerDied it may be ByRestore or BySurvive.
	By        znode.SessionID
	ByAddress string
	// Address is the owner's client address, and Server is the id of the session's hquorum server.
	Address, Server string
}

// clockError is the tolerance in milliseconds for the times of a Departure, which were rounded separately.
const clockError = 10

// Crashed reports whether the session was ended because the owner's process had died, at the time Heard. Nothing else
// expires a session with an ended connection before its timeout.
func (d *Departure) Crashed() bool {
	return d.Cause == CauseExpired && d.Connection == ConnectionEnded && d.Left-d.Heard < int64(d.Timeout)-clockError
}

// Authors returns the address of the client that has deleted the znode, and who or what has ended its session.
func (d *Departure) Authors() (byAddress, endedBy string) {
	if d.Cause == CauseExpired || d.Cause == CauseServerDied {
		return "", d.ByAddress
	}
	return d.ByAddress, ""
}

// Complete fills in the details about the owner that d lacks from the arrival.
func (d *Departure) Complete(a *Arrival) {
	if d.Timeout == 0 {
		d.Timeout = a.Timeout
	}
	if d.Address == "" {
		d.Address = a.Address
	}
	if d.Server == "" {
		d.Server = a.Server
	}
	if d.Cause == CauseDeleted && a.Server == "" {
		d.Connection = ConnectionEnded
	}
}

// Append appends the encoding of d to dst.
func (d Departure) Append(dst []byte) []byte {
	dst = append(dst, version, byte(d.Cause)|byte(d.Connection)<<connectionShift)
	dst = binary.AppendVarint(dst, int64(d.Czxid))
	dst = binary.AppendVarint(dst, d.Left)
	dst = binary.AppendVarint(dst, int64(d.Timeout))
	dst = binary.AppendVarint(dst, d.Heard)
	dst = binary.AppendVarint(dst, int64(d.Silence))
	dst = binary.AppendVarint(dst, int64(d.By))
	dst = appendString(dst, d.ByAddress)
	dst = appendString(dst, d.Address)
	return append(dst, d.Server...)
}

// DecodeDeparture decodes the output of Departure.Append.
func DecodeDeparture(b []byte) (Departure, error) {
	c := open(b)
	cause := c.byte()
	d := Departure{
		Cause: Cause(cause & (1<<connectionShift - 1)), Connection: Connection(cause >> connectionShift),
		Czxid: c.zxid(), Left: c.int64(), Timeout: c.int32(),
		Heard: c.int64(), Silence: c.int32(), By: znode.SessionID(c.int64()),
		ByAddress: c.string(), Address: c.string(), Server: string(c.rest()),
	}
	if d.Cause < CauseClosed || d.Cause > CauseServerDied || d.Connection > ConnectionEnded {
		c.fail()
	}
	return decoded(&c, d)
}
