//go:build !race

package conn

import (
	"unsafe"

	"golang.org/x/sys/unix"
)

const canCallSockets = true

// receive and send read and write a non-blocking socket, which all of Go's sockets are. They bypass the
// kernel's file layer. They also hide the call from Go's scheduler, which would otherwise hand the
// goroutine's processor to another thread whenever the kernel ran a client during the call.
func receive(fd uintptr, b []byte) (int, error) { return call(unix.SYS_RECVFROM, fd, b, 0) }

func send(fd uintptr, b []byte) (int, error) { return call(unix.SYS_SENDTO, fd, b, unix.MSG_NOSIGNAL) }

func call(number, fd uintptr, b []byte, flags uintptr) (int, error) {
	n, _, errno := unix.RawSyscall6(number, fd, uintptr(unsafe.Pointer(unsafe.SliceData(b))), uintptr(len(b)), flags, 0, 0)
	if errno != 0 {
		return 0, errno
	}
	return int(n), nil
}
