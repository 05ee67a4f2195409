package supervisor

import (
	"context"
	"runtime/pprof"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rs/zerolog"

	"github.com/hquorum/hquorum/internal/base/timeouts"
)

// Supervisor knows the parts of one server.
type Supervisor struct {
	log zerolog.Logger

	mu    sync.Mutex
	parts map[string]*Part
}

// New returns a Supervisor that logs failures to log.
func New(log zerolog.Logger) *Supervisor { return &Supervisor{log: log, parts: map[string]*Part{}} }

type supervisorKey struct{}

// Context returns a context that carries s, so that s passes through public interfaces.
func (s *Supervisor) Context(ctx context.Context) context.Context {
	return context.WithValue(ctx, supervisorKey{}, s)
}

// Of returns the Supervisor that ctx carries, or else a new one that logs to log.
func Of(ctx context.Context, log zerolog.Logger) *Supervisor {
	if s, ok := ctx.Value(supervisorKey{}).(*Supervisor); ok {
		return s
	}
	return New(log)
}

// Part returns the part with this name, which it creates at the first call.
func (s *Supervisor) Part(name string) *Part {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.parts[name] == nil {
		s.parts[name] = &Part{name: name, log: s.log.With().Str("observer", name).Logger(), logged: map[string]bool{}}
	}
	return s.parts[name]
}

// States returns the state of each part, sorted by name.
func (s *Supervisor) States() (all []State) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, p := range s.parts {
		all = append(all, p.State())
	}
	slices.SortFunc(all, func(a, b State) int { return strings.Compare(a.Name, b.Name) })
	return all
}

const (
	// The pause before a restart doubles from minPause to maxPause. It starts over after a run of twice maxPause.
	minPause, maxPause = time.Second, 30 * time.Second
	// probation is how long a part must work after a panic until it no longer counts as failed.
	probation = 5 * time.Second
)

// Part is code that fails and recovers as a whole.
type Part struct {
	name    string
	log     zerolog.Logger
	down    atomic.Int32 // loops that wait for their restart
	hung    atomic.Int32 // steps that have outlasted hangTimeout
	overdue atomic.Int32 // functions for which Call no longer waits

	mu            sync.Mutex
	panics        int
	probationEnds time.Time       // when the probation ends
	logged        map[string]bool // the sites of the panics that have been logged
}

// State describes a part.
type State struct {
	Name string
	// Failed means that the part hangs, or has not recovered from a panic yet.
	Failed, Hangs bool
	// Panics counts all panics so far.
	Panics int
}

// State returns the part's current state.
func (p *Part) State() State {
	p.mu.Lock()
	defer p.mu.Unlock()
	hangs := p.hung.Load() > 0
	failed := hangs || p.down.Load() > 0 || time.Now().Before(p.probationEnds)
	return State{Name: p.name, Failed: failed, Hangs: hangs, Panics: p.panics}
}

func (p *Part) beginProbation() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.probationEnds = time.Now().Add(probation)
}

// Run calls loop, and waits for it and for the goroutines that it starts with Go. If one of them panics, Run cancels
// their context, and calls loop again after a pause. Once ctx has ended, Run does not wait for a part that hangs.
func (p *Part) Run(ctx context.Context, loop func(context.Context)) {
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		p.repeat(ctx, loop)
	}()
	select {
	case <-ended:
		return
	case <-ctx.Done():
	}
	if p.State().Hangs {
		return
	}
	select {
	case <-ended:
	case <-time.After(hangTimeout):
	}
}

func (p *Part) repeat(ctx context.Context, loop func(context.Context)) {
	for wait := minPause; ; wait = min(2*wait, maxPause) {
		began := time.Now()
		if p.attempt(ctx, loop) == nil {
			return
		}
		if time.Since(began) > 2*maxPause {
			wait = minPause
		}
		err := timeouts.Sleep(ctx, wait)
		p.beginProbation()
		p.down.Add(-1)
		if err != nil {
			return
		}
	}
}

// Do is like Run, but calls f only once, in this goroutine. It returns the first panic as an error.
func (p *Part) Do(ctx context.Context, f func(context.Context)) error {
	err := p.attempt(ctx, f)
	if err != nil {
		p.down.Add(-1)
	}
	return err
}

// attempt is one call of a part's function, with the goroutines that it has started.
type attempt struct {
	part    *Part
	cancel  context.CancelFunc
	running sync.WaitGroup
	settle  sync.Once // sets err, or leaves it nil for good
	err     error
}

type attemptKey struct{}

// attemptOf returns the attempt to which ctx belongs, or nil.
func attemptOf(ctx context.Context) *attempt {
	a, _ := ctx.Value(attemptKey{}).(*attempt)
	return a
}

// attempt calls f, and waits for its goroutines. If it returns an error, it has added one to p.down.
func (p *Part) attempt(ctx context.Context, f func(context.Context)) error {
	a := &attempt{part: p}
	ctx, a.cancel = context.WithCancel(context.WithValue(ctx, attemptKey{}, a))
	defer a.cancel()
	ended := make(chan struct{})
	defer close(ended)
	defer context.AfterFunc(ctx, func() { // f may take any time, but must return soon after its context has ended
		defer Step(ctx)()
		<-ended
	})()
	pprof.Do(ctx, pprof.Labels(profilerLabel, p.name), func(ctx context.Context) {
		report(ctx, Catch(func() { f(ctx) }))
	})
	a.running.Wait()
	a.settle.Do(func() {})
	return a.err
}

func (a *attempt) fail(b *panicError) {
	a.part.record(b)
	a.settle.Do(func() {
		a.err = b
		a.part.down.Add(1)
		a.cancel()
	})
}
