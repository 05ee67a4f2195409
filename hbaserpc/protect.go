package hbaserpc

import (
	"bufio"
	"context"
	"crypto/tls"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"syscall"

	"github.com/hquorum/hquorum/kerberos"
)

// handshake begins TLS on a connection to addr (hbase.client.netty.tls.enabled).
func handshake(ctx context.Context, n net.Conn, addr string, config *tls.Config) (net.Conn, error) {
	if config.ServerName == "" {
		config = config.Clone()
		config.ServerName, _, _ = net.SplitHostPort(addr) // valid, because Dial accepted it
	}
	secured := tls.Client(n, config)
	if err := secured.HandshakeContext(ctx); err != nil {
		if ctx.Err() != nil || isConnectionError(err) {
			return nil, err
		}
		return nil, fmt.Errorf("%w: TLS: %w", ErrAuthentication, err)
	}
	return secured, nil
}

// isConnectionError reports whether err is a failure of the connection itself, which says nothing about certificates.
func isConnectionError(err error) bool {
	return errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) || errors.As(err, new(syscall.Errno))
}

// wrappedConn is a connection with hbase.rpc.protection=integrity or privacy. Each write becomes one token, after an
// int32 of its length (SaslWrapHandler).
type wrappedConn struct {
	net.Conn
	layer    *kerberos.Layer
	in       *bufio.Reader
	maxBytes int    // the size limit of a token
	unread   []byte // the rest of the last token
}

func protect(n net.Conn, layer *kerberos.Layer, maxFrame int) net.Conn {
	const overhead = 128
	return &wrappedConn{Conn: n, layer: layer, in: bufio.NewReader(n), maxBytes: maxFrame + overhead}
}

// Write implements net.Conn. It closes the connection after an error.
func (p *wrappedConn) Write(b []byte) (int, error) {
	token, err := p.layer.Wrap(b)
	if err == nil {
		_, err = p.Conn.Write(append(binary.BigEndian.AppendUint32(nil, uint32(len(token))), token...))
	}
	if err != nil {
		_ = p.Close() // the server would miss a sequence number
		return 0, err
	}
	return len(b), nil
}

// Read implements net.Conn.
func (p *wrappedConn) Read(b []byte) (int, error) {
	for len(p.unread) == 0 {
		if err := lateRefusal(p.in); err != nil {
			return 0, err
		}
		token, err := readFrame(p.in, p.maxBytes)
		if err == nil {
			p.unread, err = p.layer.Unwrap(token)
		}
		if err != nil {
			return 0, err
		}
	}
	n := copy(b, p.unread)
	p.unread = p.unread[n:]
	return n, nil
}
