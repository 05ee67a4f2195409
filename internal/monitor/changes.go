package monitor

import (
	"context"
	"sync"
)

// changes wakes those who wait for something to become visible.
type changes struct {
	mu   sync.Mutex
	next chan struct{} // closed by the next change
}

// add says that something became visible.
func (c *changes) add() {
	c.mu.Lock()
	defer c.mu.Unlock()
	close(c.next)
	c.next = make(chan struct{})
}

func (c *changes) wait() <-chan struct{} {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.next
}

// Changes is a place in the changes of what a Monitor shows. It is for one
// goroutine at a time and needs no closing.
type Changes struct {
	all  *changes
	next <-chan struct{}
}

// Changes waits for what becomes visible from now on: views, anomalies, the phase.
func (l *Monitor) Changes() *Changes { return &Changes{&l.changes, l.changes.wait()} }

// Next waits until something changed since Changes or the last Next. Many changes
// are one: views and anomalies change at most about four times a second. The error
// is ctx's.
func (c *Changes) Next(ctx context.Context) error {
	select {
	case <-c.next:
		c.next = c.all.wait()
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}
