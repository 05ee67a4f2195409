package fault

import (
	"sync/atomic"
)

// Latest holds the current state of a problem that comes and goes. Its zero value holds nil.
type Latest struct{ last atomic.Pointer[error] }

// Set replaces the problem. nil means that there is none.
func (p *Latest) Set(err error) { p.last.Store(&err) }

// Get returns the problem, or nil.
func (p *Latest) Get() error {
	if err := p.last.Load(); err != nil {
		return *err
	}
	return nil
}
