package zkserver

import (
	"github.com/hquorum/hquorum/internal/base/supervisor"
	"github.com/hquorum/hquorum/internal/zkserver/conn"
	"github.com/hquorum/hquorum/shim/znode"
)

// observers are the server's parts that may fail while it goes on serving.
type observers struct {
	history, crashes, guard *supervisor.Part
	// hooks note something about a request or a change, in the goroutine that handles it.
	hooks *supervisor.Part
}

func newObservers(s *supervisor.Supervisor) observers {
	return observers{
		history: s.Part("history"), crashes: s.Part("crash-detection"), guard: s.Part("guard"), hooks: s.Part("hooks"),
	}
}

// supervise returns c with functions that do not panic: a guard that fails allows the write, and a filter that fails
// selects nothing.
func (o observers) supervise(c Config) Config {
	c.Noted, c.Sought = o.filter(c.Noted), o.filter(c.Sought)
	if guard := c.Guard; guard != nil {
		c.Guard = func(g conn.Guarded) (err error) {
			o.guard.Try(func() { err = guard(g) })
			return err
		}
	}
	return c
}

func (o observers) filter(selects func(znode.Path) bool) func(znode.Path) bool {
	if selects == nil {
		return nil
	}
	return func(p znode.Path) (selected bool) {
		o.hooks.Try(func() { selected = selects(p) })
		return selected
	}
}
