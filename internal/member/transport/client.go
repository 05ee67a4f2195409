package transport

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptrace"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"go.etcd.io/etcd/api/v3/version"
	"go.etcd.io/etcd/client/pkg/v3/transport"

	"github.com/hquorum/hquorum/internal/base/dialer"
	"github.com/hquorum/hquorum/internal/etcd/bootstrap"
	"github.com/hquorum/hquorum/internal/member/peers"
	"github.com/hquorum/hquorum/internal/storage/fault"
)

// Client calls other members at their peer ports.
type Client struct {
	http.Client
	// From is the peer URL by which the calls name their sender.
	From   string
	member peers.Options
}

const (
	// CallTimeout is how long a member has to answer.
	CallTimeout = 2 * time.Second
	// greetingPath is the endpoint at which a server describes itself.
	greetingPath = "/hquorum/greeting"
	// fromHeader carries Client.From.
	fromHeader     = "X-Hquorum-From"
	maxAnswerBytes = 1 << 20
	maxLineBytes   = 300
)

// NewClient returns a client that shows the certificate of files.
func NewClient(m peers.Options, files transport.TLSInfo) (*Client, error) {
	carrier, err := transport.NewTransport(files, CallTimeout)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", fault.ErrCluster, err)
	}
	carrier.Proxy, carrier.IdleConnTimeout = nil, AcceptTimeout/2
	return &Client{Client: http.Client{Transport: carrier, Timeout: CallTimeout}, member: m}, nil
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

// Call sends a request and decodes the JSON of the answer.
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
	text, err := io.ReadAll(io.LimitReader(resp.Body, maxAnswerBytes))
	if err != nil {
		return nil, err
	}
	if resp.StatusCode != http.StatusOK {
		line, _, _ := strings.Cut(string(text), "\n")
		return nil, StatusError{resp.StatusCode, line[:min(len(line), maxLineBytes)]}
	}
	return resp.Header, json.Unmarshal(text, into)
}

// Greet asks the server at a peer URL who it is.
func (p *Client) Greet(ctx context.Context, url string) bootstrap.Reply {
	g, began := &bootstrap.Handshake{}, time.Now()
	_, err := p.Call(ctx, http.MethodGet, url+greetingPath, nil, g)
	if err != nil {
		return bootstrap.Reply{Address: bootstrap.Address(url), Failure: p.Explain(err), Absent: absent(err),
			Refused: errors.Is(err, syscall.ECONNREFUSED)}
	}
	return bootstrap.Reply{Address: bootstrap.Address(url), Handshake: g, Took: time.Since(began)}
}

// GreetAll greets several servers at once.
func (p *Client) GreetAll(ctx context.Context, urls []string) []bootstrap.Reply {
	replies := make([]bootstrap.Reply, len(urls))
	var asking sync.WaitGroup
	for i, url := range urls {
		asking.Go(func() { replies[i] = p.Greet(ctx, url) })
	}
	asking.Wait()
	return replies
}

// Reach greets a member. The error says why it does not count as a present member of the quorum.
func (p *Client) Reach(ctx context.Context, quorum string, m bootstrap.Member) (*bootstrap.Handshake, error) {
	var r bootstrap.Reply
	for _, url := range m.URLs {
		if r = p.Greet(ctx, url); r.Handshake != nil {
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
