package join

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"time"

	"github.com/rs/zerolog"

	"github.com/hquorum/hquorum/backend"
	"github.com/hquorum/hquorum/internal/migrate/ensemble"
	"github.com/hquorum/hquorum/internal/migrate/mirror"
	"github.com/hquorum/hquorum/internal/migrate/move"
	"github.com/hquorum/hquorum/internal/server/config"
	"github.com/hquorum/hquorum/internal/server/instance"
	"github.com/hquorum/hquorum/internal/zk/datatree"
	"github.com/hquorum/hquorum/shim"
	"github.com/hquorum/hquorum/shim/store"
	"github.com/hquorum/hquorum/shim/znode"
)

// follower keeps a copy up to date until the copy replaces the ensemble. If several servers share a store, one
// copies and the others stand by.
type follower struct {
	*Copy
	server *shim.Server
	config config.Options        // the server's configuration
	free   func() (int64, error) // see move.Move
	open   Open
	moved  func(from, until time.Time) // see move.Move
	log    zerolog.Logger

	opened  bool // open was called
	moves   chan *moveRequest
	pending *moveRequest  // a request that waits until this server copies
	ended   chan struct{} // closed when run returns
	why     error         // why run returned; valid once ended is closed
}

// Open starts serving clients as soon as the local ZooKeeper has released its ports. It calls report with the
// reason if it has to wait.
type Open func(ctx context.Context, report func(error))

// moveRequest asks for a move. Only the server that copies can perform one.
type moveRequest struct {
	ctx     context.Context
	options move.Options
	report  func(move.Event)
	err     chan error // size 1; receives the result
}

// Run keeps the copy in s up to date. It returns when the copy has replaced the ZooKeeper and serves clients,
// when ctx ends, or when copying fails for good. o is the configuration of s. If this server makes the move, Run calls
// moved with the period in which clients had to wait.
func (c *Copy) Run(
	ctx context.Context, s *instance.Instance, o config.Options, open Open, moved func(from, until time.Time),
	log zerolog.Logger,
) error {
	f := &follower{
		Copy:   c,
		server: s.Server,
		config: o,
		open:   open,
		moved:  moved,
		log:    log,
		moves:  make(chan *moveRequest),
		ended:  make(chan struct{}),
	}
	if o.Embedded() {
		f.free = func() (int64, error) { return backend.Free(o.DataDir) }
	}
	s.Backend.Handle(http.MethodPost+" "+movePath, moveHandler(f))
	err := f.run(ctx)
	if ctx.Err() != nil {
		err = nil // a requested stop is not an error
	}
	f.end(cmp.Or(err, ctx.Err(), errMoved))
	return err
}

// end fails the waiting requests to move with why, and lets another server copy.
func (f *follower) end(why error) {
	f.why = why
	close(f.ended)
	if f.pending != nil {
		f.pending.err <- why
	}
	f.leaveTurn()
}

// leaveTurn lets another server copy.
func (f *follower) leaveTurn() {
	if f.turn != nil {
		f.turn.End()
		f.turn = nil
	}
}

func (f *follower) run(ctx context.Context) error {
	for f.server.Source() != nil && ctx.Err() == nil {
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
		case errors.Is(err, mirror.ErrTaken), store.Unanswered(err):
		case err != nil:
			return err
		}
		f.leaveTurn()
	}
	if !f.opened { // another server has made the move
		f.open(ctx, func(err error) { f.log.Warn().Err(err).Msg("waiting for the address") })
	}
	return nil
}

// standBy waits until this server has the turn to copy. If a move is requested, it takes the turn by force. It
// returns false if there is nothing left to copy.
func (f *follower) standBy(ctx context.Context) bool {
	for f.server.Source() != nil && ctx.Err() == nil {
		select {
		case <-time.After(200 * time.Millisecond):
		case f.pending = <-f.moves:
		case <-ctx.Done():
			return false
		}
		if r := f.pending; r != nil && r.ctx.Err() != nil { // the requester has gone
			f.pending = nil
			r.err <- r.ctx.Err()
		}
		if turn, err := mirror.Take(ctx, f.store, f.pending != nil); err == nil { // on an error, try again
			f.turn = turn
			return true
		}
	}
	return false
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
	f.log.Info().Strs("zk", f.Client.Servers).Msg("following the ZooKeeper; to replace it with this copy, run hquorum move")
	halted := make(chan struct{})
	var ended error
	go func() {
		ended = m.Run(copying)
		close(halted)
	}()
	stop := func() { halt(); <-halted }
	defer stop()
	mover := f.mover(ctx, m, stop)
	for began := time.Now(); f.server.Source() != nil; {
		// Give the mirror time to connect, or the move's checks would report a problem.
		ready := m.Status().Connected || time.Since(began) > 3*time.Second
		if r := f.pending; r != nil && ready {
			f.pending = nil
			r.err <- mover.Run(r.ctx, r.options, r.report)
			if copying.Err() != nil { // the move has halted the copying, even if it then failed
				return nil
			}
		}
		moves := f.moves
		if f.pending != nil {
			moves = nil
		}
		select {
		case f.pending = <-moves:
		case <-halted:
			return ended
		case <-time.After(100 * time.Millisecond):
		}
	}
	return nil // another server has made the move
}

// mirror returns a Mirror that is valid until ctx ends, or nil if the tree is no longer a copy.
func (f *follower) mirror(ctx context.Context) (*mirror.Mirror, error) {
	m, err := mirror.New(ctx, f.server, func(ctx context.Context, last znode.Zxid) (mirror.Stream, *datatree.Tree, error) {
		return f.follow(ctx, last)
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
		err = f.setSource(ensemble.Parse(source.Servers))
	}
	return m, err
}

// mover returns a Move for m. The Move calls halt to stop m from copying.
func (f *follower) mover(ctx context.Context, m *mirror.Mirror, halt func()) *move.Move {
	mover := &move.Move{
		Config:   f.config,
		Server:   f.server,
		Mirror:   m,
		Ensemble: f.ensemble,
		Client:   f.Client,
		Free:     f.free,
		Halt:     halt,
		Moved:    f.moved,
		Open: func(report func(error)) {
			f.opened = true
			f.open(ctx, report)
		},
	}
	if f.Dir != "" {
		mover.Logs = []string{cmp.Or(f.Logs, f.Dir)}
	}
	return mover
}

var errMoved = errors.New("this is no longer a copy: hquorum has replaced the ZooKeeper")

// move passes a request to the run loop and waits for the result. This server becomes the one that copies.
func (f *follower) move(ctx context.Context, o move.Options, report func(move.Event)) error {
	if err := f.server.Current(); err != nil {
		return fmt.Errorf("try again later: %w", err)
	}
	r := &moveRequest{ctx, o, report, make(chan error, 1)}
	select {
	case f.moves <- r:
		return <-r.err
	case <-f.ended:
		return f.why
	case <-ctx.Done():
		return ctx.Err()
	}
}
