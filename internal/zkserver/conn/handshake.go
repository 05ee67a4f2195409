package conn

import (
	"context"
	"errors"
	"fmt"
	"os"
	"time"

	"github.com/hquorum/hquorum/internal/base/timeouts"
	"github.com/hquorum/hquorum/internal/zk/jute"
	"github.com/hquorum/hquorum/internal/zk/proto"
	"github.com/hquorum/hquorum/internal/zkserver/replica"
	"github.com/hquorum/hquorum/internal/zkserver/session"
	"github.com/hquorum/hquorum/shim/znode"
)

// This file handles a connection's first frame, which opens or resumes a session.

var (
	// errNotServing means that the store is unreachable, or the server is draining.
	errNotServing = errors.New("conn: not serving")
	// errZxidAhead means that the client has seen a zxid that this server has not.
	errZxidAhead = refuse("the client has seen a later zxid",
		"this server may lag behind the others; if the quorum was restored, or replaced another one, "+
			"restart the client, or start hquorum once with --restored")
	// errForeignSession means that the session was opened in another quorum. It may still be alive there, so the client
	// must not get the response that it has expired.
	errForeignSession = refuse("the client's session belongs to another quorum",
		"this quorum has started empty: check --data-dir, or --etcd-endpoints and --prefix; "+
			"if it is meant to be new, restart the client")
)

// handshake answers the connect request, or the four-letter word that was sent instead.
func (c *Conn) handshake() error {
	if err := c.nc.SetReadDeadline(time.Now().Add(c.o.HandshakeTimeout)); err != nil {
		return err
	}
	frame, err := c.firstFrame()
	if err != nil {
		if errors.Is(err, os.ErrDeadlineExceeded) {
			c.hub.stats.count(func(s *Stats) { s.Silent++ })
		}
		return err
	}
	cur := jute.NewCursor(frame)
	var r proto.ConnectRequest
	if r.Decode(&cur); cur.Err() != nil {
		return errMalformed
	}
	c.burst.start, c.resumed = time.Now(), r.SessionID
	c.burst.count(proto.RequestHeader{Type: proto.OpCreateSession})
	server, err := c.claimReserve(r)
	if err != nil {
		return err
	}
	if !c.inProcess && !server && !c.hub.bucket.take(c.burst.start) {
		c.hub.stats.count(func(s *Stats) { s.Rejected++ })
		return errRate
	}
	c.hub.stats.count(func(s *Stats) { s.Requested++ })
	if !c.hub.serving() {
		if r.ReadOnly && c.hub.readOnly() {
			return c.enterReadOnly(r)
		}
		c.hub.stats.count(func(s *Stats) { s.Refused++ })
		return errNotServing
	}
	err = c.catchUpWith(r)
	if err == nil {
		err = c.openSession(r)
	}
	switch {
	case errors.Is(err, session.ErrExpired):
		if c.o.Replica.Provenance().Foreign(r.Password, r.LastZxidSeen, c.o.Replica.Zxid()) {
			return fmt.Errorf("%w: %s", errForeignSession, r.SessionID.Hex())
		}
		if r.SessionID != 0 {
			c.hub.traffic.refuse(r.SessionID, c.address, c.burst.start)
			if c.o.Returned != nil {
				c.o.Returned(r.SessionID, r.Password)
			}
		}
		return c.respondExpired(r)
	case err != nil:
		return fmt.Errorf("session not established: %w", err)
	}
	if err := c.nc.SetReadDeadline(time.Time{}); err != nil {
		return err
	}
	if c.o.Throttle.Large > 0 {
		c.in.fits = c.hub.throttle.fits
	}
	if !c.hub.serving() {
		return errNotServing // Drain may have come before the deadline was lifted
	}
	return nil
}

// firstFrame reads the first frame. If a four-letter word arrives instead, it answers that and returns errDone.
func (c *Conn) firstFrame() ([]byte, error) {
	for {
		if word, ok := c.in.word(); ok {
			if c.stranger = true; c.beyond != nil {
				return nil, c.beyond
			}
			if reply, known := c.o.Words(word); known {
				c.burst.received++
				c.countBurst()
				c.hub.stats.count(func(s *Stats) { s.Sent++ })
				return nil, c.answerWord(reply)
			}
		}
		if c.transport == Plain && len(c.in.buf) > c.in.at && c.in.buf[c.in.at] == tlsRecord {
			return nil, errTLS
		}
		frame, ok, err := c.in.next()
		if ok || err != nil {
			return frame, err
		}
		if err := c.in.fill(); err != nil {
			return nil, err
		}
	}
}

// answerWord answers a four-letter word.
func (c *Conn) answerWord(reply string) error {
	if c.nc.SetWriteDeadline(time.Now().Add(c.o.HandshakeTimeout)) != nil {
		return errAborted
	}
	if _, err := c.out.nc.Write([]byte(reply)); err != nil {
		return err
	}
	return errDone
}

// catchUpWith delays a client that has seen a later zxid than this server, until the server has caught up. If the store
// lacks that zxid too, it was restored or has replaced another quorum. catchUpWith then commits a no-op: a new writer
// derives its zxids from the clock, so they are higher than the earlier ones.
//
// If the client is still ahead, and its session is gone, the error is session.ErrExpired. Any other client that is
// ahead gets no answer and tries another server, as it does with ZooKeeper.
func (c *Conn) catchUpWith(r proto.ConnectRequest) error {
	shown, seen, timeout := c.o.Replica, r.LastZxidSeen, time.Duration(r.Timeout)*time.Millisecond
	if seen <= shown.Zxid() {
		return nil
	}
	ctx, cancel := context.WithTimeout(c.ctx, max(min(timeout/3, c.o.Limits.Request+c.o.Committer.Slack()), 0))
	defer cancel()
	if err := shown.CatchUp(ctx, c.o.Store); err != nil { // as in an election; the client is not at fault
		return fmt.Errorf("%w: it cannot catch up with the client: %w", errNotServing, err)
	}
	if seen > shown.Zxid() && seen <= replica.NextZxid(0, time.Now()) {
		_ = c.o.Committer.AppendNoOp(ctx) // the switch below checks the outcome
	}
	switch {
	case seen <= shown.Zxid():
		return nil
	case r.SessionID != 0 && c.sessionGone(r.SessionID):
		return session.ErrExpired
	}
	return fmt.Errorf("%w: 0x%x, this server is at 0x%x", errZxidAhead, int64(seen), int64(shown.Zxid()))
}

// sessionGone reports whether a session has ended. The server must have caught up. That may have revealed that it
// should not serve, for example because a ZooKeeper has the sessions now.
func (c *Conn) sessionGone(id znode.SessionID) (gone bool) {
	c.o.Replica.View(func(v *replica.View) { gone = v.Session(id) == nil })
	return gone && c.o.Replica.Source() == nil && c.hub.serving()
}

// openSession opens or resumes the session, and sends the connect response.
func (c *Conn) openSession(r proto.ConnectRequest) error {
	if err := c.delayIfSteppedAside(r); err != nil {
		return err
	}
	ctx, timeout := c.ctx, time.Duration(r.Timeout)*time.Millisecond
	c.registration = c.o.Sessions.Registration()
	var s session.Session
	var err error
	switch {
	case r.SessionID != 0 && c.o.Replica.Provenance().Skipped(r.LastZxidSeen):
		return c.o.Sessions.RefuseOutdated(ctx, r.SessionID, r.Password)
	case r.SessionID != 0:
		waiting, cancel := c.untilHangUp()
		defer cancel()
		s, err = c.o.Sessions.Resume(waiting, r.SessionID, r.Password, timeout, c.address)
	case c.inProcess:
		s, err = c.o.Sessions.OpenInProcess(ctx, timeout)
	default:
		s, err = c.o.Sessions.Open(ctx, timeout)
	}
	if err != nil {
		return err
	}
	if r.SessionID == 0 {
		c.hub.traffic.opened(c.addr, c.burst.start)
	} else {
		c.hub.stats.count(func(s *Stats) { s.Resumed++ })
	}
	c.session, c.outstanding = s, c.hub.hold(s.ID)
	c.bound.Store(&s)
	if err := c.o.Sessions.Bind(s, c); err != nil {
		return err
	}
	c.respond(r, s)
	return nil
}

// delayIfSteppedAside delays a client that is also trying other servers (proto.HasChoice) while this server has stepped
// aside, so that a faster one answers first.
func (c *Conn) delayIfSteppedAside(r proto.ConnectRequest) error {
	if !c.o.Sessions.SteppedAside() || string(r.Password) != proto.HasChoice {
		return nil
	}
	waiting, cancel := c.untilHangUp()
	defer cancel()
	return timeouts.Sleep(waiting, 2*proto.HeadStart(time.Duration(r.Timeout)*time.Millisecond))
}

// respondExpired responds that there is no such session. The client learns nothing else: timeout, id and password are
// 0.
func (c *Conn) respondExpired(r proto.ConnectRequest) error {
	c.respond(r, session.Session{})
	return errDone
}

// respond appends the connect response, with the readOnly byte if the client sent one.
func (c *Conn) respond(r proto.ConnectRequest, s session.Session) {
	dst, mark := proto.BeginFrame(c.out.lock())
	c.end(proto.ConnectResponse{
		Timeout: int32(s.Timeout.Milliseconds()), SessionID: s.ID, Password: s.Password[:],
		ReadOnly: c.readOnly.Load(), HasReadOnly: r.HasReadOnly,
	}.Append(dst), mark)
}
