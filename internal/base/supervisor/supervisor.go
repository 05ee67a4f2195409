package supervisor

import (
	"context"
	"slices"
	"strings"
	"sync"

	"github.com/rs/zerolog"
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
