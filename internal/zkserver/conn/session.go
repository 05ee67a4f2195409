package conn

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/hquorum/hquorum/internal/zk/jute"
	"github.com/hquorum/hquorum/internal/zk/proto"
	"github.com/hquorum/hquorum/internal/zkserver/commit"
	"github.com/hquorum/hquorum/internal/zkserver/replica"
	"github.com/hquorum/hquorum/internal/zkserver/tree"
)

// addAuth adds credentials to the client's identity, for the requests that
// follow. As in ZooKeeper its answer has zxid 0 and does not wait for the writes
// before it, a refusal closes the connection, and so does a malformed packet.
func (c *Conn) addAuth(h proto.RequestHeader, body []byte) error {
	cur := jute.NewCursor(body)
	var r proto.AuthPacket
	if r.Decode(&cur); cur.Err() != nil {
		return errMalformed
	}
	identity, err := c.o.Auth.Add(*c.identity.Load(), r.Scheme, r.Auth)
	if err != nil {
		c.hub.stats.count(func(s *Stats) { s.AuthFailed++ })
		c.hub.refusals.Warn().Err(err).Func(withHint(err)).
			Str("scheme", r.Scheme).Stringer("client", c.addr).Msg("credentials refused")
		c.reply(h.Xid, 0, proto.AuthFailed, nil)
		return errDone
	}
	c.identity.Store(&identity)
	c.reply(h.Xid, 0, proto.OK, nil)
	return nil
}

// sync answers when this server shows everything that had been committed
// anywhere when it was asked, and the session lives for its timeout from then on at
// least, also if the store is lost to this server now. Other connections do not wait.
func (c *Conn) sync(h proto.RequestHeader, body []byte) error {
	if err := c.waitForWrites(); err != nil {
		return err
	}
	cur := jute.NewCursor(body)
	null := cur.Null()
	var r proto.SyncRequest
	if r.Decode(&cur); cur.Err() != nil {
		return c.fail(h, proto.MarshallingError)
	}
	answer := r.Append
	if null { // it comes back as such
		answer = func(dst []byte) []byte { return jute.AppendBuffer(dst, nil) }
	}
	if err := c.flush(); err != nil {
		return err
	}
	if err := c.catchUp(); err != nil {
		return fmt.Errorf("sync: %w", err)
	}
	if err := c.reclaim(); err != nil { // the lease may have ended meanwhile
		return err
	}
	c.o.Replica.View(func(v *replica.View) { c.reply(h.Xid, v.Zxid(), proto.OK, answer) })
	return nil
}

func (c *Conn) catchUp() error {
	c.outstanding.add(1) // the client waits for the store
	defer c.outstanding.done(1)
	ctx, cancel := context.WithTimeout(c.ctx, c.o.Limits.Request+c.o.Committer.Slack())
	defer cancel()
	return replica.Retry(ctx, func() error {
		if c.inProcess { // should the process die, its session counts from the last sign of life
			if err := c.o.Sessions.Prolong(ctx, c.session.ID); err != nil {
				return err
			}
		}
		return c.o.Replica.CatchUp(ctx, c.o.Store)
	})
}

// closeSession ends the session. The reply comes when its ephemeral znodes are
// gone, then the connection is closed; what the client sent behind is dropped.
func (c *Conn) closeSession(h proto.RequestHeader) error {
	if c.resumed == 0 && !c.wrote && c.o.Sessions.EndShort(c.ctx, c.session) {
		return cmp.Or(c.fail(h, proto.OK), errDone)
	}
	if err := c.addOutstanding(1); err != nil {
		return err
	}
	start := c.burst.start
	err := c.o.Sessions.End(c.ctx, c.session, func(out commit.Outcome) {
		if !errors.Is(out.Result.Err, tree.ErrSessionMoved) {
			out.Result.Err = nil // that it has expired is as good
		}
		c.answer(h, &out, start)
		c.outstanding.done(1)
	})
	if err != nil {
		c.outstanding.done(1)
		return err
	}
	if err := c.waitForWrites(); err != nil {
		return err
	}
	return errDone
}
