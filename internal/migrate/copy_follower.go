package migrate

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/rs/zerolog"

	"github.com/hquorum/hquorum/api/membership"
	"github.com/hquorum/hquorum/internal/backend"
	"github.com/hquorum/hquorum/internal/base/timeouts"
	"github.com/hquorum/hquorum/internal/config"
	"github.com/hquorum/hquorum/internal/instance"
	"github.com/hquorum/hquorum/internal/migrate/mirror"
	"github.com/hquorum/hquorum/internal/zk/datatree"
	"github.com/hquorum/hquorum/internal/zkclient"
	"github.com/hquorum/hquorum/internal/zkclient/ensemble"
	"github.com/hquorum/hquorum/internal/zkserver"
	"github.com/hquorum/hquorum/shim/store"
	"github.com/hquorum/hquorum/shim/znode"
)

// This file is the run loop of a server that holds a copy. The server stands by until it has the mirror.Turn, then
// copies, and runs a cutover for each request to move.

// follower keeps a copy up to date until the copy replaces the ensemble. If several servers share a store, one copies
// and the others stand by.
//
// The goroutine of Copy.Run owns the mutable fields. Request handlers reach it only through moves and ended. Every
// request that it receives gets exactly one result.
type follower struct {
	*Copy
	Host
	server    *zkserver.Server
	config    config.Options        // the server's configuration
	freeBytes func() (int64, error) // see cutover.Free
	log       zerolog.Logger

	opened  bool // Open was called
	moves   chan *moveRequest
	pending *moveRequest  // a request that waits until this server copies
	ended   chan struct{} // closed when run returns
	endErr  error         // why run returned; valid once ended is closed
}

// Host is the server that holds a Copy.
type Host struct {
	// Open starts serving clients as soon as the tree is hquorum's, and the local ZooKeeper has released its ports.
	// It calls report with the reason if it has to wait for a port.
	Open func(ctx context.Context, report func(error))
	// Moved, Members and Logins are passed on to the fields of cutover with the same names.
	Moved   func(from, until time.Time)
	Members func() *membership.Membership
	Logins  Logins
	// Stage returns the state of the move.
	Stage func(context.Context) Stage
}

// moveRequest asks for a move. Only the server that copies can perform one.
type moveRequest struct {
	ctx     context.Context
	options CutoverOptions
	report  func(Event)
	err     chan error // size 1; receives the result
}

// Run keeps the copy in s up to date. It returns when the copy has replaced the ZooKeeper and serves clients,
// when ctx ends, or when copying fails for good. o is the configuration of s.
func (c *Copy) Run(ctx context.Context, s *instance.Instance, o config.Options, h Host, log zerolog.Logger) error {
	f := &follower{
		Copy:   c,
		server: s.Server,
		config: o,
		Host:   h,
		log:    log,
		moves:  make(chan *moveRequest),
		ended:  make(chan struct{}),
	}
	if o.Embedded() {
		f.freeBytes = func() (int64, error) { return backend.Free(o.DataDir) }
	}
	registerMoveHandlers(s.Backend, f.move)
	err := f.run(ctx)
	if ctx.Err() != nil {
		err = nil // a requested stop is not an error
	}
	f.end(cmp.Or(err, ctx.Err(), errMoved))
	return err
}

// end fails the waiting requests to move with the error why, and lets another server copy.
func (f *follower) end(why error) {
	f.endErr = why
	close(f.ended)
	if f.pending != nil {
		f.pending.err <- why
	}
	f.releaseTurn()
}

// releaseTurn lets another server copy.
func (f *follower) releaseTurn() {
	if f.turn != nil {
		f.turn.End()
		f.turn = nil
	}
}

func (f *follower) run(ctx context.Context) error {
	for f.server.Source() != nil && ctx.Err() == nil {
		f.awaitZooKeeper(ctx)
		if f.server.Source() == nil {
			break
		}
		if f.turn == nil {
			f.log.Info().Msg("another server is copying the ZooKeeper; this one is on standby")
			if !f.standBy(ctx) {
				break
			}
		}
		err := f.copy(ctx)
		switch {
		case errors.Is(err, mirror.ErrBehind):
			f.log.Info().Err(err).Msg("copying the whole tree again")
			f.replace = mirror.ReplaceOlder
			continue
		case errors.Is(err, mirror.ErrDiffers):
			return fmt.Errorf("%w. The ZooKeeper is not affected. To copy it again, %s", err, startOverAdvice)
		case errors.Is(err, mirror.ErrTaken), store.Unanswered(err):
		case err != nil:
			return err
		}
		f.releaseTurn()
	}
	if !f.opened { // another server has made the move
		f.releaseTurn()
		f.Open(ctx, func(err error) { f.log.Warn().Err(err).Msg("waiting for the address") })
	}
	return nil
}

// awaitZooKeeper waits after `hquorum leave` until a ZooKeeper serves, so that the operator can still cancel until
// then.
func (f *follower) awaitZooKeeper(ctx context.Context) {
	if !f.server.Left() {
		return
	}
	f.log.Info().Msgf("this quorum has gone back to a ZooKeeper, and copies it as soon as it serves at %s", f.servers())
	ctx, stop := context.WithCancel(ctx)
	var connecting sync.WaitGroup
	defer connecting.Wait()
	defer stop()
	connecting.Go(func() {
		defer stop()
		session, err := zkclient.Connect(ctx, f.Client)
		if err == nil { // otherwise the copy reports why it cannot connect
			session.Close()
		}
	})
	for f.server.Left() && timeouts.Sleep(ctx, 100*time.Millisecond) == nil {
	}
}

// standBy waits until this server has the turn to copy. If a move is requested, it seizes the turn. It
// returns false if there is nothing left to copy.
func (f *follower) standBy(ctx context.Context) bool {
	for f.server.Source() != nil && ctx.Err() == nil {
		select {
		case <-time.After(200 * time.Millisecond):
		case f.pending = <-f.requests():
		case <-ctx.Done():
			return false
		}
		turn, err := f.takeTurn(ctx)
		if err == nil {
			f.turn = turn
			return true
		}
		if r := f.pending; r != nil {
			f.pending = nil
			r.err <- err
		}
	}
	return false
}

func (f *follower) takeTurn(ctx context.Context) (*mirror.Turn, error) {
	if f.pending == nil {
		return mirror.Take(ctx, f.store, false)
	}
	turn, err := mirror.Seize(ctx, f.store)
	if errors.Is(err, mirror.ErrTaken) {
		err = fmt.Errorf("%w on the member that hquorum status names, or has died a few seconds ago", errMoving)
	}
	return turn, err
}

// perform runs the cutover for a request, and sends its result. Unless it is a dry run, no other server can seize the
// turn meanwhile.
func (f *follower) perform(ctx context.Context, mover *cutover, r *moveRequest) {
	if !r.options.DryRun {
		release, err := mover.Mirror.Hold(ctx)
		if err != nil {
			r.err <- fmt.Errorf("%w; try again: %w", errChecksFailed, err)
			return
		}
		defer release() // only after the result is sent, because it waits for etcd
		f.moving.Store(true)
		defer f.moving.Store(false)
	}
	r.err <- mover.Run(r.ctx, r.options, r.report)
}

// copy copies until the move has happened or this server has to stop copying.
func (f *follower) copy(ctx context.Context) error {
	// The previous copier may have died while it was replacing the copy.
	if err := f.ensureCopy(ctx, f.config, f.log); err != nil || f.turn == nil {
		return err
	}
	copying, halt := context.WithCancel(ctx)
	defer halt()
	m, err := f.mirror(copying)
	if err != nil || m == nil {
		return err
	}
	f.log.Info().Strs("zk", f.Client.Servers).
		Msg("following the ZooKeeper; to replace it with this copy, run hquorum move")
	f.lastMirror.Store(m)
	halted := make(chan struct{})
	var ended error
	go func() {
		ended = m.Run(copying)
		close(halted)
	}()
	stop := func() { halt(); <-halted }
	defer stop()
	mover := f.newCutover(ctx, m, stop)
	for began := time.Now(); f.server.Source() != nil; {
		// Give the mirror time to connect, or the move's checks would report a problem.
		ready := m.Status().Connected || time.Since(began) > 3*time.Second
		if r := f.pending; r != nil && ready {
			if !m.HasTurn(ctx) { // an idle copier does not notice that it has lost the turn
				return mirror.ErrTaken
			}
			f.pending = nil
			f.perform(ctx, mover, r)
			if copying.Err() != nil { // the move has halted the copying, even if it then failed
				return nil
			}
		}
		select {
		case f.pending = <-f.requests():
		case <-halted:
			return ended
		case <-time.After(100 * time.Millisecond):
		}
	}
	return nil // another server has made the move
}

// requests returns the channel of new requests, or nil while one is pending.
func (f *follower) requests() <-chan *moveRequest {
	if f.pending != nil {
		return nil
	}
	return f.moves
}

// mirror returns a Mirror that is valid until ctx ends, or nil if the tree is no longer a copy.
func (f *follower) mirror(ctx context.Context) (*mirror.Mirror, error) {
	m, err := mirror.New(ctx, f.server, func(ctx context.Context, last znode.Zxid,
	) (mirror.Stream, *datatree.Tree, error) {
		return f.join(ctx, last)
	}, f.turn)
	if err != nil {
		return nil, err
	}
	source := f.server.Source()
	if source == nil { // another server has made the move in the meantime
		return nil, nil
	}
	if f.server.Left() {
		return nil, fmt.Errorf("%w: it has gone back to a ZooKeeper", mirror.ErrBehind)
	}
	if f.ensemble == nil { // use the stored servers: the ensemble may have stopped already
		err = f.setSource(ensemble.ParseVoters(source.Servers))
	}
	return m, err
}

// newCutover returns a cutover for m. The cutover calls halt to stop m from copying.
func (f *follower) newCutover(ctx context.Context, m *mirror.Mirror, halt func()) *cutover {
	mover := &cutover{
		Config:   f.config,
		Server:   f.server,
		Mirror:   m,
		Ensemble: f.ensemble,
		Client:   f.Client,
		Free:     f.freeBytes,
		Halt:     halt,
		Moved:    f.Moved,
		Members:  f.Members,
		Logins:   f.Logins,
		Open: func(report func(error)) {
			f.opened = true
			f.moving.Store(false)
			f.Open(ctx, report)
		},
	}
	if f.Dir != "" {
		mover.Logs = []string{cmp.Or(f.Logs, f.Dir)}
	}
	return mover
}

var errMoved = errors.New("this is no longer a copy: hquorum has replaced the ZooKeeper")

// move passes a request to the run loop and waits for the result. This server becomes the one that copies.
func (f *follower) move(ctx context.Context, o CutoverOptions, report func(Event)) error {
	if _, err := f.Stage(ctx).After(CommandMove); err != nil {
		return err
	}
	if err := f.server.Current(); err != nil {
		return fmt.Errorf("try again later: %w", err)
	}
	r := &moveRequest{ctx, o, report, make(chan error, 1)}
	select {
	case f.moves <- r:
		return <-r.err
	case <-time.After(timeouts.Silence):
		return errors.New("try again later: the server is waiting for ZooKeeper or etcd, and its log says why")
	case <-f.ended:
		return f.endErr
	case <-ctx.Done():
		return ctx.Err()
	}
}
