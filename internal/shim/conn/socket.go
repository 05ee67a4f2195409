package conn

import (
	"errors"
	"io"
	"net"
	"os"
	"syscall"
)

// socketOf returns the socket that nc is, or nil. A type that wraps a socket is none: its Read and
// Write may do more.
func socketOf(nc net.Conn) syscall.RawConn {
	switch nc.(type) {
	case *net.TCPConn, *net.UnixConn:
		if raw, err := nc.(syscall.Conn).SyscallConn(); err == nil && canCallSockets {
			return raw
		}
	}
	return nil
}

// readerOf returns what reads nc in the least time.
func readerOf(nc net.Conn) io.Reader {
	r := &socketReader{socket: socketOf(nc)}
	if r.socket == nil {
		return nc
	}
	r.once = func(fd uintptr) bool {
		r.n, r.err = receive(fd, r.into)
		for errors.Is(r.err, syscall.EINTR) {
			r.n, r.err = receive(fd, r.into)
		}
		return !errors.Is(r.err, syscall.EAGAIN)
	}
	return r
}

// socketReader reads a socket by receive. It waits, times out and ends as a net.Conn does.
type socketReader struct {
	socket syscall.RawConn
	once   func(fd uintptr) (done bool)

	// The Read under way.
	into []byte
	n    int
	err  error
}

// Read implements io.Reader. b is not empty.
func (r *socketReader) Read(b []byte) (int, error) {
	r.into = b
	err := r.socket.Read(r.once)
	r.into = nil
	switch {
	case err != nil:
		return 0, err
	case r.err != nil:
		return 0, os.NewSyscallError("read", r.err)
	case r.n == 0:
		return 0, io.EOF
	}
	return r.n, nil
}

// writeNoWait writes what a socket takes without waiting, which may be nothing.
func writeNoWait(fd uintptr, b []byte) (int, error) {
	n, err := send(fd, b)
	switch {
	case err == nil:
		return n, nil
	case errors.Is(err, syscall.EAGAIN), errors.Is(err, syscall.EINTR):
		return 0, nil
	}
	return 0, err
}
