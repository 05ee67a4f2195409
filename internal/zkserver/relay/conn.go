package relay

import (
	"bufio"
	"context"
	"crypto/tls"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hquorum/hquorum/internal/zk/jute"
	"github.com/hquorum/hquorum/internal/zk/proto"
	"github.com/hquorum/hquorum/internal/zkserver/commit"
	"github.com/hquorum/hquorum/shim/znode"
)

// conn is a connection from another server.
type conn struct {
	s      *Server
	nc     net.Conn        // the accepted connection
	tls    *tls.Conn       // on top of nc
	ctx    context.Context // for Committer.Submit
	cancel context.CancelFunc
	term   znode.Zxid
	heard  atomic.Pointer[time.Time] // when the handshake or the last frame arrived; nil before the handshake
}

func newConn(s *Server, nc net.Conn) *conn {
	c := &conn{s: s, nc: nc}
	c.ctx, c.cancel = context.WithCancel(s.ctx)
	return c
}

// run serves the connection until it ends.
func (c *conn) run() {
	defer c.close()
	trust := Trust{c.s.o.Replica.Secret, c.s.o.Members}
	head, me := c.s.o.Committer.Head()
	if trust.Secret() == nil || !me {
		return
	}
	var err error
	if c.tls, err = trust.handshake(c.ctx, c.nc, tls.Server, head); err != nil {
		c.s.o.Log.Warn().Err(err).Stringer("from", c.nc.RemoteAddr()).
			Str("hint", "only hquorum servers that share an etcd connect here (--relay-listen)").Msg(
			"a connection that is not from an hquorum server")
		return
	}
	c.term = head.Term
	c.s.o.Log.Info().Stringer("from", c.nc.RemoteAddr()).Msg("writing for another server")
	var heartbeats sync.WaitGroup
	heartbeats.Go(c.sendHeartbeats)
	err = c.readWrites()
	c.close()
	heartbeats.Wait()
	c.s.o.Log.Info().Err(err).Stringer("from", c.nc.RemoteAddr()).Msg("no longer writing for another server")
}

func (c *conn) close() {
	c.cancel()
	_ = c.nc.Close()
}

// readWrites submits the incoming writes until the connection ends.
func (c *conn) readWrites() error {
	r := bufio.NewReaderSize(c.tls, fullFrameBytes)
	for {
		now := time.Now()
		c.heard.Store(&now)
		frame, err := proto.ReadFrame(r, maxFrameBytes)
		if err == nil {
			err = c.submit(frame)
		}
		if err != nil {
			return err
		}
	}
}

func (c *conn) submit(body []byte) error {
	cur := jute.NewCursor(body)
	sender := decodeString[string](&cur)
	for range cur.VectorLen(minRequestBytes) {
		w := &commit.Write{Term: c.term, Request: decodeRequest(&cur)}
		if cur.Err() != nil {
			break
		}
		w.Request.ForwardedBy.Server = sender
		if err := c.s.o.Committer.Submit(c.ctx, w); err != nil {
			return err
		}
	}
	if !cur.Done() {
		return errFrame
	}
	return nil
}

// sendHeartbeats sends heartbeats until this server's term or the connection ends.
func (c *conn) sendHeartbeats() {
	defer c.close()
	ticker := time.NewTicker(heartbeatInterval)
	defer ticker.Stop()
	for {
		select {
		case <-ticker.C:
		case <-c.ctx.Done():
			return
		}
		if head, me := c.s.o.Committer.Head(); !me || head.Term != c.term {
			return
		}
		if writeFrame(c.tls, proto.EndFrame(proto.BeginFrame(nil))) != nil {
			return
		}
	}
}
