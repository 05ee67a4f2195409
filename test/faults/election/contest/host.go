package contest

import (
	"context"
	"fmt"
	"net"
	"sync"
	"time"

	"github.com/hquorum/hquorum/internal/base/timeouts"
	"github.com/hquorum/hquorum/internal/hbase/znodepaths"
	"github.com/hquorum/hquorum/internal/storage/journal"
	"github.com/hquorum/hquorum/internal/testkit/sim/partition"
	"github.com/hquorum/hquorum/internal/zkserver"
	"github.com/hquorum/hquorum/shim/znode"
)

// host is a shim that is killed and started again.
type host struct {
	a    *Arena
	name string

	mu    sync.Mutex
	lives int
	now   *process
}

// process is one life of a host.
type process struct {
	store  *partition.Store
	cancel context.CancelFunc
	ended  chan struct{}

	mu   sync.Mutex
	shim *zkserver.Server // nil: it does not serve yet
}

// start begins a life; it serves a moment later.
func (h *host) start(rough bool) error {
	st, err := h.a.ground.Open(h.a.prefix, rough)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithCancel(context.Background())
	p := &process{store: partition.New(st), cancel: cancel, ended: make(chan struct{})}
	h.mu.Lock()
	h.lives++
	h.now = p
	c := zkserver.Config{
		ID: h.name, Log: h.a.o.Log.With().Str("shim", fmt.Sprintf("%s.%d", h.name, h.lives)).Logger(),
		TickTime: h.a.o.Timeout / 2, MinSessionTimeout: h.a.o.Timeout, MaxSessionTimeout: 4 * h.a.o.Timeout,
		MaxClientCnxns: -1, Noted: func(p znode.Path) bool { return znodepaths.IsServerZnode(string(p), nil) },
	}
	h.mu.Unlock()
	recover := func() error { return nil }
	if h.a.o.Journal {
		c.Journal = journal.New(h.a.disk.Open, h.a.prefix)
		recover = func() error { return h.a.recover(ctx, p.store) }
	}
	go func() {
		defer close(p.ended)
		p.run(ctx, c, recover)
	}()
	return nil
}

// recover brings the store what a host that was killed had in its journal.
func (a *Arena) recover(ctx context.Context, st journal.Store) error {
	files, err := a.disk.Open()
	if err == nil {
		_, err = journal.Recover(ctx, files, st)
	}
	return err
}

func (p *process) run(ctx context.Context, c zkserver.Config, recover func() error) {
	for ctx.Err() == nil {
		err := recover()
		var s *zkserver.Server
		if err == nil {
			s, err = zkserver.New(ctx, c, p.store)
		}
		if err != nil {
			_ = timeouts.Sleep(ctx, 50*time.Millisecond)
			continue
		}
		p.mu.Lock()
		p.shim = s
		p.mu.Unlock()
		<-ctx.Done()
		_ = s.Close()
	}
	_ = p.store.Close()
}

// kill ends the life, if there is one, without a word.
func (h *host) kill() bool {
	h.mu.Lock()
	p := h.now
	h.now = nil
	h.mu.Unlock()
	if p == nil {
		return false
	}
	p.store.Kill()
	p.cancel()
	<-p.ended
	return true
}

func (h *host) server() *zkserver.Server {
	h.mu.Lock()
	p := h.now
	h.mu.Unlock()
	if p == nil {
		return nil
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.shim
}

// part parts the host from the store for a time d.
func (h *host) part(d time.Duration) {
	h.mu.Lock()
	p := h.now
	h.mu.Unlock()
	if p == nil {
		return
	}
	p.store.Cut()
	h.a.later(d, p.store.Mend)
}

func (h *host) dial(ctx context.Context) (net.Conn, error) {
	if s := h.server(); s != nil {
		return s.Dial(ctx)
	}
	return nil, errUnreachable
}

// await returns when the host serves.
func (h *host) await(ctx context.Context) bool {
	for ctx.Err() == nil {
		if s := h.server(); s != nil && s.Health() == nil {
			return true
		}
		_ = timeouts.Sleep(ctx, 10*time.Millisecond)
	}
	return false
}
