//go:build !linux

package conn

import "net"

// stateOf knows nothing: only Linux tells what a reset may have answered.
func stateOf(net.Conn) (state socketState, known bool) { return state, false }
