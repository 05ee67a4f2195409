//go:build unix && (!linux || race)

package conn

import "syscall"

const canCallSockets = true

// receive and send are for a socket that does not block, as Go's do not. The race detector needs
// these calls on Linux, too: they tell it that bytes were sent before they are received.
func receive(fd uintptr, b []byte) (int, error) { return syscall.Read(int(fd), b) }

func send(fd uintptr, b []byte) (int, error) { return syscall.Write(int(fd), b) }
