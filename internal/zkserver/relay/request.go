package relay

import (
	"errors"

	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/internal/zk/jute"
	"github.com/hquorum/hquorum/internal/zkserver/auth"
	"github.com/hquorum/hquorum/internal/zkserver/tree"
	"github.com/hquorum/hquorum/shim/znode"
)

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
		r.Identity = auth.Known(ids, schemes)
	} else if !r.Internal {
		cur.Fail(errFrame)
	}
	r.Op = decodeOp(cur, 0)
	return r
}

// decodeString decodes a string without checking that it is valid UTF-8.
func decodeString[S ~string](cur *jute.Cursor) S { return S(cur.Buffer()) }
