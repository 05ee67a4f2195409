package server

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"syscall"

	"github.com/hquorum/hquorum/test/harness/peer"
)

// Name says which server it is, or which quorum of three.
type Name string

// The servers. Limit is no ZooKeeper: it answers the frames without looking
// after a tree, and writes batches of puts to etcd.
const (
	Hquorum   Name = "hquorum"
	ZooKeeper Name = "zookeeper"
	Limit     Name = "limit"
)

// The quorums of three.
const (
	Members   Name = "members"   // hquorums whose embedded etcds form a cluster
	OverEtcds Name = "overetcds" // hquorums over three etcd processes
	Ensemble  Name = "ensemble"  // ZooKeepers
)

// Side is what the figures of a quorum stand under: Hquorum or ZooKeeper. A
// single server's is itself.
func (n Name) Side() Name {
	switch n {
	case Members, OverEtcds:
		return Hquorum
	case Ensemble:
		return ZooKeeper
	default:
		return n
	}
}

// Server is a running server, or a quorum of them.
type Server struct {
	Name  Name
	Addr  string   // of the only server, or the first
	Addrs []string // of all that clients may talk to

	admins    []string  // of the hquorums that serve profiles
	fronts    []front   // one for each of Addrs; the limit has none
	processes []process // all that belong to it
	stop      func() error
}

// process is a running program.
type process interface {
	Pid() int
	Signal(syscall.Signal) error
	Alive() bool
	Death() string // how it ended, and the end of its log
}

// front is a process that clients talk to.
type front interface {
	peer.Quorum
	process
}

// Options say how a server is started.
type Options struct {
	Profiled bool   // this checkout's hquorums serve profiles
	Against  string // a commit whose hquorum takes ZooKeeper's place
	Zones    Zones  // only for Members and Ensemble
	Progress peer.Progress
	// AgainstOverEtcds runs three of Against over etcd processes, and not as members.
	AgainstOverEtcds bool
}

// Start starts a server, or a quorum, in new temporary directories.
func Start(ctx context.Context, name Name, o Options) (*Server, error) {
	return o.Zones.run(func(places []peer.Place) (*Server, error) { return start(ctx, name, places, o) })
}

func start(ctx context.Context, name Name, places []peer.Place, o Options) (*Server, error) {
	if o.Against != "" && name.Side() == ZooKeeper {
		return startEarlier(ctx, name, places, o)
	}
	options := peer.HquorumOptions{Args: hquorumArgs, Places: places, Progress: o.Progress}
	if o.Profiled {
		options.Args, options.Admin = append(slices.Clip(hquorumArgs), "--pprof"), true
	}
	switch name {
	case Hquorum:
		return startHquorum(ctx, options)
	case ZooKeeper:
		return startZooKeeper(ctx, o.Progress)
	case Limit:
		return startLimit(ctx)
	case Members:
		return startMembers(ctx, options)
	case OverEtcds:
		return startOverEtcds(ctx, options)
	case Ensemble:
		return startEnsemble(ctx, places, o.Progress)
	default:
		return nil, fmt.Errorf("unknown server %q", name)
	}
}

// hquorumArgs let any number of clients connect, and keep the log short.
var hquorumArgs = []string{"--max-client-cnxns", "0", "--log-level", "warn"}

func startHquorum(ctx context.Context, options peer.HquorumOptions) (*Server, error) {
	h, err := peer.StartHquorum(ctx, options)
	if err != nil {
		return nil, err
	}
	return ofHquorums(Hquorum, options, h), nil
}

// ofHquorums is like of, for hquorums that were started with options.
func ofHquorums(name Name, options peer.HquorumOptions, all ...*peer.Hquorum) *Server {
	s := of(name, all...)
	if options.Admin {
		for _, h := range all {
			s.admins = append(s.admins, h.AdminAddr())
		}
	}
	return s
}

// startEarlier starts the hquorum of a commit under the name of ZooKeeper or Ensemble.
func startEarlier(ctx context.Context, name Name, places []peer.Place, o Options) (*Server, error) {
	binary, err := peer.ReleasedHquorum(ctx, o.Against, o.Progress)
	if err != nil {
		return nil, err
	}
	options := peer.HquorumOptions{Binary: binary, Args: hquorumArgs, Places: places, Progress: o.Progress}
	start := startMembers
	switch {
	case name == ZooKeeper:
		start = startHquorum
	case o.AgainstOverEtcds:
		start = startOverEtcds
	}
	s, err := start(ctx, options)
	if err == nil {
		s.Name = name
	}
	return s, err
}

// of is the server that fronts are, behind which further processes may stand.
func of[F front](name Name, fronts ...F) *Server {
	s := &Server{Name: name}
	for _, f := range fronts {
		s.Addrs = append(s.Addrs, f.Addr())
		s.fronts = append(s.fronts, f)
		s.processes = append(s.processes, f)
	}
	s.Addr = s.Addrs[0]
	s.stop = func() (err error) {
		for _, f := range fronts {
			err = errors.Join(err, f.Stop())
		}
		return err
	}
	return s
}

// First is the same server for clients that are to talk to the first only.
func (s *Server) First() *Server {
	first := *s
	first.Addrs = s.Addrs[:1]
	return &first
}

// Stop ends the server and removes its data.
func (s *Server) Stop() error {
	if err := s.Continue(); err != nil {
		return err
	}
	return s.stop()
}

// signal sends sig to all processes that live.
func (s *Server) signal(sig syscall.Signal) (err error) {
	for _, p := range s.processes {
		if e := p.Signal(sig); e != nil && p.Alive() {
			err = errors.Join(err, e)
		}
	}
	return err
}

// death tells how those processes ended that did, or the end of the first one's log.
func (s *Server) death() string {
	for _, p := range s.processes {
		if !p.Alive() {
			return p.Death()
		}
	}
	return s.processes[0].Death()
}
