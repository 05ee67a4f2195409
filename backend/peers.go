package backend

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
	"go.etcd.io/etcd/client/pkg/v3/transport"
	"go.etcd.io/etcd/client/pkg/v3/types"
	"go.etcd.io/etcd/server/v3/etcdserver/api/membership"

	"github.com/hquorum/hquorum/internal/member/founding"
	"github.com/hquorum/hquorum/internal/member/peerport"
)

// peers greets other members at their peer ports.
type peers struct {
	http.Client
	member    Member
	encrypted bool          // this server is configured with an https URL
	quorum    atomic.Uint64 // the identity of this server's; 0 until its etcd has started
}

const (
	// answer is how long a member has to answer.
	answer          = 2 * time.Second
	greetingPath    = "/hquorum/greeting"
	clusterIDHeader = "X-Etcd-Cluster-ID"
	maxAnswerBytes  = 1 << 20
)

// newPeers returns a client that shows the certificate of files.
func newPeers(m Member, files transport.TLSInfo) (*peers, error) {
	carrier, err := transport.NewTransport(files, answer)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrCluster, err)
	}
	carrier.Proxy, carrier.IdleConnTimeout = nil, peerport.Timeout/2
	return &peers{Client: http.Client{Transport: carrier, Timeout: answer}, member: m}, nil
}

// errStalls means that a port has accepted a connection, and has then stayed silent.
var errStalls = errors.New("the connection stalls")

// statusError is an HTTP status other than 200.
type statusError struct {
	code int
	text string
}

func (e statusError) Error() string { return e.text }

// call sends a request and decodes the JSON of the answer.
func (p *peers) call(ctx context.Context, method, url string, body io.Reader, into any) (http.Header, error) {
	req, err := http.NewRequestWithContext(ctx, method, url, body)
	if err != nil {
		return nil, err
	}
	var connected atomic.Bool
	trace := &httptrace.ClientTrace{ConnectDone: func(_, _ string, err error) { connected.CompareAndSwap(false, err == nil) }}
	resp, err := p.Do(req.WithContext(httptrace.WithClientTrace(ctx, trace)))
	if timeout := net.Error(nil); errors.As(err, &timeout) && timeout.Timeout() && connected.Load() {
		return nil, errStalls
	}
	if err != nil {
		return nil, err
	}
	defer resp.Body.Close()
	text, err := io.ReadAll(io.LimitReader(resp.Body, maxAnswerBytes))
	if err != nil {
		return nil, err
	}
	if resp.StatusCode != http.StatusOK {
		line, _, _ := strings.Cut(string(text), "\n")
		return nil, statusError{resp.StatusCode, line[:min(len(line), longest)]}
	}
	return resp.Header, json.Unmarshal(text, into)
}

// greet asks the server at a peer URL who it is.
func (p *peers) greet(ctx context.Context, url string) founding.Reply {
	g := &founding.Greeting{}
	_, err := p.call(ctx, http.MethodGet, url+greetingPath, nil, g)
	if status := (statusError{}); errors.As(err, &status) && status.code == http.StatusNotFound {
		g, err = p.greetOld(ctx, url)
	}
	if err != nil {
		return founding.Reply{Address: founding.Address(url), Failure: p.explain(err), Absent: absent(err)}
	}
	return founding.Reply{Address: founding.Address(url), Greeting: g}
}

// greetAll greets several servers at once.
func (p *peers) greetAll(ctx context.Context, urls []string) []founding.Reply {
	replies := make([]founding.Reply, len(urls))
	var asking sync.WaitGroup
	for i, url := range urls {
		asking.Go(func() { replies[i] = p.greet(ctx, url) })
	}
	asking.Wait()
	return replies
}

// greetOld makes a greeting from what the etcd of release 1.0.0 or earlier tells. That does not say whether it
// has a leader, only whether it ever had one.
func (p *peers) greetOld(ctx context.Context, url string) (*founding.Greeting, error) {
	var members []*membership.Member
	header, err := p.call(ctx, http.MethodGet, url+"/members", nil, &members)
	if err != nil {
		return nil, err
	}
	var versions version.Versions
	if _, err := p.call(ctx, http.MethodGet, url+"/version", nil, &versions); err != nil {
		return nil, err
	}
	g := &founding.Greeting{
		URL: url, Etcd: versions.Server, Static: true, Old: true,
		Quorum: header.Get(clusterIDHeader), Members: describeMembers(members),
	}
	if g.Serves = versions.Cluster != "not_decided"; !g.Serves {
		g.Token = p.member.label()
	}
	for _, m := range g.Members {
		if m.At(g.Own()) {
			g.ID, g.Name = m.ID, m.Name
		}
	}
	return g, nil
}

func describeMembers(members []*membership.Member) []founding.Member {
	all := make([]founding.Member, len(members))
	for i, m := range members {
		all[i] = founding.Member{
			ID: m.ID.String(), Name: m.Name, URLs: m.PeerURLs, Learner: m.IsLearner, Started: len(m.ClientURLs) > 0,
		}
	}
	return all
}

// absent reports that nobody is there, as opposed to a network that has yet to let this member through.
func absent(err error) bool {
	var unknown *net.DNSError
	return errors.Is(err, syscall.ECONNREFUSED) || errors.As(err, &unknown) && unknown.IsNotFound
}

// refusalHint helps while a quorum is being set up.
const refusalHint = " (does hquorum run there, with this list?)"

// explain turns the error of a greeting into founding.Reply's Failure.
func (p *peers) explain(err error) string {
	var (
		name      x509.HostnameError
		invalid   x509.CertificateInvalidError
		status    statusError
		operation *net.OpError
	)
	switch {
	case errors.Is(err, syscall.ECONNREFUSED):
		return "refuses connections" + refusalHint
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
	case errors.As(err, new(*tls.CertificateVerificationError)), errors.As(err, &operation) && operation.Op == "remote error":
		if p.member.SecretFile != "" {
			return "has another secret (copy the same --secret-file to all members)"
		}
		return "does not share this server's TLS trust (check --peer-cacert and --peer-cert on both)"
	case errors.Is(err, http.ErrSchemeMismatch):
		return "does not use TLS (use the same --members and --secret-file, or the same scheme, on all)"
	case errors.As(err, &status) && status.code == http.StatusUpgradeRequired:
		return "requires TLS (use the same --members and --secret-file, or the same scheme, on all)"
	case errors.As(err, &status), errors.As(err, new(*json.SyntaxError)), errors.As(err, new(tls.RecordHeaderError)):
		return "is not the peer port of an hquorum (check the port)"
	case errors.Is(err, io.EOF), errors.Is(err, syscall.ECONNRESET):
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

// reach greets a member. The error says why it does not count as present.
func (p *peers) reach(ctx context.Context, m *membership.Member) (*founding.Greeting, error) {
	var r founding.Reply
	for _, url := range m.PeerURLs {
		if r = p.greet(ctx, url); r.Greeting != nil {
			break
		}
	}
	if problem := r.NotIn(types.ID(p.quorum.Load()).String()); problem != "" {
		return nil, errors.New(problem)
	}
	return r.Greeting, nil
}

// answering reports whether every other voter answers at its peer port.
func (p *peers) answering(ctx context.Context, own types.ID, members []*membership.Member) bool {
	for _, m := range members {
		if m.ID == own || m.IsLearner {
			continue
		}
		if _, err := p.reach(ctx, m); err != nil {
			return false
		}
	}
	return true
}
