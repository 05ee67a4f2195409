package transport

import (
	"errors"
	"net"

	"golang.org/x/sys/unix"
)

// backoff returns how often the kernel has doubled its pause between retransmissions on c.
func backoff(c *net.TCPConn) (int, error) {
	socket, err := c.SyscallConn()
	if err != nil {
		return 0, err
	}
	var info *unix.TCPInfo
	closed := socket.Control(func(fd uintptr) {
		info, err = unix.GetsockoptTCPInfo(int(fd), unix.IPPROTO_TCP, unix.TCP_INFO)
	})
	if err := errors.Join(closed, err); err != nil {
		return 0, err
	}
	return int(info.Backoff), nil
}
