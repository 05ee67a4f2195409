package conn

import (
	"errors"
	"net/netip"
	"slices"
	"time"

	"github.com/hquorum/hquorum/internal/zk/proto"
	"github.com/hquorum/hquorum/shim/znode"
)

// This file lets HBase's servers resume their sessions although a connection limit is reached. A connection from a
// server's address is accepted provisionally, and closed unless it names a server's session in time.

// Reserve identifies the sessions of HBase's servers, so that a client that leaks connections cannot lock
// them out. Its methods must return quickly, and must not call the Hub.
type Reserve interface {
	// Expects reports whether a server connects from an address.
	Expects(from netip.Addr) bool
	// IsServerSession reports whether the session belongs to a server and has that password.
	IsServerSession(id znode.SessionID, password []byte) bool
	// ConnectionRejected is called when a limit has ended a connection that may have been a server's. option names
	// the limit.
	ConnectionRejected(from netip.Addr, option string)
}

const (
	// maxUnidentified is how many connections beyond the limits may be open before they have named their
	// session. The oldest makes room for a new one. reserveTimeout is how long they have to name it.
	maxUnidentified = 128
	reserveTimeout  = 2 * time.Second
	// maxReservedPerAddress is how many servers at one address may be connected beyond the limits.
	maxReservedPerAddress = 8
)

// reservedConns holds the connections beyond the limits. Hub.mu guards it.
type reservedConns struct {
	// A connection is in at most one of the two lists, and only moves from the first to the second.
	unidentified []*Conn // have not named a server's session yet; oldest first, and at most maxUnidentified
	servers      []*Conn // have named one
	count        int     // both lists, plus ousted connections that have not ended yet
}

func (r *reservedConns) len() int { return r.count }

// add adds c as unidentified, and returns the connection that must make room for it, if any.
func (r *reservedConns) add(c *Conn) (ousted *Conn) {
	if len(r.unidentified) == maxUnidentified {
		ousted, r.unidentified = r.unidentified[0], r.unidentified[1:]
	}
	r.unidentified = append(r.unidentified, c)
	r.count++
	return ousted
}

// admit records that c belongs to a server, and reports whether there is room for it.
func (r *reservedConns) admit(c *Conn) bool {
	at, neighbours := slices.Index(r.unidentified, c), 0
	for _, other := range r.servers {
		if other.addr == c.addr && other.claimed != c.claimed { // a server replaces its own former connection
			neighbours++
		}
	}
	if at < 0 || neighbours >= maxReservedPerAddress {
		return false
	}
	r.unidentified, r.servers = slices.Delete(r.unidentified, at, at+1), append(r.servers, c)
	return true
}

func (r *reservedConns) remove(c *Conn) {
	is := func(other *Conn) bool { return other == c }
	r.unidentified, r.servers = slices.DeleteFunc(r.unidentified, is), slices.DeleteFunc(r.servers, is)
	r.count--
}

// claimReserve reports whether the client resumes the session of a server. If the connection is beyond a
// limit and the reserve does not admit it, the error is that limit.
func (c *Conn) claimReserve(r proto.ConnectRequest) (server bool, err error) {
	server = r.SessionID != 0 && c.o.Reserve != nil && c.o.Reserve.IsServerSession(r.SessionID, r.Password)
	if c.stranger = !server; c.stranger || c.beyond == nil {
		return server, c.beyond
	}
	c.hub.mu.Lock()
	defer c.hub.mu.Unlock()
	if c.claimed = r.SessionID; !c.hub.reserved.admit(c) {
		return true, c.beyond
	}
	return true, nil
}

// endUnlessReserved ends a connection beyond the limits if it is still unidentified.
func (c *Conn) endUnlessReserved() {
	c.hub.mu.Lock()
	unknown := slices.Contains(c.hub.reserved.unidentified, c)
	c.hub.mu.Unlock()
	if unknown {
		c.abort(c.beyond)
	}
}

// noteLimit counts an ended connection that a limit rejected, and notifies the Reserve if it may have been a
// server's.
func (h *Hub) noteLimit(c *Conn) {
	option := ""
	switch {
	case errors.Is(c.why, errTooMany):
		option = "max-cnxns"
	case errors.Is(c.why, errTooManyFrom):
		option = "max-client-cnxns"
	case errors.Is(c.why, errBusy), errors.Is(c.why, errSlow):
		option = "tls-max-handshakes"
	}
	if c.beyond != nil && c.bound.Load() == nil {
		h.stats.count(func(s *Stats) { s.Rejected++ })
	}
	if option != "" && !c.stranger && h.o.Reserve != nil {
		h.o.Reserve.ConnectionRejected(c.addr, option)
	}
}
