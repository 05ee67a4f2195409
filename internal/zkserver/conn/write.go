package conn

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/hquorum/hquorum/internal/zk/jute"
	"github.com/hquorum/hquorum/internal/zk/proto"
	"github.com/hquorum/hquorum/internal/zkserver/audit"
	"github.com/hquorum/hquorum/internal/zkserver/commit"
	"github.com/hquorum/hquorum/internal/zkserver/tree"
)

// errTransaction: a write, which is answered with BADARGUMENTS.
var errTransaction = refuse("the request changes more than etcd accepts at once",
	"split it; an etcd of your own accepts more with a larger max-request-bytes")

var errQuota = refuse("the write exceeds a quota", "raise or delete the quota")

func isWrite(op proto.OpCode) bool {
	switch op {
	case proto.OpCreate, proto.OpCreate2, proto.OpCreateContainer, proto.OpCreateTTL, proto.OpDelete,
		proto.OpDeleteContainer, proto.OpSetData, proto.OpSetACL, proto.OpMulti:
		return true
	}
	return false
}

// request is a write of the client's, from submit to its reply.
type request struct {
	c      *Conn
	h      proto.RequestHeader
	start  time.Time
	weight int
	size   int // of its body, in bytes
	commit.Write
}

// submit hands a write over to the committer. It does not wait for the outcome:
// the next write may follow at once, a read waits (waitForWrites).
func (c *Conn) submit(h proto.RequestHeader, body []byte) error {
	c.wrote = true
	t := c.hub.throttle
	if err := t.hold(len(body)); err != nil {
		return err
	}
	taken, err := c.submitWrite(h, body)
	if !taken {
		t.release(len(body))
	}
	return err
}

// submitWrite reports whether the committer has got the write; else it is answered, or
// there is an error.
func (c *Conn) submitWrite(h proto.RequestHeader, body []byte) (taken bool, err error) {
	r, ok := c.request(h, body)
	if !ok {
		if err := c.fail(h, proto.MarshallingError); err != nil {
			return false, err
		}
		audit.Write(c.o.Audit, &r.Request, &commit.Outcome{Result: tree.Result{Err: tree.ErrBadArguments}})
		return false, nil
	}
	if c.o.Guard != nil {
		if refused, err := c.refuseByGuard(r); refused || err != nil {
			return false, err
		}
	}
	if err := c.addOutstanding(r.weight); err != nil {
		return false, err
	}
	if err := c.hub.throttle.enter(c, r.start); err != nil {
		c.outstanding.done(r.weight)
		if errors.Is(err, errThrottledOp) {
			c.noteRejection(err)
			return false, c.fail(h, proto.ThrottledOp)
		}
		return false, err
	}
	if err := c.o.Committer.Submit(c.ctx, &r.Write); err != nil {
		c.hub.throttle.leave()
		c.outstanding.done(r.weight)
		return false, err
	}
	return true, nil
}

// request makes a request of a write's frame; ok is false if that is malformed. Its
// time is that of its arrival.
func (c *Conn) request(h proto.RequestHeader, body []byte) (r *request, ok bool) {
	op, ok := decodeWrite(h.Type, body)
	r = &request{c: c, h: h, start: c.burst.start, weight: min(1+len(body)/outWeight, maxOutstanding), size: len(body)}
	r.Request = tree.Request{
		Session: c.session.ID, Epoch: c.session.Epoch, Identity: c.identity.Load(),
		From: c.address, Now: r.start.UnixMilli(), Op: op,
	}
	r.Done = r.done
	return r, ok
}

// addOutstanding counts a write that is about to be submitted.
func (c *Conn) addOutstanding(weight int) error {
	if err := c.waitForOutstanding(maxOutstanding - weight); err != nil {
		return err
	}
	c.outstanding.add(weight)
	return nil
}

// decodeWrite reads the body of a write. The op shares no memory with it: the input buffer is
// used again. Of a malformed one the op is what could be read.
func decodeWrite(op proto.OpCode, body []byte) (tree.Op, bool) {
	cur := jute.NewCursor(body)
	var out tree.Op
	switch op {
	case proto.OpCreate, proto.OpCreate2, proto.OpCreateContainer:
		var r proto.CreateRequest
		r.Decode(&cur)
		out = create(op, r, 0)
	case proto.OpCreateTTL:
		var r proto.CreateTTLRequest
		r.Decode(&cur)
		out = create(op, r.CreateRequest, r.TTL)
	case proto.OpDelete:
		var r proto.DeleteRequest
		r.Decode(&cur)
		out = tree.Delete{Path: r.Path, Version: r.Version}
	case proto.OpDeleteContainer:
		var r proto.DeleteContainerRequest
		r.Decode(&cur)
		out = tree.DeleteContainer{Path: r.Path}
	case proto.OpSetData:
		var r proto.SetDataRequest
		r.Decode(&cur)
		out = setData(r)
	case proto.OpSetACL:
		var r proto.SetACLRequest
		r.Decode(&cur)
		out = tree.SetACL{Path: r.Path, ACL: r.ACL, Version: r.Version}
	case proto.OpMulti:
		var r proto.MultiRequest
		r.Decode(&cur)
		if reads, _ := r.Reads(); reads {
			return tree.Multi{}, false
		}
		out = multi(r)
	}
	return out, cur.Err() == nil
}

func create(op proto.OpCode, r proto.CreateRequest, ttl int64) tree.Create {
	kind := tree.KindCreate
	switch op {
	case proto.OpCreate2:
		kind = tree.KindCreate2
	case proto.OpCreateContainer:
		kind = tree.KindContainer
	case proto.OpCreateTTL:
		kind = tree.KindTTL
	}
	return tree.Create{Path: r.Path, Data: own(r.Data), ACL: r.ACL, Mode: r.Mode, TTL: ttl, Kind: kind}
}

func setData(r proto.SetDataRequest) tree.SetData {
	return tree.SetData{Path: r.Path, Data: own(r.Data), Version: r.Version}
}

// own returns a copy of data, which is null or empty if that is. It has no room to spare: all who
// read the znode share it.
func own(data []byte) []byte { return slices.Clip(bytes.Clone(data)) }

func multi(r proto.MultiRequest) tree.Multi {
	ops := make([]tree.Op, len(r.Ops))
	for i, op := range r.Ops {
		switch r := op.Request.(type) {
		case proto.CreateRequest:
			ops[i] = create(op.Type, r, 0)
		case proto.CreateTTLRequest:
			ops[i] = create(op.Type, r.CreateRequest, r.TTL)
		case proto.DeleteRequest:
			if ops[i] = tree.Delete(r); op.Type == proto.OpCheck {
				ops[i] = tree.Check(r)
			}
		case proto.SetDataRequest:
			ops[i] = setData(r)
		}
	}
	return tree.Multi{Ops: ops}
}

// done answers the write. It is called while the replica is locked, behind the
// events that the write causes.
func (r *request) done(out commit.Outcome) {
	audit.Write(r.c.o.Audit, &r.Request, &out)
	if errors.Is(out.Result.Err, tree.ErrTooLarge) {
		r.c.logRefusal(fmt.Errorf("%w, which is %d bytes", errTransaction, r.c.o.Store.Limits().Bytes))
	}
	if errors.Is(out.Result.Err, tree.ErrQuotaExceeded) {
		r.c.noteRejection(errQuota)
	}
	r.c.answer(r.h, &out, r.start)
	r.c.outstanding.done(r.weight)
	r.c.hub.throttle.leave()
	r.c.hub.throttle.release(r.size)
}

// answer tells the client what a request that came at start has led to.
func (c *Conn) answer(h proto.RequestHeader, out *commit.Outcome, start time.Time) {
	if out.Failure() == nil && h.Type != proto.OpCloseSession {
		c.confirm(start)
	}
	c.stats.recordAnswer(h, out.Zxid, start)
	switch {
	case out.Err != nil:
		c.abort(out.Err) // what the client calls a connection loss
	case errors.Is(out.Result.Err, tree.ErrSessionMoved):
		c.abort(out.Result.Err)
	default:
		c.queue(appendReply(c.out.lock(), h, out))
		return
	}
	c.send() // it counts all the same
}

// queue gives the buffer back with one more frame, which is not the reader's.
func (c *Conn) queue(buf []byte) {
	if !c.out.queue(buf) {
		c.abort(fmt.Errorf("%w: more than %d bytes are waiting", errSlowReader, c.o.MaxQueued))
	}
	c.send()
}

func codeOf(err error) proto.Code {
	if err == nil {
		return proto.OK
	}
	if known, ok := errors.AsType[*tree.Error](err); ok {
		return proto.Code(known.Code)
	}
	return proto.SystemError
}

func appendReply(dst []byte, h proto.RequestHeader, out *commit.Outcome) []byte {
	dst, mark := proto.BeginFrame(dst)
	result := &out.Result
	code := codeOf(result.Err)
	if result.Multi != nil {
		code = proto.OK // its results tell
	}
	dst = proto.ReplyHeader{Xid: h.Xid, Zxid: out.Zxid, Err: code}.Append(dst)
	if code != proto.OK {
		return proto.EndFrame(dst, mark)
	}
	switch h.Type {
	case proto.OpCreate:
		dst = proto.CreateResponse{Path: result.Path}.Append(dst)
	case proto.OpCreate2, proto.OpCreateContainer, proto.OpCreateTTL:
		dst = proto.Create2Response{Path: result.Path, Stat: result.Stat}.Append(dst)
	case proto.OpSetData, proto.OpSetACL:
		dst = proto.AppendStat(dst, result.Stat)
	case proto.OpMulti:
		dst = multiResponse(result).Append(dst)
	}
	return proto.EndFrame(dst, mark)
}

// multiResponse tells the results of a multi; if it failed they are all errors.
func multiResponse(result *tree.Result) proto.MultiResponse {
	reply := proto.MultiResponse{Results: make([]proto.MultiResult, len(result.Multi))}
	for i := range result.Multi {
		one := &result.Multi[i]
		if result.Err != nil {
			reply.Results[i] = proto.MultiResult{Type: proto.OpError, Err: codeOf(one.Err)}
			continue
		}
		reply.Results[i] = proto.MultiResult{Type: opOf(one.Op), Path: one.Path, Stat: one.Stat}
	}
	return reply
}

func opOf(op tree.Op) proto.OpCode {
	switch op := op.(type) {
	case tree.Create:
		if op.Kind == tree.KindCreate {
			return proto.OpCreate
		}
		return proto.OpCreate2
	case tree.Delete:
		return proto.OpDelete
	case tree.SetData:
		return proto.OpSetData
	case tree.Check:
		return proto.OpCheck
	}
	return proto.OpError
}
