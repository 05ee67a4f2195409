package datatree

import (
	"fmt"
	"iter"

	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/internal/zk/jute"
	"github.com/hquorum/hquorum/internal/zk/proto"
	"github.com/hquorum/hquorum/shim/znode"
)

// This file decodes and encodes ZooKeeper's transactions, including the list of clients that only hquorum appends to
// them.

// Txn is a transaction, as ZooKeeper logs it and as its leader sends it.
type Txn struct {
	Session znode.SessionID
	// Request is the xid of the client's request, or 0 if the ensemble made the transaction itself.
	Request int32
	Zxid    znode.Zxid
	Time    int64 // in milliseconds since the Unix epoch
	Op      proto.OpCode
	// Digest is the tree's digest after the transaction. It is valid if Digested is true, which requires
	// ZooKeeper 3.6 or later.
	Digest   uint64
	Digested bool

	// Clients names the clients of sessions from this transaction on. Only hquorum records them.
	Clients map[znode.SessionID]record.Client

	steps []step // empty if the transaction failed
}

// Begins reports whether t creates the session id.
func (t *Txn) Begins(id znode.SessionID) bool {
	return t.Session == id && t.Op == proto.OpCreateSession
}

// Reset empties t and keeps its memory for reuse.
func (t *Txn) Reset() {
	clear(t.steps)
	*t = Txn{steps: t.steps[:0]}
}

// step is one change in a Txn.
type step struct {
	record.Change
	// number is the new version of the znode's data or ACL. For a new znode it is how many children the parent
	// has ever had.
	number int32
	adjust bool // update the parent's count even if the znode already exists
}

// oneMore, as a step's number, means the current number plus one.
const oneMore = -1

const (
	digestVersion = 2
	noDigest      = 0  // ZooKeeper accepts this version, and ignores the data after it
	digestBytes   = 12 // version and digest
)

// Decode reads a transaction. Its data aliases b.
func Decode(b []byte) (*Txn, error) {
	t := &Txn{}
	if err := t.Decode(b, Everything); err != nil {
		return nil, err
	}
	return t, nil
}

// Selector chooses the transactions whose changes are decoded. It sees their fields from Session to Op.
type Selector func(*Txn) bool

// Everything is the Selector of all transactions.
func Everything(*Txn) bool { return true }

// Headers is the Selector of no transaction.
func Headers(*Txn) bool { return false }

// Decode reads a transaction into t, and reuses t's memory. Its data aliases b.
func (t *Txn) Decode(b []byte, selects Selector) error {
	c := jute.NewCursor(b)
	t.Reset()
	t.Session, t.Request = znode.SessionID(c.Long()), c.Int()
	t.Zxid, t.Time, t.Op = znode.Zxid(c.Long()), c.Long(), proto.OpCode(c.Int())
	if selects(t) {
		t.read(&c, t.Op)
		t.readDigest(&c)
	}
	if err := c.Err(); err != nil {
		return fmt.Errorf("%w: %v 0x%x: %w", ErrDamaged, t.Op, int64(t.Zxid), err)
	}
	return nil
}

// readDigest reads what may follow the body.
func (t *Txn) readDigest(c *jute.Cursor) {
	if len(c.Rest()) < digestBytes {
		return
	}
	version := c.Int()
	t.Digested, t.Digest = version == digestVersion, uint64(c.Long())
	if version == noDigest && len(c.Rest()) > 0 {
		t.Clients = decodeClients(c)
	}
}

// Paths iterates over the znodes that t names, each with the kind of its change.
func (t *Txn) Paths() iter.Seq2[znode.Path, record.ChangeKind] {
	return func(yield func(znode.Path, record.ChangeKind) bool) {
		for i := range t.steps {
			if s := &t.steps[i]; s.Path != "" && !yield(s.Path, s.Kind) {
				return
			}
		}
	}
}

// read reads the body of a transaction, or of one operation of a multi.
func (t *Txn) read(c *jute.Cursor, op proto.OpCode) {
	switch op {
	case proto.OpCreate, proto.OpCreate2, proto.OpCreateContainer, proto.OpCreateTTL:
		t.create(c, op)
	case proto.OpDelete, proto.OpDeleteContainer:
		t.add(step{Change: record.Change{Kind: record.ZnodeDeleted, Path: pathOf(c.String())}})
	case proto.OpSetData, proto.OpReconfig:
		s := step{Change: record.Change{Kind: record.DataSet, Path: pathOf(c.String()), Data: c.Buffer()}}
		s.number = c.Int()
		t.add(s)
	case proto.OpSetACL:
		s := step{Change: record.Change{Kind: record.ACLSet, Path: pathOf(c.String()), ACL: proto.DecodeACL(c)}}
		s.number = c.Int()
		t.add(s)
	case proto.OpCreateSession:
		s := record.Session{Timeout: c.Int(), Password: proto.Password(t.Session)}
		t.add(step{Change: record.Change{Kind: record.SessionSet, ID: t.Session, Session: &s}})
	case proto.OpCloseSession:
		t.close(c)
	case proto.OpMulti:
		t.multi(c)
	case proto.OpCheck:
		_ = c.String()
		c.Int()
	case proto.OpError:
		c.Int()
	default:
		c.Fail(fmt.Errorf("a transaction of type %d is unknown", op))
	}
}

// NewACLs returns the znodes whose ACLs t sets, with those ACLs.
func (t *Txn) NewACLs() iter.Seq2[znode.Path, []znode.ACL] {
	return func(yield func(znode.Path, []znode.ACL) bool) {
		for _, s := range t.steps {
			if s.Kind == record.ACLSet && !yield(s.Path, s.ACL) {
				return
			}
		}
	}
}

func (t *Txn) add(s step) { t.steps = append(t.steps, s) }

func (t *Txn) create(c *jute.Cursor, op proto.OpCode) {
	s := step{Change: record.Change{Kind: record.ZnodeCreated, Path: pathOf(c.String()), Data: c.Buffer(),
		ACL: proto.DecodeACL(c)}, number: oneMore}
	switch op {
	case proto.OpCreateContainer:
		s.Owner, s.number = znode.ContainerOwner, c.Int()
	case proto.OpCreateTTL:
		s.number = c.Int()
		s.Owner, _ = znode.TTLOwner(c.Long()) // the server validated the TTL in the request
	default:
		if c.Bool() {
			s.Owner = znode.Owner(t.Session)
		}
		if len(c.Rest()) > 0 { // before ZooKeeper 3.4 the record ended here
			s.number = c.Int()
		}
		s.adjust = op == proto.OpCreate
	}
	t.add(s)
}

// close reads a closeSession transaction. ZooKeeper 3.6 and later list the session's ephemeral znodes in it,
// unless that is turned off. A digest may follow either way.
func (t *Txn) close(c *jute.Cursor) {
	rest := jute.NewCursor(c.Rest())
	if bare := len(c.Rest()) == digestBytes && rest.Int() == digestVersion; !bare && len(c.Rest()) > 0 {
		for _, p := range jute.Strings[string](c) {
			t.add(step{Change: record.Change{Kind: record.ZnodeDeleted, Path: pathOf(p)}})
		}
	}
	t.add(step{Change: record.Change{Kind: record.SessionEnded, ID: t.Session}})
}

// multi reads a transaction of several operations. If one of them failed, none took effect.
func (t *Txn) multi(c *jute.Cursor) {
	failed := false
	for range max(c.VectorLen(8), 0) {
		op, body := proto.OpCode(c.Int()), jute.NewCursor(c.Buffer())
		if failed = failed || op == proto.OpError; failed {
			continue // the remaining operations may be incomplete
		}
		if t.read(&body, op); body.Err() != nil {
			c.Fail(body.Err())
			return
		}
	}
	if failed {
		t.steps = nil
	}
}

// Add adds a change to a transaction that is being built. For a new znode, number is how many children its
// parent has ever had, including this one. Otherwise it is the new version of the data or the ACL. Add ignores
// the kinds of change that only hquorum has.
func (t *Txn) Add(c record.Change, number int32) {
	switch c.Kind {
	case record.ZnodeCreated, record.ZnodeDeleted, record.DataSet, record.ACLSet, record.SessionSet,
		record.SessionEnded:
		t.add(step{Change: c, number: number})
	default:
	}
}

// Append appends the transaction to dst in ZooKeeper's encoding, without a digest. It sets Op from the changes
// that were added.
func (t *Txn) Append(dst []byte) []byte {
	ending := len(t.steps) > 0 && t.steps[len(t.steps)-1].Kind == record.SessionEnded
	switch {
	case len(t.steps) == 0:
		t.Op = proto.OpError
	case ending:
		t.Op = proto.OpCloseSession
	case len(t.steps) > 1:
		t.Op = proto.OpMulti
	default:
		t.Op = t.steps[0].op()
	}
	if dst = t.appendBody(dst); len(t.Clients) > 0 {
		dst = appendClients(jute.AppendLong(jute.AppendInt(dst, noDigest), 0), t.Clients)
	}
	return dst
}

// appendBody appends the part that ZooKeeper understands, which is all but Clients.
func (t *Txn) appendBody(dst []byte) []byte {
	dst = jute.AppendInt(jute.AppendLong(dst, int64(t.Session)), t.Request)
	dst = jute.AppendInt(jute.AppendLong(jute.AppendLong(dst, int64(t.Zxid)), t.Time), int32(t.Op))
	switch t.Op {
	case proto.OpError:
		return jute.AppendInt(dst, 0)
	case proto.OpCloseSession:
		gone := t.steps[:len(t.steps)-1]
		dst = jute.AppendVectorLen(dst, len(gone))
		for i := range gone {
			dst = jute.AppendString(dst, gone[i].Path)
		}
		return dst
	case proto.OpMulti:
		dst = jute.AppendVectorLen(dst, len(t.steps))
		for i := range t.steps {
			s := &t.steps[i]
			dst = jute.AppendBuffer(jute.AppendInt(dst, int32(s.op())), s.append(nil))
		}
		return dst
	}
	return t.steps[0].append(dst)
}

func (s *step) op() proto.OpCode {
	switch s.Kind {
	case record.ZnodeDeleted:
		return proto.OpDelete
	case record.DataSet:
		return proto.OpSetData
	case record.ACLSet:
		return proto.OpSetACL
	case record.SessionSet:
		return proto.OpCreateSession
	}
	switch s.Owner.Kind() {
	case znode.Container:
		return proto.OpCreateContainer
	case znode.TTL:
		return proto.OpCreateTTL
	}
	return proto.OpCreate
}

// append appends the body of a step to dst.
func (s *step) append(dst []byte) []byte {
	if s.Kind == record.SessionSet {
		return jute.AppendInt(dst, s.Session.Timeout)
	}
	dst = jute.AppendString(dst, s.Path)
	switch s.Kind {
	case record.ZnodeDeleted:
		return dst
	case record.DataSet:
		return jute.AppendInt(jute.AppendBuffer(dst, s.Data), s.number)
	case record.ACLSet:
		return jute.AppendInt(proto.AppendACL(dst, s.ACL), s.number)
	}
	dst = proto.AppendACL(jute.AppendBuffer(dst, s.Data), s.ACL)
	switch kind := s.Owner.Kind(); kind {
	case znode.Container:
		return jute.AppendInt(dst, s.number)
	case znode.TTL:
		return jute.AppendLong(jute.AppendInt(dst, s.number), s.Owner.TTL())
	default:
		return jute.AppendInt(jute.AppendBool(dst, kind == znode.Ephemeral), s.number)
	}
}

func appendClients(dst []byte, clients map[znode.SessionID]record.Client) []byte {
	dst = jute.AppendVectorLen(dst, len(clients))
	for id, c := range clients {
		dst = jute.AppendString(jute.AppendString(jute.AppendLong(dst, int64(id)), c.Address), c.User)
	}
	return dst
}

func decodeClients(c *jute.Cursor) map[znode.SessionID]record.Client {
	const minEntryBytes = 16
	clients := map[znode.SessionID]record.Client{}
	for range max(c.VectorLen(minEntryBytes), 0) {
		id := znode.SessionID(c.Long())
		clients[id] = record.Client{Address: c.String(), User: c.String()}
	}
	return clients
}

// Client returns the client that requested txn, if it is known. Call it before txn is applied.
func (t *Tree) Client(txn *Txn) record.Client {
	if c, ok := txn.Clients[txn.Session]; ok {
		return c
	}
	return t.Clients[txn.Session]
}
