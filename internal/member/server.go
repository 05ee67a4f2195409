package member

import (
	"cmp"
	"context"
	"crypto/rand"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"slices"
	"sync"
	"time"

	"github.com/rs/zerolog"
	"go.etcd.io/etcd/api/v3/version"

	"github.com/hquorum/hquorum/internal/etcd/bootstrap"
	"github.com/hquorum/hquorum/internal/etcd/datadir"
	"github.com/hquorum/hquorum/internal/etcd/embedded"
	"github.com/hquorum/hquorum/internal/etcd/proposal"
	"github.com/hquorum/hquorum/internal/member/peers"
	"github.com/hquorum/hquorum/internal/storage/fault"
	"github.com/hquorum/hquorum/shim/store/etcd"
)

// Server is an embedded etcd that serves, together with its background tasks.
type Server struct {
	// Start sets all fields, and none changes afterwards.

	Etcd *embedded.Server
	// Conn is the only client of Etcd.
	Conn etcd.Conn
	// Poller and Changes are never nil. Poller.Quorum is nil for a standalone server.
	Poller  *Poller
	Changes *Reconfig

	// member and failover are both nil for a standalone server, and both set otherwise.
	member   *member
	failover *failover

	checker     *integrityChecker
	maintenance *embedded.Maintenance
	// disks has the meter of the data directory, and then the journal's if that is elsewhere. It is empty with
	// UnsafeNoSync.
	disks []*fsyncMeter

	// Close cancels ctx, and waits for the tasks in running before it closes Etcd.
	ctx     context.Context
	cancel  context.CancelFunc
	running sync.WaitGroup
}

// Start starts etcd in a directory whose lock the caller holds, and waits until it serves. ctx bounds the start. If the
// error matches embedded.ErrStillOpen, the directory stays in use until the process ends.
func Start(ctx context.Context, c Config) (_ *Server, err error) {
	if c.Member.Alone() && (c.Member.Listen != "" || c.Member.SecretFile != "") {
		return nil, fmt.Errorf("%w: a member needs the list of all members", fault.ErrCluster)
	}
	if err := datadir.Writable(c.Dir.Etcd()); err != nil {
		return nil, err
	}
	s := &Server{checker: &integrityChecker{Dir: c.Dir}, Poller: &Poller{Log: c.Log}, cancel: func() {}}
	disk := newFsyncMeter(c.Dir.Path)
	if c.Member.Alone() {
		s.Etcd, err = startStandalone(ctx, c, s.checker)
		s.Changes = &Reconfig{Server: s.Etcd, Log: c.Log}
	} else {
		err = s.startMember(ctx, c, disk)
	}
	if err != nil {
		return nil, err
	}
	s.Conn = s.Etcd.Conn()
	s.Conn.Lease = s.Etcd.Leases(s.confirmsLeader)
	others := embedded.Others{Present: s.checkPresent, Works: s.checkCanLead}
	s.maintenance = embedded.NewMaintenance(s.Etcd, others, c.Turn, c.Log)
	if err = s.checker.Compare(ctx, s.Etcd); err == nil {
		if err = s.Etcd.Guard(func() error { return s.maintenance.MakeRoom(ctx) }); err != nil {
			err = cmp.Or(s.Etcd.Crash(), err)
		}
	}
	if err != nil {
		return nil, errors.Join(err, s.Etcd.Guard(s.Close))
	}
	s.startTasks(c, disk)
	return s, nil
}

func (s *Server) startMember(ctx context.Context, c Config, disk *fsyncMeter) error {
	own, err := c.Member.Place()
	if err != nil {
		return err
	}
	m := &member{Config: c, own: own, checker: s.checker, process: rand.Text(), disk: disk}
	m.waiting, m.resigning = waitReporter{log: c.Log, notify: c.Waiting}, make(chan struct{})
	if err := m.runStates(ctx); err != nil {
		return errors.Join(err, m.closePort())
	}
	s.member, s.Etcd, s.Changes, s.Poller.Quorum = m, m.etcd.Load(), m.changes, m
	return nil
}

// startTasks starts the background tasks, which run until Close.
func (s *Server) startTasks(c Config, disk *fsyncMeter) {
	s.ctx, s.cancel = context.WithCancel(context.Background())
	ctx := s.ctx
	s.running.Go(func() { s.maintenance.Run(ctx) })
	switch {
	case c.UnsafeNoSync:
	case c.JournalDir == "":
		s.disks = []*fsyncMeter{disk}
	default:
		s.disks = []*fsyncMeter{disk, newFsyncMeter(c.JournalDir)}
	}
	for _, meter := range s.disks {
		s.running.Go(func() { meter.Run(ctx) })
		s.running.Go(func() { meter.Watch(ctx, c.Log) })
	}
	if s.member == nil {
		return
	}
	leaders := proposal.NewTracker()
	s.Conn = leaders.Bound(s.Conn, nil)
	s.failover = newFailover(s.Etcd, s.member.peers, s.Poller.recordRefused, c.Log)
	s.running.Go(func() { leaders.Follow(ctx, s.Etcd.TermBegun, s.Etcd.Stopped()) })
	s.running.Go(func() { EverySecond(ctx, s.Poller.Poll) })
	s.running.Go(func() { s.Changes.becomeVoter(ctx) })
	s.running.Go(func() { s.failover.Run(ctx) })
	s.running.Go(func() { s.resignWhenUnfit(ctx) })
}

// Members returns the members as of the last poll. A standalone server is its own only member.
func (s *Server) Members() []PeerState {
	if s.member != nil {
		return s.Poller.Members()
	}
	self := &bootstrap.Handshake{Etcd: version.Version}
	return []PeerState{{Member: s.Etcd.Members()[0], Self: true, Leader: s.Etcd.Leads(), Handshake: self}}
}

// Relay returns the listener for forwarded writes and its address. The listener is nil for a standalone server.
func (s *Server) Relay() (net.Listener, string) {
	if s.member == nil {
		return nil, ""
	}
	return s.member.port.Relay(), s.member.own.Advertise[0].Host
}

// Certificate returns the peer certificate that the operator has configured, or nil.
func (s *Server) Certificate() *x509.Certificate {
	if s.member == nil {
		return nil
	}
	cert, _ := s.member.Member.Certificate() // a file that cannot be read is reported where it is used
	return cert
}

// LastFailover returns how long this member was without a leader after a recent crash of the leader, or 0.
func (s *Server) LastFailover() time.Duration {
	if s.member == nil {
		return 0
	}
	return s.failover.LastFailover()
}

// Disks returns the last measured state of the disks.
func (s *Server) Disks() (all []DiskState) {
	for _, meter := range s.disks {
		all = append(all, meter.State())
	}
	return all
}

// Trouble returns the reason why the database refuses writes, or nil.
func (s *Server) Trouble() error { return s.maintenance.Trouble() }

// Warnings returns the problems of a server that still works.
func (s *Server) Warnings() (all []error) {
	if m := s.member; m != nil {
		all = append(all, m.foreignQuorum.Get(), m.Member.CertificateEnds(time.Now()))
	}
	for _, d := range s.Disks() {
		all = append(all, d.Problem)
	}
	return slices.DeleteFunc(all, func(err error) bool { return err == nil })
}

// Verify checks the data against its checksums, the disk and the other members: see integrity.go.
func (s *Server) Verify(ctx context.Context) error { return s.checker.Verify(ctx, s.Etcd) }

// Close stops etcd and the background tasks. It may never return after a crash, so call it through Etcd.Guard.
func (s *Server) Close() error {
	s.cancel()
	s.handOverAtStop()
	s.running.Wait()
	if s.member != nil {
		s.member.generations.Load().Stop()
	}
	err := s.Conn.Client.Close()
	if errors.Is(err, context.Canceled) {
		err = nil // an in-process client returns this from a successful Close
	}
	return errors.Join(err, s.Etcd.Close(), s.member.closePort())
}

// Config describes a server with an embedded etcd. backend.EmbeddedConfig describes most of its fields.
type Config struct {
	Dir    datadir.Dir
	Member peers.Options
	// Journal means that the server may use a journal. JournalDir is its directory, if that is outside of Dir.
	Journal      bool
	JournalDir   string
	Quota        int64
	MaxBuffer    int
	UnsafeNoSync bool
	Turn         time.Duration // length of each member's turn to defragment; 0 means the default
	Waiting      func(reason string)
	NoMajority   func(reason string)
	Log          zerolog.Logger
}

func (c Config) etcdConfig(cluster *embedded.Cluster, checker *integrityChecker) embedded.Config {
	config := embedded.Config{
		Dir: c.Dir.Etcd(), Quota: c.Quota, MaxBuffer: c.MaxBuffer, UnsafeNoSync: c.UnsafeNoSync, Journal: c.Journal,
		Cluster: cluster, Log: c.Log,
	}
	if checker != nil {
		config.MaySend = checker.MaySend
	}
	return config
}

// startStandalone starts an etcd that has no other members and no peer port.
func startStandalone(ctx context.Context, c Config, checker *integrityChecker) (*embedded.Server, error) {
	if _, err := c.Dir.Prepare(); err != nil {
		return nil, err
	}
	e, err := embedded.Start(c.etcdConfig(nil, checker))
	if err != nil {
		return nil, embedded.StartError(c.Dir.Etcd(), err)
	}
	if n := len(e.Members()); n > 1 {
		err = fmt.Errorf("%w: the data in %s belongs to one of %d members; set --members as on the others",
			fault.ErrCluster, c.Dir.Etcd(), n)
	} else {
		err = e.AwaitReady(ctx)
	}
	if err != nil {
		return nil, errors.Join(err, e.Close())
	}
	return e, nil
}
