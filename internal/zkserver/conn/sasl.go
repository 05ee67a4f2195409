package conn

import (
	"slices"

	"github.com/hquorum/hquorum/internal/zk/jute"
	"github.com/hquorum/hquorum/internal/zk/proto"
)

// sasl takes the client's next token. As in ZooKeeper the answer has zxid 0 and does
// not wait for the writes before it, and a failure closes the connection unless it is
// allowed to stay; its code says whether others must come with SASL, too.
func (c *Conn) sasl(h proto.RequestHeader, body []byte) error {
	cur := jute.NewCursor(body)
	var r proto.GetSASLRequest
	if r.Decode(&cur); cur.Err() != nil || r.Token == nil {
		return errMalformed
	}
	if c.o.SASL == nil {
		if !c.saslWarned { // some go on for ever
			c.saslWarned = true
			c.hub.refusals.Warn().Stringer("client", c.addr).
				Str("hint", "set --jaas-conf here, or remove SASL from the client's configuration").
				Msg("a client wants SASL, which is not configured here")
		}
		c.answerSASL(h, proto.OK, nil)
		return nil
	}
	if c.exchange == nil {
		c.exchange = c.o.SASL()
	}
	step, err := c.exchange.Step(r.Token)
	if err != nil {
		return c.refuseSASL(h, err)
	}
	if step.Done {
		identity := c.o.Auth.Proved(*c.identity.Load(), step.ID)
		c.identity.Store(&identity)
		c.o.Log.Debug().Stringer("client", c.addr).Str("id", step.ID).Msg("authenticated by SASL")
	}
	c.answerSASL(h, proto.OK, step.Answer)
	return nil
}

func (c *Conn) refuseSASL(h proto.RequestHeader, why error) error {
	c.hub.stats.count(func(s *Stats) { s.AuthFailed++ })
	c.hub.refusals.Warn().Err(why).Str("scheme", "sasl").Stringer("client", c.addr).Msg("credentials refused")
	c.noteRefusedLogin(why.Error(), false)
	code := proto.AuthFailed
	switch {
	case slices.Contains(c.o.RequireAuth, "sasl"):
		code = proto.SessionClosedRequireSASLAuth
	case c.o.AllowFailedSASL:
		c.answerSASL(h, proto.OK, nil)
		return nil
	}
	c.answerSASL(h, code, nil)
	return errDone
}

func (c *Conn) answerSASL(h proto.RequestHeader, code proto.Code, token []byte) {
	c.reply(h.Xid, 0, code, proto.SetSASLResponse{Token: token}.Append)
}

// admitted reports whether the client has an identity of those that are required
// (AuthenticationHelper).
func (c *Conn) admitted() bool {
	return len(c.o.RequireAuth) == 0 || c.inProcess || c.identity.Load().Among(c.o.RequireAuth)
}

// rejectUnauthenticated refuses the request of a client that is not admitted, and the client.
func (c *Conn) rejectUnauthenticated(h proto.RequestHeader) error {
	c.hub.stats.count(func(s *Stats) { s.AuthFailed++ })
	c.hub.refusals.Warn().Strs("required", c.o.RequireAuth).Stringer("client", c.addr).Stringer("request", h.Type).
		Str("hint", "give the client credentials for one of these schemes").
		Msg("a client without an identity of a required scheme is refused (enforce.auth.schemes)")
	c.noteRefusedLogin("the client has not logged in, which --require-auth demands", true)
	c.reply(h.Xid, 0, proto.SessionClosedRequireSASLAuth, nil)
	return errDone
}
