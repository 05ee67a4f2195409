package transport

import (
	"net"
	"net/netip"
)

// track remembers a new connection, and resets the stalled ones from the same host.
//
// During a network outage TCP doubles its retransmission timeout, so it can notice the repair minutes late, and etcd
// does not time its streams out. A new connection proves that the network works again. The reset therefore reaches the
// other member, which dials again at once. A timeout during the outage would close only this end.
func (p *Port) track(c net.Conn) {
	fresh, ok := c.(*net.TCPConn)
	if !ok {
		return
	}
	host := fresh.RemoteAddr().(*net.TCPAddr).AddrPort().Addr()
	for old, from := range p.open {
		timeouts, err := backoff(old)
		switch {
		case err != nil: // it is closed
			delete(p.open, old)
		case from == host && timeouts >= stalledBackoff:
			_ = old.SetLinger(0) // it may have just been closed
			_ = old.Close()
		}
	}
	if len(p.open) < maxTracked {
		p.open[fresh] = host
	}
}

const (
	// stalledBackoff is the number of retransmissions in a row after which TCP pauses for more than a second.
	stalledBackoff = 3
	// maxTracked bounds the work for each new connection. A member has about ten connections from each other member.
	maxTracked = 256
)

// connections maps accepted connections to their remote hosts.
type connections map[*net.TCPConn]netip.Addr
