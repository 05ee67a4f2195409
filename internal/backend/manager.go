package backend

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/hquorum/hquorum/internal/storage/fault"
)

// Manager changes the members of an embedded cluster, through a server that runs
// on this machine.
type Manager struct {
	http http.Client
	dir  string
}

// Manage returns the Manager for the server that has the data directory dir open.
// Nothing is sent before its methods are called.
func Manage(dir string) *Manager {
	dial := func(ctx context.Context, _, _ string) (net.Conn, error) { return dialControl(ctx, dir) }
	return &Manager{http.Client{Transport: &http.Transport{DialContext: dial, DisableKeepAlives: true}}, dir}
}

// Cluster tells who is in the cluster, and how the server that was asked fares.
func (m *Manager) Cluster(ctx context.Context) (Cluster, error) {
	return askFor[Cluster](ctx, m, http.MethodGet, "/members")
}

// Remove takes a member, by name or id, out of the cluster for good.
func (m *Manager) Remove(ctx context.Context, member string) (MemberInfo, error) {
	return askFor[MemberInfo](ctx, m, http.MethodDelete, "/members/"+url.PathEscape(member))
}

// Read gives what the server's program has for path, see Backend.Handle. It takes as
// long as ctx lets it, and the caller closes what it returns.
func (m *Manager) Read(ctx context.Context, path string) (io.ReadCloser, error) {
	return m.ask(ctx, http.MethodGet, path)
}

// Order is Read for what changes something. The order is given up when ctx ends.
func (m *Manager) Order(ctx context.Context, path string) (io.ReadCloser, error) {
	return m.ask(ctx, http.MethodPost, path)
}

// ask sends a request, and returns an answer that is no refusal.
func (m *Manager) ask(ctx context.Context, method, path string) (io.ReadCloser, error) {
	req, err := http.NewRequestWithContext(ctx, method, "http://hquorum"+path, nil)
	if err != nil {
		return nil, err
	}
	resp, err := m.http.Do(req)
	if err != nil {
		return nil, m.notRunning(err)
	}
	if resp.StatusCode == http.StatusOK {
		return resp.Body, nil
	}
	defer resp.Body.Close()
	if resp.StatusCode == http.StatusNotFound {
		return nil, fmt.Errorf("%s: the server there is still starting, or its etcd runs elsewhere%.0w",
			m.dir, errors.ErrUnsupported) // wrapped without its text
	}
	return nil, m.refusal(resp)
}

// notRunning explains why the server could not be asked.
func (m *Manager) notRunning(err error) error {
	var failed *net.OpError
	if errors.As(err, &failed) {
		err = failed.Err
	}
	return fmt.Errorf("%w, or it is still waiting for the others: %s: %w; name it with --data-dir, "+
		"and run this as the server's user", ErrNotRunning, m.dir, err)
}

func (m *Manager) refusal(resp *http.Response) error {
	var said errorResponse
	if err := json.NewDecoder(resp.Body).Decode(&said); err != nil {
		return fmt.Errorf("%s: %s", m.dir, resp.Status)
	}
	for _, kind := range kinds {
		if said.Kind == kind.Error() {
			return fmt.Errorf("%w%s", kind, strings.TrimPrefix(said.Error, said.Kind))
		}
	}
	return errors.New(said.Error)
}

// askFor decodes the answer to a request that is bounded by manageTimeout.
func askFor[T any](ctx context.Context, m *Manager, method, path string) (result T, err error) {
	ctx, cancel := context.WithTimeout(ctx, manageTimeout+5*time.Second)
	defer cancel()
	answer, err := m.ask(ctx, method, path)
	if err != nil {
		return result, err
	}
	defer answer.Close()
	return result, json.NewDecoder(answer).Decode(&result)
}

// The errors of Manager, as errors.Is finds them.
var (
	// ErrNotRunning: no server has the data directory open, or it is another
	// user's.
	ErrNotRunning = fault.ErrNotRunning
	// ErrMember: no member is called so, or what was asked does not go with it.
	ErrMember = fault.ErrMember
	// ErrQuorum: the cluster could lose its majority by it, or has none.
	ErrQuorum = fault.ErrQuorum
)

// Cluster is what a member of an embedded cluster tells of it.
type Cluster struct {
	ID       string       `json:"id"` // of the cluster, in hex as etcd shows it
	Members  []MemberInfo `json:"members"`
	Revision int64        `json:"revision"`
	Term     uint64       `json:"raftTerm"`
	Applied  uint64       `json:"raftApplied"` // index
	Database Database     `json:"database"`    // of the member that was asked
	Trouble  string       `json:"trouble,omitempty"`
}

// MemberInfo is a member of an embedded cluster.
type MemberInfo struct {
	ID       string   `json:"id"`             // in hex, as etcd shows it
	Name     string   `json:"name,omitempty"` // empty until it has started once
	PeerURLs []string `json:"peerUrls"`
	Learner  bool     `json:"learner"` // it does not vote yet
	Leader   bool     `json:"leader"`
	Self     bool     `json:"self"`              // the one that was asked
	Answers  bool     `json:"answers"`           // at its peer port, or it is the one that was asked
	Version  string   `json:"version,omitempty"` // of etcd, if it answers
	Problem  string   `json:"problem,omitempty"` // why it does not count as answering
}

// Database is the file of an embedded etcd, in bytes.
type Database struct {
	Size  int64 `json:"size"`
	InUse int64 `json:"inUse"`
	Quota int64 `json:"quota"`
}
