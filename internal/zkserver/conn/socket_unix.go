//go:build unix && (!linux || race)

package conn

import "syscall"

const canCallSockets = true

// receive and send read and write a non-blocking socket, which all of Go's sockets are. The race detector
// needs these calls on Linux, too: they show it that sending bytes happens before receiving them.
func receive(fd uintptr, b []byte) (int, error) { return syscall.Read(int(fd), b) }

func send(fd uintptr, b []byte) (int, error) { return syscall.Write(int(fd), b) }
