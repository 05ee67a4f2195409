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

// member holds the state of a quorum's member. The methods in lifecycle.go are its state machine.
type member struct {
	// startMember sets these fields, and they never change.
	Config
	own       peers.Place
	process   string // random; see bootstrap.Handshake.Process
	checker   *integrityChecker
	disk      *fsyncMeter   // measures the disk of the data directory
	resigning chan struct{} // unbuffered; from Resign to resignWhenUnfit

	// waiting has no lock. The state machine uses it, and after that AwaitVote.
	waiting waitReporter

	// The first check sets these fields. The port then stays open until the server closes, even while no etcd runs.
	tls   etcdtransport.TLSInfo
	peers *transport.Client
	port  *transport.Server

	// The next group belongs to the state machine, and has no lock. None of its fields changes after runStates has
	// returned.

	// data describes the files as the last check found them. It is nil for an empty server and for unusable data. It
	// stays nil when an empty server goes on to bootstrap or join a quorum.
	data *datadir.Summary
	// retired is why the data must not be served, as the last check found. If data is set too, retired is Unsure.
	retired *bootstrap.Retirement
	// damaged means that the reason is damage. Then retired is set, and data is nil.
	damaged bool
	// lastRetirement is why this process last gave its data up. It outlives retired, so that the handshake still
	// reports it.
	lastRetirement bootstrap.Retirement
	// deferringSince is when the member first waited for members with newer data to start. It is never reset.
	deferringSince time.Time
	// cluster is the configuration for the next start of etcd.
	cluster *embedded.Cluster
	// failedStarts counts the failed starts of an empty etcd, and never exceeds maxStartAttempts.
	failedStarts int
	// changes belongs to the current etcd. attach sets it before it routes any request to that etcd.
	changes *Reconfig

	// Any goroutine may read the remaining fields, including the handlers of the peer port.

	// baseHandshake is the handshake while etcd is not running, and the basis of it otherwise. It is set before the
	// port opens. Only the state machine replaces it, and never changes a value that it has stored.
	baseHandshake atomic.Pointer[bootstrap.Handshake]
	// etcd is set by attach, and cleared by the next check. Once the member has served, it never changes, even if etcd
	// stops.
	etcd atomic.Pointer[embedded.Server]
	// generations tracks the generations of etcd. attach sets it first, so it is never nil while etcd is set.
	generations atomic.Pointer[generationTracker]
	// hasServed becomes true when etcd first serves requests, and stays true.
	hasServed atomic.Bool
	// stopReason is why this member has stopped its own etcd. It is set before etcd is stopped.
	stopReason fault.Latest
	// foreignQuorum names the servers that had the data of another quorum in the last poll. It is nil if there were
	// none.
	foreignQuorum fault.Latest
}

// checkData checks the data directory, and discards data that is not worth keeping: see datadir.Summary.
func (m *member) checkData() (err error) {
	var damage string
	if m.data, damage, err = m.Dir.PrepareMember(); err != nil {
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
			m.data, m.lastRetirement = nil, *m.retired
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
		if err := m.Dir.MoveDerivedIn(); err != nil {
			return err
		}
		advice = ""
	}
	aside, err := datadir.SetAside(m.Dir.Path)
	if err == nil {
		m.Log.Warn().Msgf("%s. This member replaces itself with a copy from the others, and keeps its old data "+
			"in %s. %sKeep that directory for now: %s", m.retired.Reason, aside, advice, m.Dir.PutBackAdvice(aside))
	}
	return err
}

// openPort opens the peer port, unless it is open.
func (m *member) openPort() (err error) {
	if m.port != nil {
		return nil
	}
	self := m.Handshake()
	hosts := peers.HostsOf(m.own.Advertise.StringSlice())
	for _, peer := range self.Members {
		if peer.ID == self.ID { // the others use the old URLs until they learn the new ones
			hosts = append(hosts, peers.HostsOf(peer.URLs)...)
		}
	}
	if m.tls, err = m.Member.Credentials(m.Dir.Path, hosts); err != nil {
		return err
	}
	if m.peers, err = transport.NewClient(m.Member, m.tls); err != nil {
		return err
	}
	m.peers.From = self.URL
	m.port, err = transport.NewServer(transport.ServerConfig{
		Member: m.Member, Place: m.own, TLS: m.tls, Handshake: m.Handshake,
	})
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
	m.changes = &Reconfig{Server: e, Peers: m.peers, Own: m.own, Handshake: m.Handshake, Log: m.Log}
	routes := http.NewServeMux()
	raft := &raftGate{
		Handler: m.checker.MarkCopies(e.PeerHandler()), member: m, etcd: e, probes: map[string]cachedProbe{},
	}
	routes.Handle("/", raft)
	routes.HandleFunc(AdmissionPath, m.serveAdmission)
	routes.HandleFunc(CrashVotePath, func(w http.ResponseWriter, r *http.Request) {
		serveCrashVote(w, r, e)
	})
	m.generations.Store(trackGenerations(e, m.data))
	m.etcd.Store(e)
	m.port.Attach(&transport.Etcd{Handler: routes, Quorum: e.Quorum()})
	if len(e.Members()) == 1 { // it needs nobody's vote
		go raft.hurry()
	}
}

// serveAdmission lets only a voter that has caught up admit a server. A member that is replaying the log sees the
// others at their former addresses, and could remove the wrong one, even the last voter.
func (m *member) serveAdmission(w http.ResponseWriter, r *http.Request) {
	if !m.hasServed.Load() || !m.Handshake().Votes() {
		http.Error(w, "it is still catching up with its quorum", http.StatusConflict)
		return
	}
	m.changes.serveAdmission(w, r)
}

// closeEtcd closes an etcd that has not served. It returns cause, which may be nil, joined with any error from closing.
func (m *member) closeEtcd(cause error) error {
	e := m.etcd.Load()
	err := e.Guard(func() error {
		m.generations.Load().Stop() // it may block on a lock that a crashed etcd still holds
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
		m.foreignQuorum.Set(nil)
		return
	}
	if before := m.foreignQuorum.Get(); before == nil || before.Error() != text {
		m.Log.Error().Msg(text)
	}
	m.foreignQuorum.Set(errors.New(text))
}

func (m *member) removedError() error {
	return fmt.Errorf("%w: its data can no longer be used; to add it again, move %s aside, and start again",
		fault.ErrRemoved, m.Dir.Path)
}
