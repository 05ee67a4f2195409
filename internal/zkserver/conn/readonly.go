package conn

import (
	"errors"
	"fmt"
	"time"

	"github.com/hquorum/hquorum/internal/zk/proto"
	"github.com/hquorum/hquorum/internal/zkserver/session"
)

// enterReadOnly lets a client that allows it look at the replica while the store is
// out of reach. It gets its own session, which is neither kept alive nor ended by
// that, or one that no other server will ever know. A client that has seen more
// than the replica, or that names a session which only the store can know about,
// gets no answer and tries another server.
func (c *Conn) enterReadOnly(r proto.ConnectRequest) error {
	if r.LastZxidSeen > c.o.Replica.Zxid() || c.o.Replica.Provenance().Skipped(r.LastZxidSeen) {
		return fmt.Errorf("%w: it cannot catch up with the client", errNotServing)
	}
	s, err := c.o.Sessions.OpenReadOnly(r.SessionID, r.Password, time.Duration(r.Timeout)*time.Millisecond)
	switch {
	case errors.Is(err, session.ErrExpired):
		return c.respondExpired(r)
	case err != nil:
		return fmt.Errorf("%w: %w", errNotServing, err)
	}
	c.readOnly.Store(true)
	c.session, c.outstanding = s, &outstanding{} // nothing that it wrote before is waited for
	c.bound.Store(&s)
	c.respond(r, s)
	if !c.hub.readOnly() {
		return errReadWrite // Resume, or Drain, may not have seen that this is one of those
	}
	return nil
}

// listen bounds the silence of a read-only client: no session does.
func (c *Conn) listen() error {
	if !c.readOnly.Load() {
		return nil
	}
	if err := c.nc.SetReadDeadline(time.Now().Add(c.session.Timeout)); err != nil {
		return err
	}
	if c.hub.draining() { // its deadline may just have been lifted
		return c.drain()
	}
	return nil
}

// changes lists what ZooKeeper refuses in read-only mode (ReadOnlyRequestProcessor).
// Sync is there because it could not keep its promise.
func changes(op proto.OpCode) bool {
	switch op {
	case proto.OpSync, proto.OpCheck, proto.OpReconfig, proto.OpCloseSession:
		return true
	}
	return isWrite(op)
}

// refuseWrite answers a read-only client that wants more than a view. A session
// that only this server knows can be closed.
func (c *Conn) refuseWrite(h proto.RequestHeader) error {
	if h.Type != proto.OpCloseSession || !session.ReadOnly(c.session.ID) {
		return c.fail(h, proto.NotReadOnly)
	}
	if err := c.fail(h, proto.OK); err != nil {
		return err
	}
	return errDone
}
