package hquorum

import (
	"context"
	"errors"
	"fmt"
	"net"
	"sync"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/hquorum/hquorum/backend"
	"github.com/hquorum/hquorum/hbasemodel"
	whole "github.com/hquorum/hquorum/internal/backend"
	"github.com/hquorum/hquorum/internal/base/textfmt"
	"github.com/hquorum/hquorum/internal/instance"
	"github.com/hquorum/hquorum/locate"
	"github.com/hquorum/hquorum/quorum"
	"github.com/hquorum/hquorum/schema"
	"github.com/hquorum/hquorum/shim"
)

// Quorum is a server of the quorum in this process, and what a cluster needs of it.
type Quorum struct {
	o       Options
	parent  string        // Options.Parent as it was given
	timeout time.Duration // Options.SessionTimeout as it was given
	server  *instance.Instance
	address net.Addr // nil without Listen
	model   *hbasemodel.Model
	locator *locate.Locator
	schema  *schema.Store

	ctx     context.Context // until Close
	cancel  context.CancelFunc
	running sync.WaitGroup

	serving     context.Context // ends when the server cannot go on, or was closed
	stopServing context.CancelCauseFunc

	mu       sync.Mutex
	closed   bool
	models   map[string]*hbasemodel.Model // by parent
	sessions map[*quorum.Session]closers  // of this process, with what is to be called before they are closed
	ending   sync.WaitGroup               // of closeSession and Run
}

// drainTimeout bounds how long Close waits for requests under way.
const drainTimeout = 5 * time.Second

// Open starts or reaches the etcd, loads what it holds, and serves. ctx bounds the
// start only. The error matches ErrOptions, or is backend's (ErrInUse, ErrUnreachable
// and so on), shim's, or net's for a Listen that cannot be had.
func Open(ctx context.Context, o Options) (_ *Quorum, err error) {
	parent, timeout := o.Parent, o.SessionTimeout
	if o, err = o.withDefaults(); err != nil {
		return nil, err
	}
	q := &Quorum{
		o: o, parent: parent, timeout: timeout,
		models: map[string]*hbasemodel.Model{}, sessions: map[*quorum.Session]closers{},
	}
	q.ctx, q.cancel = context.WithCancel(context.Background())
	q.serving, q.stopServing = context.WithCancelCause(context.Background())
	defer func() {
		if err != nil {
			err = errors.Join(fmt.Errorf("hquorum: %w", textfmt.FlagsAsFields(err)), q.Close())
		}
	}()
	if o.Listen == "" {
		if err := q.start(ctx); err != nil {
			return nil, err
		}
		return q, nil
	}
	// Before the data is touched: a port that is taken changes nothing.
	listener, err := new(net.ListenConfig).Listen(ctx, "tcp", o.Listen)
	if err != nil {
		return nil, err
	}
	q.address = listener.Addr()
	if err := q.start(ctx); err != nil {
		return nil, errors.Join(err, listener.Close())
	}
	serve := q.server.Serve
	if o.Server.TLS != nil {
		serve = q.server.ServeTLS
	}
	q.running.Go(func() { q.fail(serve(listener)) })
	return q, nil
}

// start opens everything but the port.
func (q *Quorum) start(ctx context.Context) (err error) {
	db, err := backend.Open(ctx, q.o.Backend)
	if err != nil {
		return err
	}
	if q.server, err = instance.Over(ctx, db.Internal().(*whole.Backend), instance.Options{
		Prefix: q.o.Prefix, ID: q.o.Server.ID,
		Configure: q.o.serverConfig,
	}); err != nil {
		return err
	}
	s, l := q.o.Schema, q.o.Locate
	for _, away := range []*func() error{&s.Away, &l.Away} {
		if *away == nil {
			*away = q.server.Health
		}
	}
	s.Etcd = q.server.Backend.Client
	if q.schema, err = schema.New(s); err != nil {
		return err
	}
	if q.model, err = q.modelOf(q.o.Parent); err != nil {
		return err
	}
	l.Model = q.model
	if q.locator, err = locate.New(l); err != nil {
		return err
	}
	q.running.Go(func() { q.fail(q.server.AwaitEnd(q.ctx)) })
	return q.show(ctx, 0)
}

func (q *Quorum) fail(err error) {
	if err != nil {
		q.stopServing(err)
	}
}

// Close ends, in this order: all sessions, each behind its elections, whose terms are
// resigned so that others take over at once, and its registrations; look-ups; the
// server, whose clients' requests under way are answered, and whose sessions may be
// resumed at another one or after a restart; and the etcd, if it is in this process. It
// waits for all of them: for each office and place 5 s at most where the etcd does not
// answer, and a second and a half where it has been away for some seconds; the end of the
// session takes what is left then. It also stops each Run, and waits for its work. A second
// call does nothing.
func (q *Quorum) Close() error {
	q.mu.Lock()
	again := q.closed
	q.closed = true
	q.mu.Unlock()
	if again {
		return nil
	}
	q.fail(ErrClosed)
	q.closeSessions()
	if q.locator != nil {
		q.locator.Close()
	}
	q.cancel()
	if q.server == nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(context.Background(), drainTimeout)
	_ = q.server.Drain(ctx) // what is left is cut
	cancel()
	err := q.server.Close()
	q.running.Wait()
	return err
}

// Done is closed when this Quorum cannot serve again: the etcd in this process has stopped, an external one was
// restored, emptied or replaced, the port was lost, or Close was called. Err says why. Close the Quorum then, and
// open a new one. A passing outage does not close Done, however long it lasts.
func (q *Quorum) Done() <-chan struct{} { return q.serving.Done() }

// Err is nil until Done is closed; ErrClosed after Close.
func (q *Quorum) Err() error { return textfmt.FlagsAsFields(context.Cause(q.serving)) }

// Health is nil while requests are answered, and otherwise says why they are not. That can pass by itself, unless Done
// is closed.
func (q *Quorum) Health() error { return textfmt.FlagsAsFields(q.server.Health()) }

// Addr is where ZooKeeper's clients connect, nil without Options.Listen.
func (q *Quorum) Addr() net.Addr { return q.address }

// Server is the server that this process is.
func (q *Quorum) Server() *shim.Server { return (*shim.Server)(q.server.Server) }

// Etcd is the client of the etcd. The keys below Options.Prefix are hquorum's.
func (q *Quorum) Etcd() *clientv3.Client { return q.server.Backend.Client }

// Model is what the cluster's znodes mean, kept up to date while Health is nil.
func (q *Quorum) Model() *hbasemodel.Model { return q.model }

// Locator finds the region of a row, and its server. It is closed with the Quorum.
func (q *Quorum) Locator() *locate.Locator { return q.locator }

// Schema keeps the tables of a cluster whose master is a Go program.
func (q *Quorum) Schema() *schema.Store { return q.schema }
