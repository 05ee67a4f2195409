package hosts

import (
	"cmp"
	"context"
	"errors"
	"math/rand/v2"
	"net"
	"slices"
	"strings"
	"sync"
)

// Parse returns the servers that entries name, each as host:port. An entry may be a list with commas and blanks.
func Parse(entries []string) (names []string) {
	for entry := range strings.SplitSeq(strings.Join(entries, ","), ",") {
		if name := strings.TrimSpace(entry); name != "" {
			names = append(names, withPort(name))
		}
	}
	return names
}

func withPort(name string) string {
	if _, _, err := net.SplitHostPort(name); err != nil {
		return net.JoinHostPort(strings.Trim(name, "[]"), "2181")
	}
	return name
}

// Server is one address of a name.
type Server struct {
	Name string // host:port
	IP   string // empty if the name was not looked up
}

// String returns the name, and the address if it is known.
func (s Server) String() string {
	if s.IP == "" {
		return s.Name
	}
	return s.Name + " (" + s.IP + ")"
}

// DialFunc is like the DialContext of a net.Dialer.
type DialFunc = func(ctx context.Context, network, address string) (net.Conn, error)

// List is what one client knows about the servers of a quorum.
type List struct {
	names  []string
	dial   DialFunc
	lookUp func(ctx context.Context, host string) ([]string, error)

	mu     sync.Mutex
	cached map[string][]string // the addresses of each host, as of its last look-up
	last   Server              // the result of the last Search
}

// New returns a List of at least one name.
func New(names []string, dial DialFunc) *List {
	return &List{names: names, dial: dial, lookUp: lookUp, cached: map[string][]string{}}
}

// Len returns the number of names.
func (l *List) Len() int { return len(l.names) }

// Dial makes another connection to a server that a Search has found.
func (l *List) Dial(ctx context.Context, s Server) (net.Conn, error) {
	return l.dial(pin(ctx, s), "tcp", s.Name)
}

// refresh looks a host up, and caches the addresses. A failure keeps the cached ones, unless a name server reports that
// the host does not exist.
func (l *List) refresh(ctx context.Context, host string) ([]string, error) {
	ips, err := l.lookUp(ctx, host)
	var denial *net.DNSError
	if err == nil || errors.As(err, &denial) && denial.IsNotFound {
		l.mu.Lock()
		defer l.mu.Unlock()
		l.cached[host] = ips
	}
	return ips, err
}

// forget clears the cached addresses, so that the next Search waits for the name servers, however slow they are.
func (l *List) forget() {
	l.mu.Lock()
	defer l.mu.Unlock()
	clear(l.cached)
}

func (l *List) addresses(host string) []string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.cached[host]
}

// lookUp returns the addresses of a host in a random order. Like Java, it puts IPv4 first.
func lookUp(ctx context.Context, host string) ([]string, error) {
	found, err := net.DefaultResolver.LookupIPAddr(ctx, host)
	found = shuffled(found)
	slices.SortStableFunc(found, func(a, b net.IPAddr) int { return cmp.Compare(len(b.IP.To4()), len(a.IP.To4())) })
	var ips []string
	for _, ip := range found {
		ips = append(ips, ip.String())
	}
	return ips, err
}

func shuffled[T any](all []T) []T {
	all = slices.Clone(all)
	rand.Shuffle(len(all), func(i, j int) { all[i], all[j] = all[j], all[i] })
	return all
}

// endingWith returns a copy of all in which last, if it is there, has moved to the end.
func endingWith(all []string, last string) []string {
	if i := slices.Index(all, last); i >= 0 {
		return slices.Concat(all[:i], all[i+1:], all[i:i+1])
	}
	return slices.Clone(all)
}
