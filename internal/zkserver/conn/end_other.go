//go:build !linux

package conn

import "net"

// stateOf never knows the state: only Linux reports whether a reset may have been the response to a packet.
func stateOf(net.Conn) (state socketState, known bool) { return state, false }
