package conn

import (
	"errors"
	"io"
	"net"
	"syscall"
	"time"
)

// end says whether a client has ended its connection unprompted. A firewall that rejects packets ends connections
// too, but only in answer to a packet.
type end int

const (
	unknownEnd end = iota
	clientClosed
	clientReset
)

// longestEcho is longer than a firewall takes to answer a packet.
const longestEcho = 200 * time.Millisecond

// socketState is what the kernel knows of a connection that the other side has ended.
type socketState struct {
	reset bool
	// unanswered says that data or a keep-alive probe was sent and not acknowledged.
	unanswered bool
	// quiet is the time since data has arrived, which the kernel has acknowledged with a packet.
	quiet time.Duration
}

// endOf says who has ended nc, which has failed with that error and is not closed yet.
func endOf(nc net.Conn, why error) end {
	eof := errors.Is(why, io.EOF) || errors.Is(why, io.ErrUnexpectedEOF)
	if !eof && !errors.Is(why, syscall.ECONNRESET) {
		return unknownEnd
	}
	switch state, known := stateOf(nc); {
	case state.unanswered:
	case eof && !state.reset: // a reader also gets EOF after a writer has got the reset
		return clientClosed
	case known && state.quiet >= longestEcho:
		return clientReset
	}
	return unknownEnd
}
