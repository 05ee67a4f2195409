package conn

import (
	"context"
	"errors"
	"io"
	"net"
	"syscall"
	"time"
)

// This file finds out whether it was the client that ended a connection. Crash detection needs to know that.

// endCause says whether a client ended its connection of its own accord. A firewall that rejects packets also ends
// connections, but only in response to a packet.
type endCause int

const (
	unknownEnd endCause = iota
	clientClosed
	clientReset
)

// maxFirewallDelay is an upper bound on the time that a firewall takes to respond to a packet.
const maxFirewallDelay = 200 * time.Millisecond

// socketState is the kernel's state of a connection.
type socketState struct {
	ended, reset bool
	// unacknowledged says that data or a keep-alive probe was sent and not acknowledged.
	unacknowledged bool
	// sinceLastData is the time since data last arrived. The kernel sent a packet to acknowledge that data.
	sinceLastData time.Duration
}

// endCauseOf determines whether the client ended nc. nc has failed with the error why, and must not be closed yet.
func endCauseOf(nc net.Conn, why error) endCause {
	eof := errors.Is(why, io.EOF) || errors.Is(why, io.ErrUnexpectedEOF)
	if !eof && !errors.Is(why, syscall.ECONNRESET) {
		return unknownEnd
	}
	switch state, known := stateOf(nc); {
	case state.unacknowledged:
	case eof && !state.reset: // a reader also gets EOF after a writer has consumed the reset
		return clientClosed
	case known && state.sinceLastData >= maxFirewallDelay:
		return clientReset
	}
	return unknownEnd
}

// hangUpInterval is the time between two checks of untilHangUp.
const hangUpInterval = 100 * time.Millisecond

// untilHangUp returns a context that ends when the client closes the connection, even though nobody reads from it.
func (c *Conn) untilHangUp() (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancel(c.ctx)
	var check func()
	check = func() {
		switch state, known := stateOf(c.nc); {
		case !known, ctx.Err() != nil:
		case state.ended:
			cancel()
		default:
			time.AfterFunc(hangUpInterval, check)
		}
	}
	check()
	return ctx, cancel
}

// Socket returns the network connection beneath TLS, for crash detection. The caller must not read, write or close it.
func (c *Conn) Socket() net.Conn { return c.nc }
