package conn

import (
	"fmt"
	"slices"

	"github.com/hquorum/hquorum/internal/zk/jute"
	"github.com/hquorum/hquorum/internal/zk/proto"
	"github.com/hquorum/hquorum/internal/zkserver/replica"
	"github.com/hquorum/hquorum/shim/znode"
)

// This file lets HBase's servers send a multi that is longer than jute.maxbuffer.

// requestHeaderBytes is the size of a request's xid and type.
const requestHeaderBytes = 8

// handleLong serves the next frame, which is longer than MaxFrame, if it is a multi that Options.MaxMulti allows.
// Otherwise it returns tooLong. A connection holds only one such multi at a time.
func (c *Conn) handleLong(tooLong error) error {
	if c.o.MaxMulti <= c.o.MaxFrame || !c.isHBaseServer() {
		return tooLong
	}
	frame, err := c.readLong()
	if err != nil {
		return err
	}
	h, body := header(frame)
	if h.Type != proto.OpMulti {
		return tooLong
	}
	if n := longestOp(body); n > c.o.MaxFrame {
		return fmt.Errorf("%w for one znode", withLimit(errLong, int64(n), int64(c.o.MaxFrame), "bytes"))
	}
	if err := c.handle(frame); err != nil {
		return err
	}
	c.in.shrink()
	return c.waitForWrites()
}

// isHBaseServer reports whether the client is an active master or a region server.
func (c *Conn) isHBaseServer() (holds bool) {
	c.o.Replica.View(func(v *replica.View) {
		holds = slices.ContainsFunc(v.Ephemerals(c.session.ID), znode.Path.Office)
	})
	return holds
}

// readLong waits for a frame of at most MaxMulti bytes.
func (c *Conn) readLong() ([]byte, error) {
	c.in.limit = c.o.MaxMulti
	defer func() { c.in.limit = c.o.MaxFrame }()
	for {
		frame, ok, err := c.in.next()
		if ok || err != nil {
			return frame, err
		}
		if err := c.more(); err != nil {
			return nil, err
		}
	}
}

// longestOp returns the size that the longest operation of a multi would have as a request of its own.
func longestOp(body []byte) (longest int) {
	var r proto.MultiRequest
	cur := jute.NewCursor(body)
	r.Decode(&cur)
	if cur.Err() != nil {
		return 0 // it is refused as malformed
	}
	var encoded []byte
	for _, op := range r.Ops {
		encoded = op.Request.Append(encoded[:0])
		longest = max(longest, requestHeaderBytes+len(encoded))
	}
	return longest
}
