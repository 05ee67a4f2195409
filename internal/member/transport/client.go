package transport

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptrace"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"go.etcd.io/etcd/api/v3/version"
	etcdtransport "go.etcd.io/etcd/client/pkg/v3/transport"

	"github.com/hquorum/hquorum/internal/base/dialer"
	"github.com/hquorum/hquorum/internal/etcd/bootstrap"
	"github.com/hquorum/hquorum/internal/member/peers"
	"github.com/hquorum/hquorum/internal/storage/fault"
)

// This file calls other members at their peer ports. Every call ends within CallTimeout, and a failed probe explains in
// plain words what is wrong and what to check.

// Client calls other members at their peer ports.
type Client struct {
	http.Client
	// From is this member's peer URL. Every call sends it, so that the receiver knows who has reached it.
	From   string
	member peers.Options
}

const (
	// CallTimeout is how long a member has to respond.
	CallTimeout = 2 * time.Second
	// handshakePath is the endpoint at which a server describes itself.
	handshakePath = "/hquorum/greeting"
	// fromHeader carries Client.From.
	fromHeader       = "X-Hquorum-From"
	maxResponseBytes = 1 << 20
	maxLineBytes     = 300
)

// NewClient returns a client that authenticates with the certificate in files.
func NewClient(m peers.Options, files etcdtransport.TLSInfo) (*Client, error) {
	roundTripper, err := etcdtransport.NewTransport(files, CallTimeout)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", fault.ErrCluster, err)
	}
	roundTripper.Proxy, roundTripper.IdleConnTimeout = nil, AcceptTimeout/2
	return &Client{Client: http.Client{Transport: roundTripper, Timeout: CallTimeout}, member: m}, nil
}

// errStalls means that a port has accepted a connection, and has then stayed silent.
var errStalls = errors.New("the connection stalls")

// StatusError is an HTTP status other than 200.
type StatusError struct {
	code int
	text string
}

// Error implements error.
func (e StatusError) Error() string { return e.text }

// Call sends a request and decodes the JSON of the response.
func (p *Client) Call(ctx context.Context, method, url string, body io.Reader, into any) (http.Header, error) {
	req, err := http.NewRequestWithContext(ctx, method, url, body)
	if err != nil {
		return nil, err
	}
	req.Header.Set(fromHeader, p.From)
	dialer.KeepResolved(req.URL.Host)
	var connected atomic.Bool
	trace := &httptrace.ClientTrace{ConnectDone: func(_, _ string,
		err error) {
		connected.CompareAndSwap(false, err == nil)
	}}
	resp, err := p.Do(req.WithContext(httptrace.WithClientTrace(ctx, trace)))
	if timeout := net.Error(nil); errors.As(err, &timeout) && timeout.Timeout() && connected.Load() {
		return nil, errStalls
	}
	if err != nil {
		return nil, err
	}
	defer resp.Body.Close()
	text, err := io.ReadAll(io.LimitReader(resp.Body, maxResponseBytes))
	if err != nil {
		return nil, err
	}
	if resp.StatusCode != http.StatusOK {
		line, _, _ := strings.Cut(string(text), "\n")
		return nil, StatusError{resp.StatusCode, line[:min(len(line), maxLineBytes)]}
	}
	return resp.Header, json.Unmarshal(text, into)
}

// Probe probes the server at a peer URL, and returns its handshake or the reason for the failure.
func (p *Client) Probe(ctx context.Context, url string) bootstrap.Reply {
	g, began := &bootstrap.Handshake{}, time.Now()
	_, err := p.Call(ctx, http.MethodGet, url+handshakePath, nil, g)
	if err != nil {
		return bootstrap.Reply{Address: bootstrap.Address(url), Failure: p.Explain(err), Absent: isAbsent(err),
			Refused: errors.Is(err, syscall.ECONNREFUSED), Closed: isClosed(err)}
	}
	return bootstrap.Reply{Address: bootstrap.Address(url), Handshake: g, Took: time.Since(began)}
}

// ProbeAll probes several servers at once.
func (p *Client) ProbeAll(ctx context.Context, urls []string) []bootstrap.Reply {
	replies := make([]bootstrap.Reply, len(urls))
	var asking sync.WaitGroup
	for i, url := range urls {
		asking.Go(func() { replies[i] = p.Probe(ctx, url) })
	}
	asking.Wait()
	return replies
}

// ProbeMember probes a member. The error explains why it does not count as a present member of the quorum.
func (p *Client) ProbeMember(ctx context.Context, quorum string, m bootstrap.Member) (*bootstrap.Handshake, error) {
	var r bootstrap.Reply
	for _, url := range m.URLs {
		if r = p.Probe(ctx, url); r.Handshake != nil {
			break
		}
	}
	if problem := r.NotIn(quorum); problem != "" {
		return nil, errors.New(problem)
	}
	return r.Handshake, nil
}

// ReadDatabase returns an error unless a member can read its database now. In every release, etcd looks its storage
// version up there.
func (p *Client) ReadDatabase(ctx context.Context, m bootstrap.Member) (err error) {
	for _, url := range m.URLs {
		if _, err = p.Call(ctx, http.MethodGet, url+"/version", nil, &version.Versions{}); err == nil {
			break
		}
	}
	return err
}

// isAbsent reports whether err proves that no server is at the address, as opposed to a network that still blocks this
// member.
func isAbsent(err error) bool {
	var unknown *net.DNSError
	return errors.Is(err, syscall.ECONNREFUSED) || errors.As(err, &unknown) && unknown.IsNotFound
}

func isClosed(err error) bool { return errors.Is(err, io.EOF) || errors.Is(err, syscall.ECONNRESET) }

// Explain turns the error of a probe into bootstrap.Reply's Failure.
func (p *Client) Explain(err error) string {
	var (
		name      x509.HostnameError
		invalid   x509.CertificateInvalidError
		status    StatusError
		operation *net.OpError
	)
	switch {
	case errors.Is(err, syscall.ECONNREFUSED):
		return "refuses connections (does hquorum run there, with this list?)"
	case errors.As(err, new(*net.DNSError)):
		return "does not resolve (is the name right?)"
	case errors.Is(err, errStalls):
		return "accepts connections, but does not answer (is its process paused, or does the network drop large " +
			"packets? Compare the MTU)"
	case errors.As(err, &name) && p.member.SecretFile != "" && p.member.TLS.Cert == "":
		return fmt.Sprintf("calls itself %s, so the lists differ or the name leads to another member (use the same "+
			"--members, with the same spelling, on all)", namesIn(name.Certificate))
	case errors.As(err, &name):
		return fmt.Sprintf("has a certificate for another address, %s (check the list, and its --name or --peer-cert)",
			namesIn(name.Certificate))
	case errors.As(err, &invalid) && invalid.Reason == x509.Expired:
		return "has a certificate that has expired (renew its --peer-cert)"
	case errors.As(err, new(*tls.CertificateVerificationError)), errors.As(err, &operation) &&
		operation.Op == "remote error":
		if p.member.SecretFile != "" {
			return "has another secret (copy the same --secret-file to all members)"
		}
		return "does not share this server's TLS trust (check --peer-cacert and --peer-cert on both)"
	case errors.Is(err, http.ErrSchemeMismatch):
		return "does not use TLS (use the same --members and --secret-file on all)"
	case errors.As(err, &status) && status.code == http.StatusUpgradeRequired:
		return "requires TLS (use the same --members and --secret-file on all)"
	case errors.As(err, &status), errors.As(err, new(*json.SyntaxError)), errors.As(err, new(tls.RecordHeaderError)):
		return "is not the peer port of an hquorum (check the port)"
	case isClosed(err):
		return "closes the connection (is it the peer port, and is --peer-cert for this server's address?)"
	}
	return "does not answer (is the machine up, and does its firewall allow the port?)"
}

// namesIn returns the hosts that a certificate names. They are quoted, because nobody has verified them.
func namesIn(cert *x509.Certificate) string {
	hosts := slices.Clone(cert.DNSNames)
	for _, ip := range cert.IPAddresses {
		hosts = append(hosts, ip.String())
	}
	return fmt.Sprintf("%.200q", strings.Join(slices.Compact(hosts), ", "))
}
