package crash

import (
	"errors"
	"math"
	"net"
	"time"

	"golang.org/x/sys/unix"
)

// sinceLastSegment asks the kernel how long ago it last received data or an acknowledgement on c.
func sinceLastSegment(c *net.TCPConn) (quiet time.Duration, known bool) {
	err := control(c, func(fd int) error {
		info, err := unix.GetsockoptTCPInfo(fd, unix.IPPROTO_TCP, unix.TCP_INFO)
		if err == nil {
			quiet = time.Duration(min(info.Last_ack_recv, info.Last_data_recv)) * time.Millisecond
		}
		return err
	})
	return quiet, err == nil
}

// neverTimeOut makes the kernel keep c open, however many probes go unanswered.
func neverTimeOut(c *net.TCPConn) error {
	return control(c, func(fd int) error {
		return unix.SetsockoptInt(fd, unix.IPPROTO_TCP, unix.TCP_USER_TIMEOUT, math.MaxInt32)
	})
}

func control(c *net.TCPConn, call func(fd int) error) error {
	socket, err := c.SyscallConn()
	if err != nil {
		return err
	}
	closed := socket.Control(func(fd uintptr) { err = call(int(fd)) })
	return errors.Join(closed, err)
}
