package sim

import (
	"context"
	"fmt"
	"math/rand/v2"
	"sync"
	"time"

	"github.com/hquorum/hquorum/internal/base/timeouts"
	"github.com/hquorum/hquorum/internal/storage/journal"
	"github.com/hquorum/hquorum/internal/testkit/sim/partition"
	"github.com/hquorum/hquorum/internal/zkserver"
	"github.com/hquorum/hquorum/shim/store"
)

const prefix = "/hquorum/"

// server is a shim that is killed and started again.
type server struct {
	w    *world
	name string
	rng  *rand.Rand
	disk *disk

	mu      sync.Mutex
	lives   int
	current *process // nil: down
}

// process is one life of a server.
type process struct {
	w        *world
	server   string
	name     string
	gate     *gate
	listener *listener
	relayed  *listener // the writes of other servers
	cancel   context.CancelFunc
	running  sync.WaitGroup

	mu    sync.Mutex
	links []*link
	shim  *zkserver.Server
}

// start begins a life; it serves a moment later.
func (s *server) start() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.lives++
	p := &process{w: s.w, server: s.name, name: fmt.Sprintf("%s.%d", s.name, s.lives), listener: newListener()}
	p.gate = &gate{w: s.w, process: p.name, disk: s.disk, faults: newFaults(s.rng, &s.w.rough)}
	p.gate.Store = partition.New(s.w.server.Open(prefix, p.gate.faults.hook))
	ctx, cancel := context.WithCancel(context.Background())
	p.cancel = cancel
	s.current = p
	c := s.w.config
	c.ID, c.Log = s.name, s.w.log.With().Str("server", p.name).Logger()
	c.Verify = p.verify
	s.w.relay.up(p)
	p.running.Go(func() { p.run(ctx, c, s.w.wrap(p.gate), s.w.relay.between(p)) })
}

func (p *process) run(ctx context.Context, c zkserver.Config, st store.Store, relay func() *zkserver.Relay) {
	for ctx.Err() == nil {
		c.Relay = relay()
		if p.w.o.Journal {
			if err := p.recover(ctx); err != nil {
				_ = timeouts.Sleep(ctx, 100*time.Millisecond)
				continue
			}
			c.Journal = recordedJournal{journal.New(p.w.journalDisk.Open, prefix), p.w.rec}
		}
		srv, err := zkserver.New(ctx, c, st)
		if err != nil {
			_ = timeouts.Sleep(ctx, 100*time.Millisecond)
			continue
		}
		p.gate.loaded()
		p.mu.Lock()
		p.shim = srv
		p.mu.Unlock()
		if ctx.Err() == nil {
			_ = srv.Serve(p.listener)
		}
		<-ctx.Done()
		_ = srv.Close()
	}
}

// kill ends the server's life without warning: its clients lose it, and nothing
// that it still does reaches the store.
func (s *server) kill() {
	s.mu.Lock()
	p := s.current
	s.current = nil
	s.mu.Unlock()
	if p == nil {
		return
	}
	p.gate.Kill()
	s.w.relay.down(p)
	p.mu.Lock()
	for _, l := range p.links {
		l.cut()
	}
	p.mu.Unlock()
	p.stop()
	if s.w.o.Journal { // which died with its store
		s.w.server.Forget()
		s.w.journalDisk.LosePower(s.rng)
	}
}

func (p *process) stop() {
	_ = p.listener.Close()
	p.cancel()
	p.running.Wait()
	p.w.relay.down(p)
	_ = p.gate.Close()
}

// drain ends the server's life orderly.
func (s *server) drain() {
	s.mu.Lock()
	p := s.current
	s.current = nil
	s.mu.Unlock()
	if p == nil {
		return
	}
	p.mu.Lock()
	srv := p.shim
	p.mu.Unlock()
	if srv != nil {
		ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
		_ = srv.Drain(ctx)
		cancel()
	}
	p.stop()
}

// shim is the server's own, nil while it takes no clients.
func (s *server) shim() *zkserver.Server {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.current == nil {
		return nil
	}
	s.current.mu.Lock()
	defer s.current.mu.Unlock()
	return s.current.shim
}

// up reports whether the server takes clients.
func (s *server) up() bool { return s.shim() != nil }

// connect returns a new link to the server and the name of its life.
func (s *server) connect(l *link) (string, error) {
	s.mu.Lock()
	p := s.current
	s.mu.Unlock()
	if p == nil {
		return "", errRefused
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.shim == nil {
		return "", errRefused
	}
	p.links = append(p.links, l)
	return p.name, p.listener.connect(&l.server)
}
