//go:build !race

package conn

import (
	"unsafe"

	"golang.org/x/sys/unix"
)

const canCallSockets = true

// receive and send are read and write for a socket that does not block, as Go's do not. They skip the
// kernel's layer for files, and do not tell Go's scheduler of the call: whenever the kernel let a
// client run meanwhile, it would hand the goroutine's processor to another thread.
func receive(fd uintptr, b []byte) (int, error) { return call(unix.SYS_RECVFROM, fd, b, 0) }

func send(fd uintptr, b []byte) (int, error) { return call(unix.SYS_SENDTO, fd, b, unix.MSG_NOSIGNAL) }

func call(number, fd uintptr, b []byte, flags uintptr) (int, error) {
	n, _, errno := unix.RawSyscall6(number, fd, uintptr(unsafe.Pointer(unsafe.SliceData(b))), uintptr(len(b)), flags, 0, 0)
	if errno != 0 {
		return 0, errno
	}
	return int(n), nil
}
