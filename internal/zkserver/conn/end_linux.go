package conn

import (
	"net"
	"time"

	"golang.org/x/sys/unix"
)

// stateOf asks the kernel for the state of a connection. known is false if nc is not a TCP socket.
func stateOf(nc net.Conn) (state socketState, known bool) {
	socket := socketOf(nc)
	if socket == nil {
		return state, false
	}
	_ = socket.Control(func(fd uintptr) { // on failure, known stays false
		info, err := unix.GetsockoptTCPInfo(int(fd), unix.IPPROTO_TCP, unix.TCP_INFO)
		if err != nil {
			return
		}
		unacknowledged, err := unix.IoctlGetUint32(int(fd), unix.SIOCOUTQ)
		state, known = socketState{
			ended:          info.State != unix.BPF_TCP_ESTABLISHED,
			reset:          info.State == unix.BPF_TCP_CLOSE,
			unacknowledged: unacknowledged > 0 || info.Probes > 0,
			sinceLastData:  time.Duration(info.Last_data_recv) * time.Millisecond,
		}, err == nil
	})
	return state, known
}
