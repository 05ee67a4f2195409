package conn

import (
	"errors"
	"io"
	"net"
	"os"
	"syscall"
)

// This file reads and writes sockets with direct system calls, which are cheaper than net.Conn's methods and allow a
// write that does not block.

// socketOf returns the raw socket of nc, or nil. It returns nil for a type that wraps a socket, whose Read
// and Write may do more.
func socketOf(nc net.Conn) syscall.RawConn {
	switch nc.(type) {
	case *net.TCPConn, *net.UnixConn:
		if raw, err := nc.(syscall.Conn).SyscallConn(); err == nil && canCallSockets {
			return raw
		}
	}
	return nil
}

// readerOf returns the fastest reader for nc.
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

// socketReader reads from a socket with receive. It blocks, times out and ends like a net.Conn.
type socketReader struct {
	socket syscall.RawConn
	once   func(fd uintptr) (done bool)

	// The state of the current Read.
	into []byte
	n    int
	err  error
}

// Read implements io.Reader. b must not be empty.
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

// writeNoWait writes as much as the socket accepts without blocking, which may be nothing.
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
