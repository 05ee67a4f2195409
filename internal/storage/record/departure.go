package record

import (
	"cmp"
	"encoding/binary"
	"strings"
	"time"

	"github.com/hquorum/hquorum/shim/znode"
)

// Ephemeral identifies one lifetime of a noted ephemeral znode, from its arrival to its departure. If a
// session creates the same path twice within one millisecond, both count as one lifetime.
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

// KeepDepartures is for how long departures are remembered by default.
const KeepDepartures = 7 * 24 * time.Hour

// Cause says why a noted ephemeral znode is gone.
type Cause byte

// The causes.
const (
	// CauseClosed: its owner closed the session.
	CauseClosed Cause = 1 + iota
	// CauseExpired: its owner was silent for the session's timeout.
	CauseExpired
	// CauseWithdrawn: its owner deleted it.
	CauseWithdrawn
	// CauseDeleted: another session deleted it.
	CauseDeleted
	// CauseServerDied: the server that kept the session was gone, and its client did not come back.
	CauseServerDied
)

// String returns what people and programs are told.
func (c Cause) String() string {
	names := [...]string{"", "closed", "expired", "withdrawn", "deleted", "shim-died"}
	if int(c) >= len(names) {
		return ""
	}
	return names[c]
}

// Connection says how an owner that fell silent was connected when its session
// expired.
type Connection byte

// The states of a connection.
const (
	ConnectionUnknown Connection = iota
	// ConnectionOpen: as of a process that stands still, or behind a network that does.
	ConnectionOpen
	// ConnectionEnded: as of a process that has died.
	ConnectionEnded
)

// String returns what people and programs are told.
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

// What can end all sessions. See Departure.ByAddress.
const (
	ByRestore = "restore"
	BySurvive = "member survive"
)

// connectionShift is where the Connection is in the byte of the Cause.
const connectionShift = 4

// Departure says why a noted ephemeral znode is gone. Times are milliseconds
// since the Unix epoch. What is not known is 0 or empty; the Arrival may tell it.
type Departure struct {
	Cause Cause
	Czxid znode.Zxid
	Left  int64
	// Timeout is the session's in milliseconds, Heard when the client was heard
	// last, and Silence the longest time in milliseconds that it had been silent
	// in the minutes before that.
	Timeout int32
	Heard   int64
	Silence int32
	// Connection is for CauseExpired. Of a CauseDeleted the Arrival may tell it.
	Connection Connection
	// By is the session that deleted the znode, ByAddress its client's address. For CauseExpired ByAddress
	// names the operator who has ended the session, if one has. For CauseServerDied it may be ByRestore or BySurvive.
	By        znode.SessionID
	ByAddress string
	// Address is the client's, Server the id of the server that kept the session.
	Address, Server string
}

// clockError is by how many milliseconds the times of a Departure may be wrong: they were rounded, each by itself.
const clockError = 10

// Crashed reports whether the owner's process had died at Heard, and its session ended for that: nothing else ends one
// before its timeout has passed.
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

// Complete takes from the arrival what d does not tell of the owner.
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

// Append encodes d behind dst.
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

// DecodeDeparture decodes what Append made.
func DecodeDeparture(b []byte) (Departure, error) {
	c := open(b)
	cause := c.byte()
	d := Departure{
		Cause: Cause(cause & (1<<connectionShift - 1)), Connection: Connection(cause >> connectionShift), Czxid: c.zxid(), Left: c.int64(), Timeout: c.int32(),
		Heard: c.int64(), Silence: c.int32(), By: znode.SessionID(c.int64()),
		ByAddress: c.string(), Address: c.string(), Server: string(c.rest()),
	}
	if d.Cause < CauseClosed || d.Cause > CauseServerDied || d.Connection > ConnectionEnded {
		c.fail()
	}
	return decoded(&c, d)
}
