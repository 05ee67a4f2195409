package backend

import (
	"context"
	"errors"
	"net"
	"net/http"
	"strings"
	"sync/atomic"

	"github.com/hquorum/hquorum/internal/shim/relay"
	"github.com/hquorum/hquorum/shim/store"
	"github.com/hquorum/hquorum/shim/store/etcd"
)

// The errors of Open and of Err, as errors.Is finds them.
var (
	// ErrInUse: another process holds the data directory.
	ErrInUse = errors.New("data directory is in use")
	// ErrDir: the data directory cannot be created or written, or is a ZooKeeper's.
	ErrDir = errors.New("data directory cannot be used")
	// ErrUnreachable: no endpoint answered.
	ErrUnreachable = errors.New("cannot reach etcd")
	// ErrRefused: etcd answered, but not to us: credentials or certificates.
	ErrRefused = errors.New("etcd refused us")
	// ErrUnsupported: the etcd is too old, or its limits are too low.
	ErrUnsupported = errors.New("this etcd cannot be used")
	// ErrCluster: the members that were named and those that there are do not
	// agree.
	ErrCluster = errors.New("cannot join the cluster")
	// ErrRemoved: this member was removed from its cluster.
	ErrRemoved = errors.New("this member was removed from its cluster")
	// ErrRestart means that a member of Member.List has found its data damaged. Start a new process, since a
	// damaged etcd cannot be closed. The member then sets its data aside and gets the others'.
	ErrRestart = errors.New("this member replaces itself at its next start")
	// ErrFull: the database is at its quota, and what is in it is not history.
	ErrFull = errors.New("the database is full")
)

// Kind says what a Backend is.
type Kind string

// The kinds of backends.
const (
	KindEmbedded Kind = "embedded"         // one etcd in this process
	KindMember   Kind = "embedded cluster" // a member of a cluster of them
	KindEtcd     Kind = "etcd"             // an etcd cluster that somebody else runs
	KindPD       Kind = "pd"               // the etcd inside TiKV's PD
)

// Backend is a running etcd, or the way to one.
type Backend struct {
	etcd.Conn

	Kind Kind
	// Version is etcd's; of an external cluster the oldest that answered.
	Version string
	// Embedded says that etcd runs in this process.
	Embedded bool

	endpoints []string // of an external etcd, also those that are not asked at present

	manage     *manageServer // nil: none
	watch      *watch        // of a member
	seat       *seat         // of a member
	done       <-chan struct{}
	crashes    *crashes     // of an embedded etcd
	direct     *direct      // of an embedded etcd
	release    func() error // gives its directory back
	stopReason func() error
	trouble    func() error
	verify     func(context.Context) error
	warnings   func() []error // of an external etcd, or of a member
	disks      []*flushMeter
	close      func() error
	leads      func() bool
	journal    func(prefix string) store.Journal // nil: there is none
	// upgraded is nil for an external etcd.
	upgraded func() bool
}

// Leads reports whether this process's etcd leads a cluster of several, whose writes
// then have the shortest way here. It is quick.
func (b *Backend) Leads() bool { return b.leads != nil && b.leads() }

// Relay returns a listener for the writes that other servers forward to a member's peer port, and the address at
// which they reach it; both suit shim.Relay. The listener is nil for other kinds of backend. With Member.List, a shim
// that is given this very listener admits only servers that have a member's certificate.
func (b *Backend) Relay() (net.Listener, string) {
	if b.seat == nil {
		return nil, ""
	}
	return relay.Listener{Listener: b.seat.port.Relay, Members: b.seat.members}, b.seat.own.advertise[0].Host
}

// Upgraded reports whether all that reach this etcd have one of their own that is of this
// build's minor version or a later one, so that no earlier build is or will be among them. Of an
// external etcd that is not known.
func (b *Backend) Upgraded() bool { return b.upgraded != nil && b.upgraded() }

// Done is closed when the embedded server has stopped, whether by itself or by
// Close. It is nil for an external etcd.
func (b *Backend) Done() <-chan struct{} { return b.done }

// Err says, once Done is closed, why the embedded server has stopped: ErrRemoved,
// or that its log knows. It may ask other members, for 2 s at most.
func (b *Backend) Err() error {
	if b.stopReason == nil {
		return nil
	}
	return b.stopReason()
}

// Trouble returns what an operator has to know of an etcd that serves, such as ErrFull or
// an alarm; nil is the ordinary answer.
func (b *Backend) Trouble() error {
	if b.trouble == nil {
		return nil
	}
	return b.trouble()
}

// problem is what an operator has to know, nil if there is nothing.
type problem struct{ last atomic.Pointer[error] }

func (p *problem) set(err error) { p.last.Store(&err) }

func (p *problem) get() error {
	if err := p.last.Load(); err != nil {
		return *err
	}
	return nil
}

// Handle has h answer what Manager.Read asks for at path, such as "/snapshot", or Manager.Order where
// that begins with POST: those who may open the data directory, and nobody over the network. An
// external etcd has such a place only with ExternalConfig.Dir.
func (b *Backend) Handle(path string, h http.Handler) {
	if !strings.Contains(path, " ") {
		path = http.MethodGet + " " + path
	}
	if b.manage != nil {
		b.manage.mux.Handle(path, h)
	}
}

// Close ends the connection and an embedded server with it.
func (b *Backend) Close() error { return b.CloseAfter() }

// CloseAfter closes what uses the backend, in that order, and then the backend. An embedded etcd that has crashed may
// not let them return. Then this does after a second, and the directory stays in use until the process ends.
func (b *Backend) CloseAfter(users ...func() error) error {
	err := b.stop(users...)
	if errors.Is(err, errStillOpen) {
		return nil
	}
	if b.release != nil {
		err = errors.Join(err, b.release())
	}
	return err
}

// stop is CloseAfter, but for the directory of an embedded etcd. The error is errStillOpen if that is still in use.
func (b *Backend) stop(users ...func() error) error {
	closeAll := func() error {
		var errs []error
		for _, closeUser := range users {
			errs = append(errs, closeUser())
		}
		return errors.Join(append(errs, b.close())...)
	}
	if b.crashes == nil {
		return closeAll()
	}
	return b.crashes.wait(closeAll)
}
