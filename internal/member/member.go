package member

import (
	"cmp"
	"errors"
	"fmt"
	"net/http"
	"sync/atomic"
	"time"

	etcdtransport "go.etcd.io/etcd/client/pkg/v3/transport"

	"github.com/hquorum/hquorum/internal/etcd/bootstrap"
	"github.com/hquorum/hquorum/internal/etcd/datadir"
	"github.com/hquorum/hquorum/internal/etcd/embedded"
	"github.com/hquorum/hquorum/internal/member/peers"
	"github.com/hquorum/hquorum/internal/member/transport"
	"github.com/hquorum/hquorum/internal/storage/fault"
)

// callerTimeout is how long a call from another quorum is remembered and reported.
const callerTimeout = 10 * time.Second

// member is what the states of a member share.
type member struct {
	Config
	own       peers.Place
	process   string // see bootstrap.Handshake
	checker   *integrityChecker
	waiting   waiting
	disk      *fsyncMeter   // of the data directory
	resigning chan struct{} // see Resign

	// The port stays open from the first check on.
	tls   etcdtransport.TLSInfo
	peers *transport.Client
	port  *transport.Server

	data      *datadir.Summary      // nil for an empty server, and for data that cannot be used
	retired   *bootstrap.Retirement // why the data cannot be used; with data, it is Unsure
	damaged   bool                  // the reason is damage
	replaced  bootstrap.Retirement  // the last reason of this process
	outOfTurn time.Time             // when the member first let others go first
	cluster   *embedded.Cluster     // how etcd is started
	failures  int                   // failed starts of an empty etcd
	changes   *Reconfig

	stored  atomic.Pointer[bootstrap.Handshake] // the greeting while etcd is not running
	etcd    atomic.Pointer[embedded.Server]     // nil while etcd is not running
	past    atomic.Pointer[generationTracker]   // of etcd
	served  atomic.Bool                         // etcd has had a leader
	yielded fault.Latest                        // why this member has stopped its etcd
	foreign fault.Latest                        // which servers have the data of another quorum
}

// examine checks the data, and discards data that is not worth keeping: see datadir.Summary.
func (m *member) examine() (err error) {
	var damage string
	if m.data, damage, err = m.Dir.Examine(); err != nil {
		return err
	}
	if m.retired, err = m.Dir.Retired(); err != nil {
		return err
	}
	if m.damaged = damage != "" && (m.retired == nil || m.retired.Unsure); m.damaged {
		m.retired = &bootstrap.Retirement{Reason: damage}
	}
	if m.retired != nil {
		if !m.retired.Unsure {
			m.data, m.replaced = nil, *m.retired
		}
		return nil
	}
	if data := m.data; data != nil && len(m.own.Others()) > 0 && !m.Dir.RequireData &&
		(data.NeverElected || data.Unused) {
		if data.Unused {
			m.Log.Info().Msg("no client has written to this server's own tree, so it starts empty with the others")
		}
		m.data, err = nil, datadir.Discard(m.Dir.Path)
	}
	return err
}

// setAside moves data that cannot be used out of the way.
func (m *member) setAside() error {
	advice := "Check the disk. "
	if !m.damaged {
		if err := m.Dir.Gather(); err != nil {
			return err
		}
		advice = ""
	}
	aside, err := datadir.SetAside(m.Dir.Path)
	if err == nil {
		m.Log.Warn().Msgf("%s. This member replaces itself with a copy from the others, and keeps its old data "+
			"in %s. %sKeep that directory for now: %s", m.retired.Reason, aside, advice, m.Dir.PutBack(aside))
	}
	return err
}

// openPort opens the peer port, unless it is open.
func (m *member) openPort() (err error) {
	if m.port != nil {
		return nil
	}
	self := m.Greeting()
	hosts := peers.HostsOf(m.own.Advertise.StringSlice())
	for _, known := range self.Members {
		if known.ID == self.ID { // the others use the old URLs until they learn the new ones
			hosts = append(hosts, peers.HostsOf(known.URLs)...)
		}
	}
	if m.tls, err = m.Member.Credentials(m.Dir.Path, hosts); err != nil {
		return err
	}
	if m.peers, err = transport.NewClient(m.Member, m.tls); err != nil {
		return err
	}
	m.peers.From = self.URL
	m.port, err = transport.NewServer(transport.ServerConfig{Member: m.Member, Place: m.own, TLS: m.tls, Greeting: m.Greeting})
	if m.checker.Peers = m.peers; err == nil {
		m.Member.Warn(m.own, m.Log)
	}
	return err
}

// closePort closes the peer port, if there is one. m may be nil.
func (m *member) closePort() error {
	if m == nil || m.port == nil {
		return nil
	}
	err := m.port.Close()
	m.peers.CloseIdleConnections()
	return errors.Join(err, peers.RemoveCredentials(m.Dir.Path))
}

// attach routes the peer port's requests to e.
func (m *member) attach(e *embedded.Server) {
	m.changes = &Reconfig{Server: e, Peers: m.peers, Own: m.own, Greeting: m.Greeting, Log: m.Log}
	routes := http.NewServeMux()
	raft := &gate{Handler: m.checker.MarkCopies(e.PeerHandler()), member: m, etcd: e, heard: map[string]heard{}}
	routes.Handle("/", raft)
	routes.HandleFunc(AdmissionPath, m.serveAdmission)
	routes.HandleFunc(WitnessPath, func(w http.ResponseWriter, r *http.Request) {
		serveWitness(w, r, e)
	})
	m.past.Store(trackGenerations(e, m.data))
	m.etcd.Store(e)
	m.port.Attach(&transport.Etcd{Handler: routes, Quorum: e.Quorum()})
	if len(e.Members()) == 1 { // it needs nobody's vote
		go raft.hurry()
	}
}

// serveAdmission lets only a voter that has caught up admit a server. A member that is replaying the log sees the
// others at their former addresses, and could remove the wrong one, even the last voter.
func (m *member) serveAdmission(w http.ResponseWriter, r *http.Request) {
	if !m.served.Load() || !m.Greeting().Votes() {
		http.Error(w, "it is still catching up with its quorum", http.StatusConflict)
		return
	}
	m.changes.ServeAdmission(w, r)
}

// closeEtcd closes an etcd that has not served. It returns cause, which may be nil, and why etcd cannot be closed.
func (m *member) closeEtcd(cause error) error {
	e := m.etcd.Load()
	err := e.Guard(func() error {
		m.past.Load().Stop() // it may wait for a lock that a crash has left
		return e.Close()
	})
	if err == nil {
		return cause
	}
	return errors.Join(cmp.Or(cause, e.Crash()), err)
}

// detach forgets an etcd that has been closed, if there is one.
func (m *member) detach() {
	if m.etcd.Swap(nil) != nil {
		m.port.Attach(nil)
	}
}

func (m *member) reportForeign(text string) {
	if text == "" {
		m.foreign.Set(nil)
		return
	}
	if before := m.foreign.Get(); before == nil || before.Error() != text {
		m.Log.Error().Msg(text)
	}
	m.foreign.Set(errors.New(text))
}

func (m *member) removedError() error {
	return fmt.Errorf("%w: its data can no longer be used; to add it again, move %s aside, and start again",
		fault.ErrRemoved, m.Dir.Path)
}
