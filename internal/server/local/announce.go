package local

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"net"
	"net/http"
	"os"
	"syscall"
	"time"
)

const (
	prefix        = "@hquorum/"
	waitingPrefix = "@hquorum-waiting/"
	maxNameBytes  = 107 // of a Unix socket
	aboutPath     = "/nearby"
)

// About is a server's description of itself for local users.
type About struct {
	// Admin is the URL of its admin port, empty if it has none.
	Admin   string `json:"admin,omitempty"`
	DataDir string `json:"dataDir,omitempty"`
	// Quorum is the same for all members of one quorum, and empty for a single server.
	Quorum string `json:"quorum,omitempty"`
	// Allowed reports whether the requesting user may use all paths of the socket.
	Allowed bool `json:"allowed"`

	// Only a server that waits for its client port sets these fields. Displaced means that it should have the port.
	// Serves and Next describe the state of the move.
	Displaced bool   `json:"displaced,omitempty"`
	Serves    string `json:"serves,omitempty"`
	Next      string `json:"next,omitempty"`
}

// Listen announces a server whose clients connect to these addresses. The error matches errors.ErrUnsupported on
// systems without abstract sockets.
func Listen(clients []net.Addr) (net.Listener, error) {
	name, suffix := prefix+clients[0].String(), ","+rand.Text()[:10]
	for _, a := range clients[1:] {
		if longer := name + "," + a.String(); len(longer)+len(suffix) <= maxNameBytes {
			name = longer
		}
	}
	l, err := listen(name)
	if errors.Is(err, syscall.EADDRINUSE) { // taken by a process that does not have the client ports
		return listen(name + suffix) // All ignores a part that is not an address
	}
	return l, err
}

// ListenWaiting is like Listen for a server that waits for a client port.
func ListenWaiting(port string) (net.Listener, error) {
	return listen(waitingPrefix + "0.0.0.0:" + port + "," + rand.Text()[:10])
}

// allowedKey is the context key under which a request has the value for About.Allowed.
type allowedKey struct{}

// NewHTTPServer returns the server for a listener from Listen. It passes permitted requests on to next.
func NewHTTPServer(ctx context.Context, about func() About, next http.Handler) *http.Server {
	return &http.Server{
		Handler:     guard(about, next),
		BaseContext: func(net.Listener) context.Context { return ctx },
		ConnContext: func(ctx context.Context, c net.Conn) context.Context {
			user, err := peer(c)
			return context.WithValue(ctx, allowedKey{}, err == nil && (user == 0 || user == os.Geteuid()))
		},
		ReadHeaderTimeout: 10 * time.Second,
		IdleTimeout:       time.Minute,
		MaxHeaderBytes:    16 << 10,
	}
}

func guard(about func() About, next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		about := about()
		about.Allowed, _ = r.Context().Value(allowedKey{}).(bool)
		switch path := r.URL.Path; {
		case path == aboutPath:
			_ = json.NewEncoder(w).Encode(about) // the client may be gone
		case about.Allowed, path == "/healthz", path == "/readyz":
			next.ServeHTTP(w, r)
		default:
			http.Error(w, "run this command as root or as the server's user", http.StatusForbidden)
		}
	})
}
