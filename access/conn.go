package access

import (
	"errors"
	"fmt"
	"net"

	"github.com/hquorum/hquorum/internal/zk/jute"
	"github.com/hquorum/hquorum/internal/zk/proto"
)

const (
	// word is the length of a four-letter word, which no first frame has.
	word = 4
	// most bounds what the server may say before the client is in, in bytes.
	most = 1 << 20
	// mostSteps bounds the exchange; Kerberos takes three.
	mostSteps = 8
	// firstXid is that of the first token; the client's own begin anew.
	firstXid = 1
)

// conn is a connection by way of TLS or with SASL.
type conn struct {
	net.Conn
	secure bool
	asked  bool     // for a certificate, which there is none of
	sasl   Exchange // nil: none, or it is over

	begun bool   // something was written
	heard bool   // something was read
	rest  []byte // of the answer to the first frame
}

// NetConn returns the connection that c wraps. Like a tls.Conn, c so shows that it may carry a login.
func (c *conn) NetConn() net.Conn { return c.Conn }

// Write implements net.Conn.
func (c *conn) Write(b []byte) (int, error) {
	if !c.begun {
		c.begun = true
		if len(b) == word {
			c.sasl = nil
		}
	}
	n, err := c.Conn.Write(b)
	return n, c.explain(err)
}

// Read implements net.Conn.
func (c *conn) Read(b []byte) (int, error) {
	if c.sasl != nil {
		exchange := c.sasl
		c.sasl = nil
		if err := c.enter(exchange); err != nil {
			return 0, c.explain(err)
		}
	}
	if len(c.rest) > 0 {
		n := copy(b, c.rest)
		c.rest = c.rest[n:]
		return n, nil
	}
	n, err := c.Conn.Read(b)
	c.heard = c.heard || n > 0
	return n, c.explain(err)
}

// explain says what an error before the first byte means; later ones mean what they say.
func (c *conn) explain(err error) error {
	if err == nil || c.heard || !c.secure {
		return err
	}
	return explain(err, shaken, c.asked)
}

// enter reads the answer to the first frame and, if there is a session, proves who
// the client is. The answer is the client's then.
func (c *conn) enter(exchange Exchange) error {
	frame, err := proto.ReadFrame(c.Conn, most)
	if err != nil {
		return err
	}
	c.heard = true
	var welcome proto.ConnectResponse
	cursor := jute.NewCursor(frame)
	if welcome.Decode(&cursor); cursor.Err() != nil {
		return cursor.Err()
	}
	if welcome.SessionID != 0 && welcome.Timeout > 0 { // else it has expired
		if err := c.prove(exchange); err != nil {
			return err
		}
	}
	framed, mark := proto.BeginFrame(nil)
	c.rest = proto.EndFrame(append(framed, frame...), mark)
	return nil
}

// prove exchanges tokens with the server.
func (c *conn) prove(e Exchange) error {
	var challenge []byte
	for step := range proto.Xid(mostSteps) {
		answer, done, err := e.Step(challenge)
		switch {
		case err != nil && step == 1 && len(challenge) == 0:
			return &Error{Kind: ErrNoSASL}
		case err != nil:
			return &Error{Kind: ErrExchange, Err: err}
		case done && answer == nil:
			return nil
		}
		if challenge, err = c.token(firstXid+step, answer); err != nil || done {
			return err
		}
	}
	return &Error{Kind: ErrExchange, Err: errors.New("the SASL exchange takes too many rounds")}
}

// token sends one and gives the server's.
func (c *conn) token(xid proto.Xid, token []byte) ([]byte, error) {
	if token == nil {
		token = []byte{} // null is malformed
	}
	frame, mark := proto.BeginFrame(nil)
	frame = proto.RequestHeader{Xid: xid, Type: proto.OpSASL}.Append(frame)
	if _, err := c.Conn.Write(proto.EndFrame(proto.GetSASLRequest{Token: token}.Append(frame), mark)); err != nil {
		return nil, err
	}
	for {
		body, err := proto.ReadFrame(c.Conn, most)
		if err != nil {
			return nil, err
		}
		cursor := jute.NewCursor(body)
		var h proto.ReplyHeader
		if h.Decode(&cursor); cursor.Err() != nil {
			return nil, cursor.Err()
		}
		switch {
		case h.Xid != xid:
			continue // it is for nobody: nothing else was asked
		case h.Err == proto.AuthFailed, h.Err == proto.SessionClosedRequireSASLAuth:
			return nil, &Error{Kind: ErrRefused}
		case h.Err != proto.OK:
			return nil, fmt.Errorf("SASL: %v", h.Err)
		}
		var r proto.SetSASLResponse
		r.Decode(&cursor)
		return r.Token, cursor.Err()
	}
}
