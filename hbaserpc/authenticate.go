package hbaserpc

import (
	"bufio"
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"strings"
	"time"

	"github.com/hquorum/hquorum/kerberos"
)

// Authentication is how a Client shows who it is.
type Authentication uint8

// The ways.
const (
	// Simple: it says so.
	Simple Authentication = iota
	// IfAsked: by Kerberos, to servers that refuse Simple.
	IfAsked
	// Kerberos: to all servers, by a ticket (hbase.security.authentication=kerberos).
	Kerberos
)

// DefaultPrincipal is the one of servers where Options name none.
const DefaultPrincipal = "hbase/" + anyHost

const (
	// anyHost stands in a principal for the server's host (SecurityUtil).
	anyHost = "_HOST"
	// What a server's part of the exchange begins with (SaslStatus).
	saslSuccess = 0
	saslError   = 1
	// switchToSimple stands for the length of a token (SaslUtil.SWITCH_TO_SIMPLE_AUTH).
	switchToSimple = -88
	// mostToken bounds a token, in bytes, and the texts of an error.
	mostToken = 128 << 10
)

// credentials gives the Client's, once they can be opened.
func (c *Client) credentials() (*kerberos.Client, error) {
	c.opening.Lock()
	defer c.opening.Unlock()
	if c.own != nil {
		return c.own, nil
	}
	if c.o.Credentials == nil {
		return nil, errors.New("there are no credentials of Kerberos")
	}
	own, err := c.o.Credentials()
	if err != nil {
		return nil, err
	}
	c.own = own
	return own, nil
}

// authenticate proves to the server who the client is, and gives the name for the
// connection header: the principal, or Options.User where the server wants no proof and
// that is allowed (HBaseSaslRpcClient, ServerRpcConnection). The layer is nil unless the
// server wants integrity or privacy.
func (c *Client) authenticate(ctx context.Context, n net.Conn, addr string) (string, *kerberos.Layer, error) {
	exchange, err := c.exchange(ctx, addr)
	if err != nil {
		return "", nil, fmt.Errorf("%w: %w", ErrAuthentication, err)
	}
	exchange.AllowLayers()
	deadline, _ := ctx.Deadline() // the zero time is none
	if err := n.SetDeadline(deadline); err != nil {
		return "", nil, err
	}
	defer context.AfterFunc(ctx, func() { _ = n.SetDeadline(time.Unix(1, 0)) })()
	out := append([]byte(preambleMagic), version, authKerberos)
	var told []byte
	for {
		token, done, err := exchange.Step(told)
		if err != nil {
			return "", nil, fmt.Errorf("%w: %w", ErrAuthentication, err)
		}
		if done {
			if err := c.mayFinish(addr, exchange.Layer() != nil || c.o.TLS != nil); err != nil {
				return "", nil, err
			}
		}
		out = append(binary.BigEndian.AppendUint32(out, uint32(len(token))), token...)
		if _, err := n.Write(out); err != nil {
			return "", nil, err
		}
		if done {
			return exchange.Client(), exchange.Layer(), n.SetDeadline(time.Time{})
		}
		out = out[:0]
		told, err = readToken(n)
		if errors.Is(err, errSimpleServer) && (c.o.AllowSimple || c.o.Authentication == IfAsked) {
			return c.o.User, nil, n.SetDeadline(time.Time{})
		}
		if err != nil {
			return "", nil, err
		}
	}
}

// mayFinish returns why the last token of a login must not be sent to addr, or nil.
func (c *Client) mayFinish(addr string, protected bool) error {
	if !protected && c.o.Indirect != nil && c.o.Indirect(addr) {
		return errIndirect
	}
	if err := c.o.MayLogIn(protected); err != nil {
		return fmt.Errorf("%w: %w", ErrAuthentication, err)
	}
	return nil
}

// exchange begins one with the principal of a server, whose host is put for _HOST.
func (c *Client) exchange(ctx context.Context, addr string) (*kerberos.Exchange, error) {
	if err := c.o.MayLogIn(true); err != nil {
		return nil, err
	}
	host, _, err := net.SplitHostPort(addr)
	if err != nil {
		return nil, err
	}
	principal := cmp.Or(c.o.Principal, DefaultPrincipal)
	service, instance, ok := strings.Cut(principal, "/")
	if !ok {
		return nil, fmt.Errorf("the servers' principal %q is not of the form hbase/_HOST@REALM", principal)
	}
	own, err := c.credentials()
	if err != nil {
		return nil, err
	}
	name, realm, ok := strings.Cut(instance, "@")
	if name == anyHost {
		name = strings.ToLower(host)
	}
	if ok {
		name += "@" + realm
	}
	return own.Begin(ctx, service, name)
}

var errIndirect = fmt.Errorf("%w: the server is at another address than its name, which is safe only with "+
	"hbase.rpc.protection=integrity or privacy", ErrAuthentication)

var errSimpleServer = fmt.Errorf("%w: the server wants no Kerberos (it asks to fall back to simple authentication), which this client was told to use: is it the right cluster?", ErrAuthentication)

// readToken reads the server's part of the exchange:
//
//	int32 0 | int32 length, token
//	int32 1 | int32 length, class | int32 length, message
//
// A server that does not come to the exchange answers as to a call.
func readToken(r io.Reader) ([]byte, error) {
	status, err := readInt(r)
	if err != nil {
		return nil, err
	}
	switch status {
	case saslSuccess:
		n, err := readInt(r)
		if err != nil {
			return nil, err
		}
		if n == switchToSimple {
			return nil, errSimpleServer
		}
		return readSome(r, n)
	case saslError:
		return nil, readRefusal(r)
	}
	frame, err := readSome(r, status)
	if err != nil {
		return nil, err
	}
	var header responseHeader
	_, err = decodeFirst(frame, &header)
	if err == nil && header.Exception == nil {
		err = fmt.Errorf("%w: an answer before the end of the authentication", ErrMalformed)
	}
	if err != nil {
		return nil, err
	}
	return nil, fmt.Errorf("%w: %w", ErrAuthentication, header.Exception)
}

// lateRefusal returns the server's refusal if that is what comes next. It does not answer the last token of an
// exchange, unless it refuses it.
func lateRefusal(in *bufio.Reader) error {
	if head, err := in.Peek(4); err != nil || binary.BigEndian.Uint32(head) != saslError {
		return err
	}
	_, _ = in.Discard(4) // it is there
	return readRefusal(in)
}

// readRefusal reads the class and the message of an exception with which the server
// ended the exchange.
func readRefusal(r io.Reader) error {
	var texts [2][]byte
	for i := range texts {
		n, err := readInt(r)
		if err != nil {
			return err
		}
		if n == -1 { // null
			continue
		}
		if texts[i], err = readSome(r, n); err != nil {
			return err
		}
	}
	remote := &RemoteError{Class: Class(texts[0]), Trace: string(texts[0]) + ": " + string(texts[1]), DoNotRetry: true}
	return fmt.Errorf("%w: %w", ErrAuthentication, remote)
}

func readInt(r io.Reader) (int32, error) {
	var b [4]byte
	_, err := io.ReadFull(r, b[:])
	return int32(binary.BigEndian.Uint32(b[:])), err
}

func readSome(r io.Reader, n int32) ([]byte, error) {
	if n < 0 || n > mostToken {
		return nil, fmt.Errorf("%w: %d bytes in an authentication", ErrMalformed, n)
	}
	b := make([]byte, n)
	_, err := io.ReadFull(r, b)
	return b, err
}
