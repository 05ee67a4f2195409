package record

import (
	"bytes"
	"encoding/binary"
	"slices"

	"github.com/hquorum/hquorum/shim/znode"
)

// ChangeKind is the type of a Change.
type ChangeKind byte

// The kinds of Change. Each comment names the fields that the kind uses.
const (
	// ZnodeCreated uses Path, Data, ACL and Owner.
	ZnodeCreated ChangeKind = 1 + iota
	// ZnodeDeleted uses Path.
	ZnodeDeleted
	// DataSet uses Path and Data.
	DataSet
	// ACLSet uses Path and ACL.
	ACLSet
	// SessionSet means that a session was opened, moved to another server or connection, or got another
	// Client. It uses ID and Session.
	SessionSet
	// SessionEnded uses ID.
	SessionEnded
	// ArrivalSet records who created a tracked ephemeral znode. It uses ID, Since, Path and Arrival.
	ArrivalSet
	// DepartureSet records why a tracked ephemeral znode was deleted. It uses ID, Since, Path and Departure.
	DepartureSet
	// DepartureForgotten removes a departure. It uses ID, Since and Path.
	DepartureForgotten
)

// Change is one step of a Txn. Its effects on other znodes, such as the parent, are implied.
type Change struct {
	Kind  ChangeKind
	Path  znode.Path
	Data  []byte // nil means null, which differs from empty
	ACL   []znode.ACL
	Owner znode.Owner
	// ID is a session's id, and Since is Ephemeral.Since.
	ID        znode.SessionID
	Since     int64
	Session   *Session
	Arrival   *Arrival
	Departure *Departure
}

// Ephemeral returns the Ephemeral that an Arrival or a Departure is about.
func (c *Change) Ephemeral() Ephemeral { return Ephemeral{Session: c.ID, Since: c.Since, Path: c.Path} }

// Position returns the position of the item that c changes.
func (c *Change) Position() Position {
	switch c.Kind {
	case SessionSet, SessionEnded:
		return PositionOfSession(c.ID)
	case ArrivalSet, DepartureSet, DepartureForgotten:
		return PositionOfEphemeral(c.Ephemeral())
	case ZnodeCreated, ZnodeDeleted, DataSet, ACLSet:
	}
	return PositionOf(c.Path)
}

// About returns c with the ID, Since and Path of s.
func (s Ephemeral) About(c Change) Change {
	c.ID, c.Since, c.Path = s.Session, s.Since, s.Path
	return c
}

// Size returns an upper bound on the encoded size of c.
func (c *Change) Size() int {
	size := 40 + len(c.Path) + len(c.Data) + len(appendSharedACL(make([]byte, 0, 128), c.ACL))
	switch {
	case c.Session != nil:
		size += len(c.Session.appendWhole(nil))
	case c.Arrival != nil:
		size += len(c.Arrival.Append(nil))
	case c.Departure != nil:
		size += len(c.Departure.Append(nil))
	}
	return size
}

func (x *coder) change(dst []byte, c *Change) []byte {
	dst = append(dst, byte(c.Kind))
	switch c.Kind {
	case ZnodeCreated:
		dst = binary.AppendVarint(x.appendPath(dst, c.Path), int64(c.Owner))
		return appendData(appendSharedACL(dst, c.ACL), c.Data)
	case ZnodeDeleted:
		return x.appendPath(dst, c.Path)
	case DataSet:
		return appendData(x.appendPath(dst, c.Path), c.Data)
	case ACLSet:
		return appendSharedACL(x.appendPath(dst, c.Path), c.ACL)
	case SessionSet:
		return c.Session.appendWhole(binary.AppendVarint(dst, int64(c.ID)))
	case SessionEnded:
		return binary.AppendVarint(dst, int64(c.ID))
	case ArrivalSet:
		return appendSized(x.ephemeral(dst, c.Ephemeral()), c.Arrival.Append)
	case DepartureSet:
		return appendSized(x.ephemeral(dst, c.Ephemeral()), c.Departure.Append)
	case DepartureForgotten:
		return x.ephemeral(dst, c.Ephemeral())
	}
	return dst
}

func (x *coder) ephemeral(dst []byte, s Ephemeral) []byte {
	return x.appendPath(binary.AppendVarint(binary.AppendVarint(dst, int64(s.Session)), s.Since), s.Path)
}

func (x *decoder) change() Change { return x.changeOf(ChangeKind(x.byte())) }

func (x *decoder) changeOf(kind ChangeKind) Change {
	c := Change{Kind: kind}
	switch kind {
	case ZnodeCreated:
		c.Path, c.Owner, c.ACL = x.pathOf(), znode.Owner(x.int64()), x.sharedACL()
		c.Data = x.data()
	case ZnodeDeleted:
		c.Path = x.pathOf()
	case DataSet:
		c.Path, c.Data = x.pathOf(), x.data()
	case ACLSet:
		c.Path, c.ACL = x.pathOf(), x.sharedACL()
	case SessionSet:
		c.ID, c.Session = znode.SessionID(x.int64()), x.wholeSession()
	case SessionEnded:
		c.ID = znode.SessionID(x.int64())
	case ArrivalSet:
		c = x.ephemeral().About(c)
		c.Arrival = sized(x.cursor, DecodeArrival)
	case DepartureSet:
		c = x.ephemeral().About(c)
		c.Departure = sized(x.cursor, DecodeDeparture)
	case DepartureForgotten:
		c = x.ephemeral().About(c)
	default:
		x.fail()
	}
	return c
}

func (x *decoder) ephemeral() Ephemeral {
	return Ephemeral{Session: znode.SessionID(x.int64()), Since: x.int64(), Path: x.pathOf()}
}

// appendData appends data that may be null.
func appendData(dst, data []byte) []byte {
	if data == nil {
		return append(dst, 0)
	}
	return append(binary.AppendUvarint(dst, uint64(len(data))+1), data...)
}

func (c *cursor) data() []byte {
	switch n := c.uvarint(); {
	case c.err != nil || n == 0:
		return nil
	case n-1 > uint64(len(c.b)):
		c.fail()
		return nil
	case n == 1:
		return []byte{}
	default:
		return bytes.Clone(c.take(int(n - 1)))
	}
}

// appendSharedACL appends an ACL. The open ACL, which nearly every znode has, takes a single 0.
func appendSharedACL(dst []byte, acl []znode.ACL) []byte {
	if isOpen(acl) {
		return append(dst, 0)
	}
	return AppendACL(append(dst, 1), acl)
}

func (c *cursor) sharedACL() []znode.ACL {
	switch c.byte() {
	case 0:
		return znode.OpenACL
	case 1:
		acl := c.acl()
		if isOpen(acl) {
			c.fail()
		}
		return acl
	}
	c.fail()
	return nil
}

// appendSized appends the output of write, prefixed with its length.
func appendSized(dst []byte, write func(dst []byte) []byte) []byte {
	begin := len(dst)
	dst = write(dst)
	var length [binary.MaxVarintLen64]byte
	return slices.Insert(dst, begin, binary.AppendUvarint(length[:0], uint64(len(dst)-begin))...)
}

func sized[T any](c *cursor, decode func([]byte) (T, error)) *T {
	v, err := decode(c.take(c.count()))
	if err != nil {
		c.fail()
		return nil
	}
	return &v
}
