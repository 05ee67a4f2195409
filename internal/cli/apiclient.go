package cli

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"net/http"
	"net/url"
	"regexp"
	"strings"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/hquorum/hquorum/api"
	"github.com/hquorum/hquorum/internal/base/timeouts"
	"github.com/hquorum/hquorum/internal/monitor/doctor"
	"github.com/hquorum/hquorum/internal/monitor/replay"
)

// This file has the client of the HTTP API, which most commands use. It turns error responses and connection failures
// into errors with advice, and selects one server if --admin lists several.

// apiClient is a client of the HTTP API, /v1.
type apiClient struct {
	base           string // scheme and host, without a slash at the end
	source         string // names the server or directory in messages
	identity       string // the client's identity; empty if it does not matter
	client         *http.Client
	requestTimeout time.Duration
	past           time.Time    // the moment that is shown, zero for the present
	at             replay.Point // the same moment, if requests must name it
	hasResponded   atomic.Bool  // a request has succeeded
	// close stops everything that the client has started.
	close func()
}

// problemDetails is an error response of the API (RFC 9457).
type problemDetails struct {
	Title  string `json:"title"`
	Status int    `json:"status"`
	Detail string `json:"detail"`
	// Errors describe the invalid parts of the request.
	Errors []struct {
		Message  string `json:"message"`
		Location string `json:"location"`
		Value    any    `json:"value"`
	} `json:"errors"`
	// Starting means that the server does not serve yet. Problems are the findings that keep it from starting.
	Starting bool             `json:"starting"`
	Problems []doctor.Anomaly `json:"problems"`
}

var (
	// errNotFound matches a 404 of the API.
	errNotFound = errors.New("not found")
	// errStarting matches the response of a server that does not serve yet.
	errStarting = errors.New("the server is starting")
)

// apiError is the error for an error response of the API.
type apiError struct {
	status   int
	text     string
	starting bool
	findings []doctor.Anomaly
}

func (r *apiError) Error() string { return r.text }

func (r *apiError) Is(target error) bool {
	return target == errNotFound && r.status == http.StatusNotFound || target == errStarting && r.starting
}

// connect returns a client of the API at --admin, or of one that this process serves from the quorum or from its files.
// It reports on errOut which data it reads. The caller closes the client.
func (o *options) connect(ctx context.Context, now time.Time, errOut io.Writer) (*apiClient, error) {
	if err := doctor.CheckSilence(o.silence); err != nil {
		return nil, fmt.Errorf("--silence %w", err)
	}
	parents := o.parents()
	if o.files.Given() {
		return o.files.connect(ctx, parents, o.silence, now, o.timeout, errOut)
	}
	if o.admin == "" {
		return o.connectZK(ctx, parents, errOut)
	}
	if len(o.silence) > 0 {
		return nil, errors.New("here, the hquorum server gives the verdict: add --silence to its options, or use --zk")
	}
	where, err := chooseAdmin(ctx, http.DefaultTransport, o.admin)
	if err != nil {
		return nil, err
	}
	client := &http.Client{}
	a := &apiClient{
		base: adminBase(where), source: where.Host,
		client: client, requestTimeout: o.timeout, close: client.CloseIdleConnections,
	}
	if o.socket != nil {
		client.Transport, a.source = o.socket.Transport(), o.socket.Address()
	} else if proxy, err := http.ProxyFromEnvironment(&http.Request{URL: where}); err == nil && proxy != nil {
		a.source += fmt.Sprintf(" (through the proxy %s in %s_PROXY)", proxy.Host, strings.ToUpper(where.Scheme))
	}
	if o.files.at != "" {
		if err := a.selectPast(ctx, o.files.at, now); err != nil {
			return nil, err
		}
		log := Log(errOut)
		log.Info().Msg(describeMoment(a.source, a.past, now))
	}
	return a, nil
}

// selectPast makes all further requests read the state at a moment in the past.
func (a *apiClient) selectPast(ctx context.Context, at string, now time.Time) (err error) {
	if a.at, err = replay.Parse(at, now); err != nil {
		return err
	}
	body, err := a.get(ctx, "/state", nil)
	if err != nil {
		return err
	}
	state, err := decode[api.State](a, body)
	if err == nil && state.Observed != nil {
		a.past = state.Observed.At
	}
	return err
}

// startingDelay is the time between two requests to a server that is starting.
const startingDelay = 100 * time.Millisecond

// get returns the response body for a path below /v1. Until the first successful response, get retries while the server
// reports that it is starting. If that times out, the error is the last reason that the server gave.
func (a *apiClient) get(ctx context.Context, path string, query url.Values) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, a.requestTimeout)
	defer cancel()
	for starting := error(nil); ; {
		body, err := a.getOnce(ctx, path, query)
		a.hasResponded.CompareAndSwap(false, err == nil)
		switch {
		case err != nil && starting != nil && ctx.Err() != nil:
			return nil, starting
		case !errors.Is(err, errStarting) || a.hasResponded.Load():
			return body, err
		}
		starting = err
		_ = timeouts.Sleep(ctx, startingDelay) // once ctx has ended, the next attempt fails at once
	}
}

func (a *apiClient) getOnce(ctx context.Context, path string, query url.Values) ([]byte, error) {
	where := a.base + "/v1" + path
	if a.at != (replay.Point{}) {
		query = maps.Clone(query)
		if query == nil {
			query = url.Values{}
		}
		query.Set("at", a.at.String())
	}
	if len(query) > 0 {
		where += "?" + query.Encode()
	}
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, where, nil)
	if err != nil {
		return nil, fmt.Errorf("%s is not the URL of an admin port, such as http://127.0.0.1:8080: %w", a.source, err)
	}
	request.Header.Set("Accept", "application/json")
	response, err := a.client.Do(request)
	if err != nil {
		return nil, a.explain(err)
	}
	defer response.Body.Close()
	kind := response.Header.Get("Content-Type")
	switch {
	case response.StatusCode == http.StatusOK && !strings.HasPrefix(kind, "text/html"):
		body, err := io.ReadAll(response.Body)
		if err != nil {
			return nil, a.explain(err)
		}
		return body, nil
	case strings.HasPrefix(kind, "application/problem+json"):
		var p problemDetails
		if err := json.NewDecoder(io.LimitReader(response.Body, 1<<20)).Decode(&p); err != nil {
			return nil, a.explain(err)
		}
		text := p.Detail
		if text == "" {
			text = p.Title
		}
		if p.Status == http.StatusUnprocessableEntity {
			for _, e := range p.Errors {
				text += fmt.Sprintf("; %v: %s", e.Value, e.Message)
			}
		}
		for _, e := range p.Errors {
			if e.Location == "check" {
				text += "; check: " + e.Message
			}
		}
		if response.StatusCode == http.StatusForbidden {
			text += a.deniedHint()
		}
		return nil, &apiError{response.StatusCode, text, p.Starting, p.Problems}
	case response.StatusCode >= http.StatusBadRequest && response.StatusCode != http.StatusNotFound:
		return nil, fmt.Errorf("%s answered %s%s", a.source, response.Status, responseReason(response))
	}
	return nil, fmt.Errorf("%s answered %s, but without hquorum's /v1: is it the --admin-listen address of this "+
		"hquorum version?", a.source, response.Status)
}

// responseReason returns the explanation in an error response from hquorum or from a proxy, formatted to follow the
// HTTP status in a message.
func responseReason(response *http.Response) string {
	text, _ := io.ReadAll(io.LimitReader(response.Body, 500)) // on an error, the status alone will do
	if len(text) == 0 || !strings.HasPrefix(response.Header.Get("Content-Type"), "text/plain") {
		return "; is there a proxy in between, or is this not the --admin-listen address of an hquorum?"
	}
	return ": " + Clean(strings.TrimSpace(string(text)))
}

// deniedHint returns the text to append to an error that an ACL has caused.
func (a *apiClient) deniedHint() string {
	if a.identity == "" {
		return ""
	}
	return "; its ACL denies access, and you are " + a.identity
}

// explain turns a connection error into one with advice.
func (a *apiClient) explain(err error) error {
	var timeout net.Error
	var name *net.DNSError
	var dial *net.OpError
	switch {
	case errors.Is(err, context.DeadlineExceeded), errors.As(err, &timeout) && timeout.Timeout():
		return fmt.Errorf("%s did not answer within %v (--timeout)", a.source, a.requestTimeout)
	case errors.Is(err, context.Canceled):
		return context.Canceled
	case errors.As(err, &dial) && dial.Op == "proxyconnect":
		return fmt.Errorf("%s: cannot reach the proxy: %w; to connect directly, add the server to NO_PROXY",
			a.source, dial.Err)
	case errors.As(err, &name):
		return fmt.Errorf("%s: no such host %q", a.source, name.Name)
	case errors.Is(err, syscall.ECONNREFUSED):
		return fmt.Errorf("nothing listens at %s: is hquorum running there, with --admin-listen?", a.source)
	case errors.Is(err, io.EOF), errors.Is(err, io.ErrUnexpectedEOF), errors.Is(err, syscall.ECONNRESET),
		errors.Is(err, syscall.EPIPE),
		// net/http does not export these two errors.
		strings.Contains(err.Error(), "malformed HTTP"), strings.Contains(err.Error(), "server closed idle connection"):
		return fmt.Errorf("%s does not speak HTTP: "+
			"if that is the port of ZooKeeper's protocol, give it as --zk host:port", a.source)
	}
	var failed *url.Error
	if errors.As(err, &failed) {
		err = failed.Err
	}
	return fmt.Errorf("%s: %w", a.source, err)
}

// decode parses a response of the API.
func decode[T any](a *apiClient, body []byte) (*T, error) {
	v := new(T)
	if err := json.Unmarshal(body, v); err != nil {
		return nil, fmt.Errorf("%s sent an answer that this hquorum cannot read; is it another version? %w",
			a.source, err)
	}
	return v, nil
}

// AdminURL parses one URL of --admin, in which http:// is optional.
func AdminURL(text string) (*url.URL, error) {
	full := text
	if !strings.Contains(text, "://") {
		full = "http://" + text
	}
	where, err := url.Parse(full)
	if err != nil || where.Host == "" || where.Scheme != "http" && where.Scheme != "https" {
		return nil, fmt.Errorf("--admin %q is not the URL of an admin port, such as http://127.0.0.1:8080", text)
	}
	return where, nil
}

// hostThenComma matches the end of a URL with a user and a port, if another URL follows.
var hostThenComma = regexp.MustCompile(`@[^@,]+:\d+/?,`)

// splitAdmins returns the URLs in the value of --admin. A comma inside a password is not a separator.
func splitAdmins(text string) []string {
	one, err := AdminURL(text)
	if err == nil && one.User != nil && !strings.Contains(one.Host+one.Path, ",") && !hostThenComma.MatchString(text) {
		return []string{text}
	}
	all := strings.FieldsFunc(text, func(r rune) bool { return r == ',' || r == ' ' })
	if len(all) == 0 {
		return []string{text}
	}
	return all
}

// adminState is the result of probing an admin port. Lower values are better.
type adminState int

const (
	adminReady adminState = iota
	adminNotReady
	adminTimedOut
	adminUnreachable
)

// chooseAdminTimeout is how long chooseAdmin waits for a server before it moves on to later ones in the list.
const chooseAdminTimeout = time.Second

// chooseAdmin probes the servers in --admin, and returns the first one of those with the best adminState.
func chooseAdmin(ctx context.Context, transport http.RoundTripper, list string) (*url.URL, error) {
	var all []*url.URL
	var hosts []string
	for _, text := range splitAdmins(list) {
		where, err := AdminURL(text)
		if err != nil {
			return nil, err
		}
		all, hosts = append(all, where), append(hosts, where.Host)
	}
	if len(all) == 1 {
		return all[0], nil
	}
	probeCtx, cancel := context.WithTimeout(ctx, chooseAdminTimeout)
	defer cancel()
	states := make([]chan adminState, len(all))
	for i, where := range all {
		states[i] = make(chan adminState, 1)
		go func() { states[i] <- probeAdmin(probeCtx, transport, where) }()
	}
	chosen, best := all[0], adminUnreachable
	for i := 0; i < len(all) && best != adminReady; i++ {
		s := <-states[i]
		if s < best {
			chosen, best = all[i], s
		}
	}
	if best == adminUnreachable {
		return nil, fmt.Errorf("cannot connect to any of %s: is hquorum running there, with --admin-listen?",
			strings.Join(hosts, ", "))
	}
	return chosen, nil
}

func probeAdmin(ctx context.Context, transport http.RoundTripper, admin *url.URL) adminState {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, adminBase(admin)+"/readyz", nil)
	if err != nil {
		return adminUnreachable
	}
	request.Close = true
	response, err := (&http.Client{Transport: transport}).Do(request)
	switch {
	case err != nil && ctx.Err() != nil:
		return adminTimedOut
	case err != nil:
		return adminUnreachable
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return adminNotReady
	}
	return adminReady
}

// adminBase returns an admin port's URL without the slash or the /v1 that users may add.
func adminBase(admin *url.URL) string {
	return strings.TrimSuffix(strings.TrimRight(admin.String(), "/"), "/v1")
}
