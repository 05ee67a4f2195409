package backend

import (
	"cmp"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log"
	"maps"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"go.etcd.io/etcd/api/v3/version"
	"go.etcd.io/etcd/client/pkg/v3/transport"
	"go.etcd.io/etcd/server/v3/etcdserver/api/etcdhttp"

	"github.com/hquorum/hquorum/internal/member/founding"
	"github.com/hquorum/hquorum/internal/member/peerport"
	"github.com/hquorum/hquorum/internal/shim/relay"
)

// seat serves a member's peer port. It opens before etcd starts, and answers greetings from then on. etcd has no
// listener of its own: the seat passes requests on to etcd's peer handler.
type seat struct {
	config  EmbeddedConfig
	own     peerConfig
	files   transport.TLSInfo
	peers   *peers
	port    *peerport.Port
	members *relay.Members // nil without a member list

	stored    atomic.Pointer[founding.Greeting] // the greeting while etcd is not running
	etcd      atomic.Pointer[seatedEtcd]        // nil while etcd is not running
	yielded   problem                           // why this member stopped in favour of another quorum
	keyNeeded atomic.Bool                       // see founding.KeyNeeded
	http      *http.Server
	serving   sync.WaitGroup
	waiting   waiting
	admitting sync.Mutex // held while a server is admitted

	mu         sync.Mutex
	callers    map[string]time.Time // by peer URL: when an etcd of another quorum last called this server
	plainConns map[net.Conn]bool    // the connections without TLS
}

type seatedEtcd struct {
	*server
	handler http.Handler
}

const (
	// maxCallers exceeds the number of members in a quorum.
	maxCallers = 8
	// peerRequestTimeout bounds a request on the peer port. Raft snapshots take the longest. etcd uses the same
	// limit.
	peerRequestTimeout = 5 * time.Minute
)

// openSeat opens the peer port. The greeting describes data, which is nil for an empty server.
func openSeat(c EmbeddedConfig, own peerConfig, data *dataSummary, former bool) (_ *seat, err error) {
	s := &seat{
		config: c, own: own, waiting: waiting{log: c.Log, tell: c.Waiting},
		callers: map[string]time.Time{}, plainConns: map[net.Conn]bool{},
	}
	s.hold(data, former)
	if s.stored.Load().LosesTLS() {
		return nil, fmt.Errorf("%w: this member's quorum requires TLS, and %s would open its peer port to anybody: "+
			"start it with --members and --secret-file, or with https, as before", ErrCluster, own.advertise[0].String())
	}
	hosts := hostsOf(own.advertise.StringSlice())
	for _, m := range s.stored.Load().Members {
		if m.ID == s.stored.Load().ID { // the others use the old URLs until they learn the new ones
			hosts = append(hosts, hostsOf(m.URLs)...)
		}
	}
	if s.files, err = c.credentials(hosts); err != nil {
		return nil, err
	}
	if s.peers, err = newPeers(c.Member, s.files); err != nil {
		return nil, err
	}
	s.peers.encrypted = own.advertise[0].Scheme == "https"
	if s.members, err = s.relayMembers(); err != nil {
		return nil, fmt.Errorf("%w: TLS between members: %w", ErrCluster, err)
	}
	if s.port, err = peerport.Listen(own.listen.Host, relay.Protocol); err != nil {
		return nil, listenError(own.listen.Host, err)
	}
	s.http = &http.Server{
		Handler: s, ReadTimeout: peerRequestTimeout, ErrorLog: log.New(io.Discard, "", 0), ConnState: s.track,
	}
	l, err := s.listenTLS()
	if err != nil {
		return nil, errors.Join(fmt.Errorf("%w: TLS between members: %w", ErrCluster, err), s.close())
	}
	s.serving.Go(func() { _ = s.http.Serve(l) })
	s.serving.Go(func() { _ = s.http.Serve(s.port.Plain) })
	return s, nil
}

func listenError(address string, err error) error {
	switch {
	case errors.Is(err, syscall.EADDRINUSE):
		return fmt.Errorf("the peer address %s is in use; stop what listens there, or choose another", address)
	case errors.Is(err, syscall.EADDRNOTAVAIL):
		return fmt.Errorf("this machine does not have the peer address %s; check --name, or set --listen-peer", address)
	}
	return fmt.Errorf("listen for the other members: %w", err)
}

func (s *seat) track(c net.Conn, state http.ConnState) {
	if _, encrypted := c.(*tls.Conn); encrypted {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.plainConns[c] = true; state == http.StateClosed {
		delete(s.plainConns, c)
	}
}

// closePlain closes the connections without TLS. Raft's connections would otherwise stay open forever.
func (s *seat) closePlain() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for c := range s.plainConns {
		_ = c.Close()
	}
}

// listenTLS returns the listener for connections that begin with TLS.
func (s *seat) listenTLS() (net.Listener, error) {
	switch {
	case s.own.listen.Scheme != "https":
		return s.port.TLS, nil // a plain HTTP error tells the caller what is wrong
	case s.config.Member.SecretFile == "": // this listener checks the caller's address against its certificate
		return transport.NewTLSListener(s.port.TLS, &s.files)
	}
	config, err := s.files.ServerConfig()
	if err != nil {
		return nil, err
	}
	config.NextProtos = nil
	return tls.NewListener(s.port.TLS, config), nil
}

// relayMembers returns the credentials of the peer port in the form that the relay needs, or nil without a member list.
func (s *seat) relayMembers() (*relay.Members, error) {
	if !s.own.listed {
		return nil, nil //nolint:nilnil // the relay then uses its own key
	}
	config, err := s.files.ServerConfig()
	if err != nil {
		return nil, err
	}
	return &relay.Members{
		Certificate: func() (*tls.Certificate, error) { return config.GetCertificate(nil) },
		Authorities: config.ClientCAs, KeyNeeded: s.keyNeeded.Load,
	}, nil
}

// hold sets the greeting that the server sends while etcd is not running. An empty server gets a new ID each time.
func (s *seat) hold(data *dataSummary, former bool) {
	g := &founding.Greeting{
		Name: s.own.name, URL: s.own.advertise[0].String(), Etcd: version.Version, ID: randomID().String(),
		List: s.own.addresses(), Static: !s.own.listed, Certified: s.own.listed, Former: former,
	}
	if g.Static {
		g.Label = s.config.Member.label()
	}
	if data != nil {
		g.ID, g.Quorum, g.Members = data.member.String(), data.quorum.String(), data.members
	}
	s.stored.Store(g)
}

func (m Member) label() string { return cmp.Or(m.Token, defaultName) }

// attach routes etcd's peer traffic to e.
func (s *seat) attach(e *server) {
	s.peers.quorum.Store(uint64(e.Server.Cluster().ID()))
	s.etcd.Store(&seatedEtcd{e, etcdhttp.NewPeerHandler(e.GetLogger(), e.Server)})
}

// greeting returns this server's current greeting.
func (s *seat) greeting() *founding.Greeting {
	g := *s.stored.Load()
	e := s.etcd.Load()
	if e == nil {
		return &g
	}
	g.ID, g.Quorum = e.Server.MemberID().String(), e.Server.Cluster().ID().String()
	if members := e.Server.Cluster().Members(); len(members) > 0 { // a joining member does not know them yet
		g.Members = describeMembers(members)
	}
	if e.Server.Term() > 1 {
		g.Token = ""
	}
	select {
	case <-e.stopped:
	default:
		g.Serves = g.Token == "" && e.Server.Lead() != 0
	}
	return &g
}

// takesPlain reports whether the port accepts connections without TLS. With a member list, it does so only until all
// members of an unencrypted quorum have the secret.
func (s *seat) takesPlain() bool {
	if !s.own.listed {
		return s.own.listen.Scheme == "http"
	}
	return s.greeting().TakesPlain()
}

func isPlain(urls []string) bool { return slices.ContainsFunc(urls, plain) }

// ServeHTTP implements http.Handler.
func (s *seat) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	e := s.etcd.Load()
	switch {
	case r.TLS == nil && !s.takesPlain():
		http.Error(w, "this peer port requires TLS", http.StatusUpgradeRequired)
	case r.URL.Path == greetingPath:
		_ = json.NewEncoder(w).Encode(s.greeting()) // the caller may have gone
	case e == nil:
		s.noteCaller(r, "")
		http.Error(w, "this member has not started its etcd yet", http.StatusServiceUnavailable)
	case r.URL.Path == admissionPath:
		s.serveAdmission(w, r, e.Server)
	case r.URL.Path == witnessPath:
		serveWitness(w, r, e.Server)
	default:
		s.noteCaller(r, e.Server.Cluster().ID().String())
		e.handler.ServeHTTP(w, r)
	}
}

// noteCaller records a calling etcd whose cluster ID differs from quorum. Such a caller counts this server as a
// member of another quorum.
func (s *seat) noteCaller(r *http.Request, quorum string) {
	url, _, _ := strings.Cut(r.Header.Get("X-PeerURLs"), ",")
	if url == "" || r.Header.Get(clusterIDHeader) == quorum {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if _, known := s.callers[url]; known || len(s.callers) < maxCallers {
		s.callers[url] = time.Now()
	}
}

// callersSince returns the peer URLs that noteCaller has recorded since the given time, and forgets older ones.
func (s *seat) callersSince(since time.Time) []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	maps.DeleteFunc(s.callers, func(_ string, last time.Time) bool { return last.Before(since) })
	return slices.Sorted(maps.Keys(s.callers))
}

// othersOf returns one peer URL for each other server: the members in self, the configured servers, and those in
// more.
func (s *seat) othersOf(self *founding.Greeting, more ...string) []string {
	var urls []string
	for _, m := range self.Members {
		if m.ID != self.ID {
			urls = append(urls, m.URLs[0])
		}
	}
	for _, url := range append(s.own.others(), more...) {
		if !slices.ContainsFunc(urls, func(known string) bool { return founding.Address(known) == founding.Address(url) }) {
			urls = append(urls, url)
		}
	}
	slices.Sort(urls)
	return urls
}

// close closes the port and its connections. s may be nil.
func (s *seat) close() error {
	if s == nil {
		return nil
	}
	err := s.port.Close()
	_ = s.http.Close() // its listeners are closed already
	s.serving.Wait()
	s.peers.CloseIdleConnections()
	return errors.Join(err, os.RemoveAll(filepath.Join(s.config.Dir, derivedDir)))
}
