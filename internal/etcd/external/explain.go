package external

import (
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/url"
	"regexp"
	"strings"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	"github.com/hquorum/hquorum/internal/storage/fault"
)

// probeTimeout is how long each endpoint has to show what is wrong with it.
const probeTimeout = 3 * time.Second

var errSilent = errors.New("it accepts connections but does not answer")

// explain turns the failure of the first connection into one line of advice. etcd's client mostly reports a timeout,
// whatever the cause, so explain probes the endpoints and uses the first error that it gets.
func explain(c Config, secrets *tls.Config, err error) error {
	at := strings.Join(c.Endpoints, ",")
	switch {
	case errors.Is(err, fault.ErrUnsupported), errors.Is(err, fault.ErrRefused):
		return fmt.Errorf("etcd at %s: %w", at, err)
	case errors.Is(err, rpctypes.ErrAuthFailed), errors.Is(err, rpctypes.ErrUserEmpty),
		errors.Is(err, rpctypes.ErrPermissionDenied):
		return fmt.Errorf("%w at %s: %w; check the etcd user and password", fault.ErrRefused, at, err)
	}
	reason := errSilent
	for _, endpoint := range c.Endpoints {
		if err := probe(endpoint, secrets); err != nil {
			reason = err
			break
		}
	}
	if refusalOf(reason) != nil {
		return fmt.Errorf("%w at %s: %w; check the etcd CA and certificate", fault.ErrRefused, at, reason)
	}
	return fmt.Errorf("%w at %s: %w; start it or check --etcd-endpoints", fault.ErrUnreachable, at, reason)
}

// handshakeError finds a TLS error in the text of an error. The text is all that gRPC keeps.
var handshakeError = regexp.MustCompile(`(tls|x509): [^"\\]*`)

// refusalOf returns the refusal of a certificate, login or permission that err reports, or nil.
func refusalOf(err error) error {
	if err = rpctypes.Error(err); err == nil || denied(err) {
		return err
	}
	if text := handshakeError.FindString(err.Error()); text != "" && !strings.Contains(text, "closed connection") {
		return errors.New(text)
	}
	return nil
}

func adviceForRefusal(refusal error) string {
	if denied(refusal) {
		return "check --etcd-user, its password, and that its role has readwrite on the prefix"
	}
	return "check that --etcd-cert, --etcd-cacert and etcd's own certificate are valid, and replace any that is not"
}

// dialFailed reports whether a request failed because no TCP connection could be made.
func dialFailed(err error) bool { return strings.Contains(err.Error(), "Error while dialing") }

// closedPort reports whether a request failed because nothing listens at the endpoint.
func closedPort(err error) bool { return strings.Contains(err.Error(), "connection refused") }

// probe connects to endpoint and performs the TLS handshake, if it uses TLS.
func probe(endpoint string, secrets *tls.Config) error {
	address, scheme := endpoint, ""
	if u, err := url.Parse(endpoint); err == nil && u.Host != "" {
		address, scheme = u.Host, u.Scheme
	}
	conn, err := net.DialTimeout("tcp", address, probeTimeout)
	if err != nil {
		return err
	}
	defer conn.Close()
	if secrets == nil || scheme == "http" {
		return nil
	}
	own := secrets.Clone()
	own.NextProtos = []string{"h2"}
	if own.ServerName == "" {
		own.ServerName, _, _ = net.SplitHostPort(address)
	}
	if err := conn.SetDeadline(time.Now().Add(probeTimeout)); err != nil {
		return err
	}
	tlsConn := tls.Client(conn, own)
	if err := tlsConn.Handshake(); err != nil {
		return err
	}
	// A server that rejects our certificate reports that after the handshake, in place of its first frame.
	_, err = tlsConn.Read(make([]byte, 1))
	if timeout := net.Error(nil); errors.As(err, &timeout) && timeout.Timeout() {
		return nil
	}
	return err
}
