package liveness

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/go-zookeeper/zk"
	"github.com/rs/zerolog"

	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/base/timeouts"
	"github.com/hquorum/hquorum/internal/hbase/detect"
	"github.com/hquorum/hquorum/internal/hbase/znodepaths"
	"github.com/hquorum/hquorum/internal/zkclient"
	"github.com/hquorum/hquorum/quorum"
)

// Errors that are found with errors.Is, beside those of packages zk, quorum and
// payload.
var (
	// ErrRegistered: the znode is another session's.
	ErrRegistered = errors.New("liveness: this server is already registered")
	// ErrNotRegistered: there is no such region server.
	ErrNotRegistered = errors.New("liveness: no such region server is registered")
	// ErrHBase means that Options.Parent is empty, and that HBase's Java servers use "/hbase", or have used it.
	ErrHBase = detect.ErrHBase
)

// Options of a Registration. Server is required.
type Options struct {
	// Parent is the cluster's zookeeper.znode.parent. If it is empty, the server uses "/hbase", but only while no Java
	// server has: see ErrHBase. To join an HBase, name its parent. Its masters will then assign regions to the server.
	Parent string
	// Server is this incarnation; its start code is when the process started.
	Server payload.ServerName
	// Info is what the znode holds: the web UI's port, and the build.
	Info payload.RegionServerInfo
	// Margin is how long before the session may end the registration counts as
	// lost: a tenth of the timeout, 1 s at least but no more than a quarter of it; half
	// of it at most. It must be long enough to stop in, and for a ZooKeeper at least
	// half its tick, by which a follower tells the leader late whom it has heard.
	Margin time.Duration
	// ACL is that of the new znodes. If it is empty, each is as protected as its nearest ancestor.
	ACL []zk.ACL
	Log zerolog.Logger
}

func (o Options) complete() (Options, error) {
	o.Parent = znodepaths.Parent(o.Parent)
	if o.Margin < 0 {
		return o, fmt.Errorf("liveness: a margin of %v", o.Margin)
	}
	_, err := payload.ParseServerName(o.Server.String())
	return o, err
}

// margin is for a timeout.
func (o *Options) margin(timeout time.Duration) time.Duration {
	if o.Margin > 0 {
		return min(o.Margin, timeout/2)
	}
	return min(max(timeout/10, time.Second), timeout/4)
}

// Registration is a region server's place in the cluster: its znode, of one
// session, until either ends. Close it in any case.
type Registration struct {
	o      Options
	client Client
	path   string
	czxid  int64

	stop  context.CancelFunc
	group sync.WaitGroup // keep, and calls to the client
	lost  chan struct{}  // closed when it is

	mu      sync.Mutex
	state   State
	proven  time.Time // the session lived then
	changes chan State
}

// Register makes rs/<ServerName>, and what is above it if need be, through
// whatever the connection suffers, until ctx ends, which bounds this only. The error is ctx's, or matches
// ErrRegistered, ErrHBase, payload.ErrServerName, quorum.ErrExpired, quorum.ErrClosed or one of
// package zk's. After ctx's the znode may be there, or come to be, as long as the
// session lives: close that, or register again, which takes a znode of the same
// session as it is. A znode that somebody deletes at once is not made again: the
// registration is Lost from the beginning.
func Register(ctx context.Context, c Client, o Options) (*Registration, error) {
	parent := o.Parent
	o, err := o.complete()
	if err != nil {
		return nil, err
	}
	r := &Registration{
		o: o, client: c, path: o.Parent + "/rs/" + o.Server.String(),
		lost: make(chan struct{}), changes: make(chan State, 1),
	}
	var made zkclient.Observation
	hbase, stopWatching, err := detect.Watch(ctx, c, parent)
	if err == nil {
		made, err = r.create(ctx)
	}
	if err != nil {
		stopWatching()
		return nil, fmt.Errorf("liveness: register %s: %w", r.path, err)
	}
	keeping, stop := context.WithCancel(context.WithoutCancel(ctx))
	r.stop = stop
	r.state = State{Phase: Connected, Since: time.Now()}
	r.prove(made.Asked)
	if made.Stat == nil {
		r.lose(Deleted, nil)
	}
	r.group.Go(func() {
		defer stopWatching()
		r.keep(keeping, hbase)
		// Do not wait for Close: HBase's master is about to list the region servers.
		for r.State().Reason == HBaseStarted && r.leave(keeping) != nil && timeouts.Sleep(keeping, time.Second) == nil {
		}
	})
	return r, nil
}

// Server is who is registered, Path its znode.
func (r *Registration) Server() payload.ServerName { return r.o.Server }

// Path is that of the znode.
func (r *Registration) Path() string { return r.path }

// Czxid is the transaction that made the znode: larger than that of any earlier
// registration, unless the quorum was restored.
func (r *Registration) Czxid() int64 { return r.czxid }

// Close withdraws the registration: it is Lost from now on, and the znode is
// deleted if it still is this session's, through whatever the connection suffers until
// ctx ends, a session timeout has passed, or there has been no connection for 5 s, and for
// a second and a half after the call. The session stays open. The error says that the znode
// may live until its session ends; it is a context's or the client's.
func (r *Registration) Close(ctx context.Context) error {
	r.end(Withdrawn, nil)
	r.stop()
	defer r.group.Wait()
	return r.leave(ctx)
}

// leave deletes the znode, within the limits that Close names.
func (r *Registration) leave(ctx context.Context) error {
	if r.client.Context().Err() != nil {
		return nil // the znode went with it
	}
	ctx, cancel := context.WithTimeout(ctx, r.client.Timeout())
	defer cancel()
	ctx, stop := r.client.Farewell(ctx)
	defer stop()
	err := r.withdraw(ctx)
	for errors.Is(err, quorum.ErrDisconnected) {
		if err = timeouts.Sleep(ctx, between); err == nil {
			err = r.withdraw(ctx)
		}
	}
	if err != nil {
		return fmt.Errorf("liveness: withdraw %s: %w", r.path, err)
	}
	return nil
}
