package relay

import (
	"bytes"
	"errors"

	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/internal/zk/jute"
	"github.com/hquorum/hquorum/internal/zk/proto"
	"github.com/hquorum/hquorum/internal/zkserver/auth"
	"github.com/hquorum/hquorum/internal/zkserver/tree"
	"github.com/hquorum/hquorum/shim/znode"
)

// This file encodes and decodes forwarded requests in jute, ZooKeeper's serialization format.

var errFrame = errors.New("relay: malformed frame")

func appendRequest(dst []byte, r *tree.Request) []byte {
	dst = jute.AppendLong(dst, int64(r.ForwardedBy.Number))
	dst = jute.AppendLong(dst, int64(r.Session))
	dst = jute.AppendLong(dst, r.Epoch)
	dst = jute.AppendLong(dst, r.Now)
	dst = jute.AppendString(dst, r.From)
	dst = jute.AppendBool(dst, r.Internal)
	id, _ := r.Identity.(interface { // an *auth.Identity, or an identity that another server sent
		IDs() []znode.ID
		Schemes() byte
	})
	if dst = jute.AppendBool(dst, id != nil); id != nil {
		ids := id.IDs()
		dst = jute.AppendInt(dst, int32(id.Schemes()))
		dst = jute.AppendVectorLen(dst, len(ids))
		for _, x := range ids {
			dst = jute.AppendString(dst, x.Scheme)
			dst = jute.AppendString(dst, x.ID)
		}
	}
	return appendOp(dst, r.Op)
}

// minRequestBytes is the length of the shortest encoded request.
const minRequestBytes = 8 + 8 + 8 + 8 + 4 + 1 + 1 + 4

// decodeRequest is the inverse of appendRequest. The result shares no memory with cur's input.
func decodeRequest(cur *jute.Cursor) tree.Request {
	r := tree.Request{
		ForwardedBy: record.Forwarder{Number: uint64(cur.Long())},
		Session:     znode.SessionID(cur.Long()), Epoch: cur.Long(), Now: cur.Long(),
		From: decodeString[string](cur), Internal: cur.Bool(),
	}
	if cur.Bool() {
		schemes := byte(cur.Int())
		ids := make([]znode.ID, max(cur.VectorLen(8), 0))
		for i := range ids {
			ids[i] = znode.ID{Scheme: decodeString[string](cur), ID: decodeString[string](cur)}
		}
		r.Identity = auth.ForwardedIdentity(ids, schemes)
	} else if !r.Internal {
		cur.Fail(errFrame)
	}
	r.Op = decodeOp(cur, 0)
	return r
}

// decodeString decodes a string without checking that it is valid UTF-8.
func decodeString[S ~string](cur *jute.Cursor) S { return S(cur.Buffer()) }

// Each encoded op begins with one of these kinds, as an int.
const (
	opCreate int32 = iota + 1
	opDelete
	opSetData
	opSetACL
	opCheck
	opMulti
	opDeleteContainer
	opOpenSession
	opMoveSession
	opCloseSession
	opDeleteEphemerals
	opSetArrival
	opForgetDepartures
	opNoOp
	opNone // a nil op in a multi
)

func appendKind(dst []byte, k int32) []byte { return jute.AppendInt(dst, k) }

func appendOp(dst []byte, op tree.Op) []byte {
	switch op := op.(type) {
	case tree.Create:
		dst = appendKind(dst, opCreate)
		dst = proto.CreateRequest{Path: op.Path, Data: op.Data, ACL: op.ACL, Mode: op.Mode}.Append(dst)
		return jute.AppendLong(jute.AppendInt(dst, int32(op.Kind)), op.TTL)
	case tree.Delete:
		return proto.DeleteRequest(op).Append(appendKind(dst, opDelete))
	case tree.SetData:
		return proto.SetDataRequest(op).Append(appendKind(dst, opSetData))
	case tree.SetACL:
		return proto.SetACLRequest(op).Append(appendKind(dst, opSetACL))
	case tree.Check:
		return proto.DeleteRequest(op).Append(appendKind(dst, opCheck))
	case tree.Multi:
		dst = jute.AppendVectorLen(appendKind(dst, opMulti), len(op.Ops))
		for _, sub := range op.Ops {
			dst = appendOp(dst, sub)
		}
		return dst
	case tree.DeleteContainer:
		return jute.AppendString(appendKind(dst, opDeleteContainer), op.Path)
	case tree.OpenSession:
		dst = jute.AppendLong(appendKind(dst, opOpenSession), int64(op.ID))
		return jute.AppendBuffer(jute.AppendBool(dst, op.Session.InProcess), op.Session.Append(nil))
	case tree.MoveSession:
		dst = jute.AppendLong(appendKind(dst, opMoveSession), int64(op.ID))
		return jute.AppendInt(jute.AppendString(dst, op.Shim), op.Timeout)
	case tree.CloseSession:
		return appendCloseSession(appendKind(dst, opCloseSession), &op)
	case tree.DeleteEphemerals:
		return jute.AppendInt(appendCloseSession(appendKind(dst, opDeleteEphemerals), &op.End), int32(op.Most))
	case tree.SetArrival:
		return jute.AppendBuffer(appendEphemeral(appendKind(dst, opSetArrival), op.Ephemeral), op.Arrival.Append(nil))
	case tree.ForgetDepartures:
		dst = jute.AppendVectorLen(appendKind(dst, opForgetDepartures), len(op.Znodes))
		for _, s := range op.Znodes {
			dst = appendEphemeral(dst, s)
		}
		return dst
	case tree.NoOp:
		return appendKind(dst, opNoOp)
	}
	return appendKind(dst, opNone)
}

func appendCloseSession(dst []byte, end *tree.CloseSession) []byte {
	dst = jute.AppendBool(jute.AppendLong(dst, int64(end.ID)), end.Expired)
	dst = jute.AppendBool(jute.AppendBool(dst, end.Orphaned), end.Connected)
	return jute.AppendInt(jute.AppendLong(jute.AppendString(dst, end.Address), end.Heard), end.Silence)
}

func decodeCloseSession(cur *jute.Cursor) tree.CloseSession {
	return tree.CloseSession{
		ID: znode.SessionID(cur.Long()), Expired: cur.Bool(), Orphaned: cur.Bool(), Connected: cur.Bool(),
		Address: decodeString[string](cur), Heard: cur.Long(), Silence: cur.Int(),
	}
}

func appendEphemeral(dst []byte, s record.Ephemeral) []byte {
	return jute.AppendString(jute.AppendLong(jute.AppendLong(dst, int64(s.Session)), s.Since), s.Path)
}

func decodeEphemeral(cur *jute.Cursor) record.Ephemeral {
	return record.Ephemeral{
		Session: znode.SessionID(cur.Long()), Since: cur.Long(), Path: decodeString[znode.Path](cur),
	}
}

func decodeOp(cur *jute.Cursor, depth int) tree.Op {
	switch kind := cur.Int(); kind {
	case opCreate:
		var r proto.CreateRequest
		r.Decode(cur)
		return tree.Create{
			Path: r.Path, Data: bytes.Clone(r.Data), ACL: r.ACL, Mode: r.Mode,
			Kind: tree.CreateKind(cur.Int()), TTL: cur.Long(),
		}
	case opDelete, opCheck:
		var r proto.DeleteRequest
		if r.Decode(cur); kind == opCheck {
			return tree.Check(r)
		}
		return tree.Delete(r)
	case opSetData:
		var r proto.SetDataRequest
		r.Decode(cur)
		r.Data = bytes.Clone(r.Data)
		return tree.SetData(r)
	case opSetACL:
		var r proto.SetACLRequest
		r.Decode(cur)
		return tree.SetACL(r)
	case opDeleteContainer:
		return tree.DeleteContainer{Path: decodeString[znode.Path](cur)}
	case opMulti:
		if depth > 0 {
			break
		}
		ops := make([]tree.Op, max(cur.VectorLen(4), 0))
		for i := range ops {
			ops[i] = decodeOp(cur, depth+1)
		}
		return tree.Multi{Ops: ops}
	case opNone:
		if depth > 0 {
			return nil
		}
	default:
		return decodeInternal(cur, kind)
	}
	cur.Fail(errFrame)
	return nil
}

// decodeInternal decodes the ops that only servers submit.
func decodeInternal(cur *jute.Cursor, kind int32) tree.Op {
	switch kind {
	case opOpenSession:
		id, inProcess := znode.SessionID(cur.Long()), cur.Bool()
		s, err := record.DecodeSession(cur.Buffer())
		if err != nil {
			cur.Fail(err)
		}
		s.InProcess = inProcess
		return tree.OpenSession{ID: id, Session: s}
	case opMoveSession:
		return tree.MoveSession{ID: znode.SessionID(cur.Long()), Shim: decodeString[string](cur), Timeout: cur.Int()}
	case opCloseSession:
		return decodeCloseSession(cur)
	case opDeleteEphemerals:
		return tree.DeleteEphemerals{End: decodeCloseSession(cur), Most: int(cur.Int())}
	case opSetArrival:
		op := tree.SetArrival{Ephemeral: decodeEphemeral(cur)}
		var err error
		if op.Arrival, err = record.DecodeArrival(cur.Buffer()); err != nil {
			cur.Fail(err)
		}
		return op
	case opForgetDepartures:
		znodes := make([]record.Ephemeral, max(cur.VectorLen(8+8+4), 0))
		for i := range znodes {
			znodes[i] = decodeEphemeral(cur)
		}
		return tree.ForgetDepartures{Znodes: znodes}
	case opNoOp:
		return tree.NoOp{}
	}
	cur.Fail(errFrame)
	return nil
}
