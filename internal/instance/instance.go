// Package instance assembles one server of the quorum from its parts: the backend that runs or reaches etcd, the
// store with hquorum's keys, and the zkserver.Server that speaks ZooKeeper's protocol.
package instance

import (
	"context"
	"errors"
	"time"

	"github.com/hquorum/hquorum/internal/backend"
	"github.com/hquorum/hquorum/internal/storage/fault"
	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/internal/zkclient/ensemble"
	"github.com/hquorum/hquorum/internal/zkserver"
	"github.com/hquorum/hquorum/shim/store/etcd"
)

// Options configures an Instance.
type Options struct {
	Backend backend.Options
	Prefix  string // of all keys
	ID      string // identifies this process; unique among the store's users

	// Configure returns the server's configuration. Open calls it once the backend is open; nil means the defaults.
	// Open fills in Trouble, Warnings, Flush, Verify, Journal and FormerRunning if they are unset.
	Configure func(*Instance) (zkserver.Config, error)
	// Prepare, if set, puts a tree into the store, or waits for another server to do so. Open calls it before it
	// loads the tree, and again if another server has begun to replace the tree in between.
	Prepare func(*Instance) error
}

// Instance is a server of the quorum. The caller gives it listeners.
type Instance struct {
	*zkserver.Server
	Backend *backend.Backend
	Store   *etcd.Store
}

// Open opens the backend, loads its data, and returns the server. ctx bounds only the start.
func Open(ctx context.Context, o Options) (*Instance, error) {
	o.Backend.Embedded.Prefix, o.Backend.External.Prefix = o.Prefix, o.Prefix
	b, err := backend.Open(ctx, o.Backend)
	if err != nil {
		return nil, err
	}
	return Over(ctx, b, o)
}

// Over is like Open for a backend that is already open. The Instance takes ownership of b, and Over closes b on
// failure.
func Over(ctx context.Context, b *backend.Backend, o Options) (*Instance, error) {
	s := &Instance{Backend: b}
	if err := s.open(ctx, o); err != nil {
		return nil, errors.Join(err, s.Close())
	}
	return s, nil
}

func (s *Instance) open(ctx context.Context, o Options) (err error) {
	if s.Store, err = etcd.New(s.Backend.Conn, etcd.Options{Prefix: o.Prefix, ID: o.ID}); err != nil {
		return err
	}
	var c zkserver.Config
	if o.Configure != nil {
		if c, err = o.Configure(s); err != nil {
			return err
		}
	}
	if c.StorageProblem == nil {
		c.StorageProblem = s.Backend.Trouble
	}
	if c.Warnings == nil {
		c.Warnings = s.Backend.Warnings
	}
	if c.Flush == nil {
		c.Flush = s.Backend.Flush
	}
	if c.Verify == nil {
		c.Verify = s.Backend.Verify
	}
	if c.Journal == nil {
		c.Journal = s.Backend.Journal(o.Prefix)
	}
	if c.FormerRunning == nil {
		c.FormerRunning = ensemble.Running
	}
	if o.Prepare == nil {
		return s.start(ctx, c)
	}
	for {
		if err := o.Prepare(s); err != nil {
			return err
		}
		err = s.start(ctx, c)
		if !errors.Is(err, record.ErrRestoring) {
			return err
		}
	}
}

// start creates the zkserver.Server. It gives up as soon as an embedded etcd stops.
func (s *Instance) start(ctx context.Context, c zkserver.Config) (err error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	go func() {
		select {
		case <-s.Backend.Done():
			cancel()
		case <-ctx.Done():
		}
	}()
	if s.Server, err = zkserver.New(ctx, c, s.Store); err == nil {
		s.FollowEtcd(s.flushTime, s.Backend.Poller.Distance)
		return nil
	}
	select {
	case <-s.Backend.Done():
		return s.Backend.Err()
	default:
		return err
	}
}

// flushTime returns the usual duration of a flush of the embedded etcd's disk, or 0.
func (s *Instance) flushTime() time.Duration {
	if disks := s.Backend.Disks(); len(disks) > 0 {
		return disks[0].Flush
	}
	return 0
}

// Close closes the server, the store, and then the backend.
func (s *Instance) Close() error {
	var users []func() error
	if s.Server != nil {
		users = append(users, s.Server.Close)
	}
	if s.Store != nil {
		users = append(users, s.Store.Close)
	}
	return s.Backend.CloseAfter(users...)
}

// Replaced reports whether another etcd has taken the place of the one that the server started on.
func (s *Instance) Replaced() bool { return errors.Is(s.Backend.Trouble(), fault.ErrReplaced) }

// AwaitEnd returns why the server needs a restart, as soon as it does. It returns nil when ctx ends. An outage that
// can end by itself does not count.
func (s *Instance) AwaitEnd(ctx context.Context) error {
	tick := time.NewTicker(time.Second)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-s.Backend.Done():
			return s.Backend.Err()
		case <-tick.C:
		}
		if why := s.Retired(); why != nil {
			return why
		}
		if s.Replaced() {
			return fault.ErrReplaced
		}
	}
}
