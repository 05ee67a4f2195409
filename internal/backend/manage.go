package backend

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/hquorum/hquorum/internal/etcd/bootstrap"
	"github.com/hquorum/hquorum/internal/member"
	"github.com/hquorum/hquorum/internal/storage/fault"
)

// This file serves HTTP on a Unix socket in the data directory, and holds Manager, the client for it. Only users who
// may open the directory can connect, and nobody can over the network.

// socketFile is the name of the socket in its directory.
const socketFile = "MEMBERS"

// controlServer serves the socket of one directory.
type controlServer struct {
	*http.ServeMux
	server  *http.Server
	running sync.WaitGroup
}

// serveControl serves the socket in dir until Close is called.
func serveControl(dir string, routes *http.ServeMux) (*controlServer, error) {
	path := filepath.Join(dir, socketFile)
	if err := os.Remove(path); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	// The directory has mode 0700, so no other user can connect before the Chmod below.
	name, done, err := socketName(dir)
	if err != nil {
		return nil, err
	}
	listener, err := net.Listen("unix", name)
	if err != nil {
		done()
		return nil, err
	}
	if err := os.Chmod(path, 0o600); err != nil {
		defer done()
		return nil, errors.Join(err, listener.Close())
	}
	d := &controlServer{ServeMux: routes}
	d.server = &http.Server{Handler: routes, ReadHeaderTimeout: 20 * time.Second}
	d.running.Go(func() {
		defer done() // closing the listener deletes the socket by that name
		_ = d.server.Serve(listener)
	})
	return d, nil
}

// socketName returns a name for the socket in dir, which is valid until done is called. The kernel takes names of
// about 100 bytes, so a longer one goes through a short symbolic link, or on Linux through /proc.
func socketName(dir string) (name string, done func(), err error) {
	const maxNameBytes = 100
	if name = filepath.Join(dir, socketFile); len(name) <= maxNameBytes {
		return name, func() {}, nil
	}
	if runtime.GOOS == "linux" {
		d, err := os.Open(dir)
		if err != nil {
			return "", nil, err
		}
		return fmt.Sprintf("/proc/self/fd/%d/%s", d.Fd(), socketFile), func() { _ = d.Close() }, nil
	}
	link := filepath.Join("/tmp", "hquorum-"+rand.Text())
	if dir, err = filepath.Abs(dir); err == nil {
		err = os.Symlink(dir, link)
	}
	return filepath.Join(link, socketFile), func() { _ = os.Remove(link) }, err
}

// Close closes the socket and its connections.
func (d *controlServer) Close() {
	_ = d.server.Close()
	d.running.Wait()
}

// dialControl connects to the socket in dir.
func dialControl(ctx context.Context, dir string) (net.Conn, error) {
	name, done, err := socketName(dir)
	if err != nil {
		return nil, err
	}
	defer done()
	return (&net.Dialer{}).DialContext(ctx, "unix", name)
}

// manageTimeout bounds a request.
const manageTimeout = 20 * time.Second

// manageRoutes returns the handler for these routes:
//
//	GET    /members          Cluster
//	DELETE /members/<member> MemberInfo
//
// An error response is {"error", "kind"}.
func manageRoutes(s *member.Server) *http.ServeMux {
	mux := http.NewServeMux()
	route := func(pattern string, do func(context.Context, *http.Request) (any, error)) {
		mux.HandleFunc(pattern, handleManage(do))
	}
	route("GET /members", func(ctx context.Context, _ *http.Request) (any, error) {
		s.Poller.Poll(ctx)
		return describe(s), nil
	})
	route("DELETE /members/{member}", func(ctx context.Context, r *http.Request) (any, error) {
		m, err := s.Changes.Find(r.PathValue("member"))
		if err != nil {
			return nil, err
		}
		s.Poller.Poll(ctx)
		return infoOf(s, m), s.Changes.Remove(ctx, m, s.Members())
	})
	return mux
}

// describe returns the cluster as of the last poll.
func describe(s *member.Server) Cluster {
	c := Cluster{ID: s.Etcd.Quorum(), Revision: s.Etcd.Revision(), Term: s.Etcd.Term(), Applied: s.Etcd.Applied()}
	c.Database.Size, c.Database.InUse, c.Database.Quota = s.Etcd.Database()
	if err := s.Trouble(); err != nil {
		c.Trouble = err.Error()
	}
	for _, m := range s.Members() {
		info := infoOf(s, m.Member)
		if info.Answers, info.Problem = m.Handshake != nil, m.Problem; info.Answers {
			info.Version = m.Handshake.Etcd
		}
		c.Members = append(c.Members, info)
	}
	slices.SortFunc(c.Members, func(a, b MemberInfo) int {
		return cmp.Or(strings.Compare(a.Name, b.Name), strings.Compare(a.ID, b.ID))
	})
	return c
}

func infoOf(s *member.Server, m bootstrap.Member) MemberInfo {
	return MemberInfo{
		ID: m.ID, Name: m.Name, PeerURLs: m.URLs, Learner: m.Learner,
		Leader: m.ID == s.Etcd.Leader(), Self: m.ID == s.Etcd.ID(),
	}
}

type errorResponse struct {
	Error string `json:"error"`
	Kind  string `json:"kind"`
}

// errorKinds lists the errors that errors.Is still finds on the other side of the socket.
var errorKinds = []error{ErrMember, ErrQuorum}

func handleManage(do func(context.Context, *http.Request) (any, error)) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		ctx, cancel := context.WithTimeout(r.Context(), manageTimeout)
		defer cancel()
		w.Header().Set("Content-Type", "application/json")
		result, err := do(ctx, r)
		if err != nil {
			response := errorResponse{Error: err.Error()}
			for _, kind := range errorKinds {
				if errors.Is(err, kind) {
					response.Kind = kind.Error()
				}
			}
			w.WriteHeader(http.StatusConflict)
			result = response
		}
		_ = json.NewEncoder(w).Encode(result) // the caller may have gone
	}
}

// Manager sends requests to a server on this machine through its socket, for example to change the members of an
// embedded cluster.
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

// Cluster returns the members of the cluster, and the status of the server that was asked.
func (m *Manager) Cluster(ctx context.Context) (Cluster, error) {
	return sendAndDecode[Cluster](ctx, m, http.MethodGet, "/members")
}

// Remove removes a member, given by name or ID, from the cluster for good.
func (m *Manager) Remove(ctx context.Context, member string) (MemberInfo, error) {
	return sendAndDecode[MemberInfo](ctx, m, http.MethodDelete, "/members/"+url.PathEscape(member))
}

// Read returns the response of the handler that the server has registered for path with Backend.Handle. Only ctx limits
// how long it takes. The caller must close the result.
func (m *Manager) Read(ctx context.Context, path string) (io.ReadCloser, error) {
	return m.send(ctx, http.MethodGet, path)
}

// Order is like Read, for a request that changes something. The request is abandoned when ctx ends.
func (m *Manager) Order(ctx context.Context, path string) (io.ReadCloser, error) {
	return m.send(ctx, http.MethodPost, path)
}

// send sends a request, and returns the response body, or an error unless the status is 200.
func (m *Manager) send(ctx context.Context, method, path string) (io.ReadCloser, error) {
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
	var response errorResponse
	if err := json.NewDecoder(resp.Body).Decode(&response); err != nil {
		return fmt.Errorf("%s: %s", m.dir, resp.Status)
	}
	for _, kind := range errorKinds {
		if response.Kind == kind.Error() {
			return fmt.Errorf("%w%s", kind, strings.TrimPrefix(response.Error, response.Kind))
		}
	}
	return errors.New(response.Error)
}

// sendAndDecode decodes the answer to a request that is bounded by manageTimeout.
func sendAndDecode[T any](ctx context.Context, m *Manager, method, path string) (result T, err error) {
	ctx, cancel := context.WithTimeout(ctx, manageTimeout+5*time.Second)
	defer cancel()
	answer, err := m.send(ctx, method, path)
	if err != nil {
		return result, err
	}
	defer answer.Close()
	return result, json.NewDecoder(answer).Decode(&result)
}

// The errors of Manager, for use with errors.Is.
var (
	// ErrNotRunning means that no server has the data directory open, or that it belongs to another user.
	ErrNotRunning = fault.ErrNotRunning
	// ErrMember means that no member has that name, or that the request does not apply to that member.
	ErrMember = fault.ErrMember
	// ErrQuorum means that the cluster has no majority, or could lose it through the request.
	ErrQuorum = fault.ErrQuorum
)

// Cluster describes an embedded cluster, as one of its members reports it.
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
	Answers  bool     `json:"answers"`           // it responds at its peer port, or it is Self
	Version  string   `json:"version,omitempty"` // of etcd, if it answers
	Problem  string   `json:"problem,omitempty"` // why it does not count as answering
}

// Database holds the sizes of an embedded etcd's database file, in bytes.
type Database struct {
	Size  int64 `json:"size"`
	InUse int64 `json:"inUse"`
	Quota int64 `json:"quota"`
}
