package master

import (
	"context"
	"errors"
	"fmt"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rs/zerolog"

	"github.com/hquorum/hquorum"
	"github.com/hquorum/hquorum/election"
	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/hbaserpc"
	"github.com/hquorum/hquorum/quorum"
)

// Options of a Master; all but Log and Parent must be set.
type Options struct {
	// Server is who it is; its address is that of the listener of Serve.
	Server payload.ServerName
	// Quorum is where it stands for office, and keeps the schema.
	Quorum *hquorum.Quorum
	// Parent is the cluster's (zookeeper.znode.parent): "/hbase". It is the Quorum's.
	Parent string
	// Dir is the directory that region servers keep their data in, shared by all.
	Dir string
	Log zerolog.Logger
}

// Master is one of the masters of a cluster. Make it with New.
type Master struct {
	o      Options
	rpc    *hbaserpc.Client
	server *hbaserpc.Server
	reign  atomic.Pointer[reign] // nil while it is not in office

	stop    context.CancelFunc
	running sync.WaitGroup
	failed  chan error
}

// New makes a master, which stands for office from now on, again and again.
func New(o Options) *Master {
	if o.Parent == "" {
		o.Parent = "/hbase"
	}
	o.Log = o.Log.With().Stringer("master", o.Server).Logger()
	m := &Master{
		o:      o,
		failed: make(chan error, 1),
		rpc:    hbaserpc.NewClient(hbaserpc.Options{User: "zetta", CallTimeout: 10 * time.Second, Log: o.Log}),
		server: hbaserpc.NewServer(hbaserpc.ServerOptions{Log: o.Log}),
	}
	m.handle()
	ctx, stop := context.WithCancel(context.Background())
	m.stop = stop
	m.running.Go(func() {
		for ctx.Err() == nil {
			err := m.stand(ctx)
			if errors.Is(err, election.ErrHBase) {
				m.failed <- err
				return
			}
			if ctx.Err() == nil {
				o.Log.Warn().Err(err).Msg("the session is over: standing again with another")
				wait(ctx, pause)
			}
		}
	})
	return m
}

// Failed says why the master has stopped campaigning: HBase uses the default parent.
func (m *Master) Failed() <-chan error { return m.failed }

// RPC is where further services may be registered before Serve.
func (m *Master) RPC() *hbaserpc.Server { return m.server }

// Serve answers clients until Close, see hbaserpc.Server.
func (m *Master) Serve(l net.Listener) error { return m.server.Serve(l) }

// Close resigns, so that another master takes over at once, and waits for all that
// the master has started.
func (m *Master) Close() {
	m.stop()
	m.running.Wait()
	m.server.Close()
	m.rpc.Close()
}

// stand stands for office with one session, term after term.
func (m *Master) stand(ctx context.Context) error {
	session, err := m.o.Quorum.Session(ctx)
	if err != nil {
		return err
	}
	defer session.Close()
	candidate, err := m.o.Quorum.Election(session, election.Options{Server: m.o.Server, Log: m.o.Log})
	if err != nil {
		return err
	}
	defer candidate.Close()
	for {
		term, err := candidate.Campaign(ctx)
		if err != nil {
			return err
		}
		resign := context.AfterFunc(ctx, func() { _ = term.Resign(session.Context()) })
		m.govern(term, session)
		resign()
		if err := errors.Join(ctx.Err(), m.leave(session, term)); err != nil {
			return err
		}
	}
}

// leave leaves office in any case.
func (m *Master) leave(session *quorum.Session, term *election.Term) error {
	if err := term.Resign(session.Context()); err != nil {
		return fmt.Errorf("resign: %w", err)
	}
	return nil
}

func wait(ctx context.Context, d time.Duration) {
	select {
	case <-time.After(d):
	case <-ctx.Done():
	}
}
