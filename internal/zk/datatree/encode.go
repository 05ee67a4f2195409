package datatree

import (
	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/internal/zk/jute"
	"github.com/hquorum/hquorum/internal/zk/proto"
	"github.com/hquorum/hquorum/shim/znode"
)

// Add adds a change to a transaction that is being built. For a new znode, number is how many children its
// parent has ever had, including this one. Otherwise it is the new version of the data or the ACL. Add ignores
// the kinds of change that only hquorum has.
func (t *Txn) Add(c record.Change, number int32) {
	switch c.Kind {
	case record.ZnodeCreated, record.ZnodeDeleted, record.DataSet, record.ACLSet, record.SessionSet, record.SessionEnded:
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
