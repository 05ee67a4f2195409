package recorded

import (
	"context"
	"sync"
	"time"

	"github.com/hquorum/hquorum/internal/base/timeouts"
	"github.com/hquorum/hquorum/internal/testkit/wire"
)

// dropInterval is how often a client that looks up loses its connection.
const dropInterval = 300 * time.Millisecond

// RunLookUps is like Run, for a client whose sessions are always young. It reads on each new connection, and mostly
// closes the session at once. It then tries to resume the closed session. Otherwise it keeps the session until it loses
// its connection.
func (c *Client) RunLookUps(ctx context.Context) {
	c.Set(func() { c.looksUp = true })
	var dropping sync.WaitGroup
	dropping.Go(func() {
		for timeouts.Sleep(ctx, dropInterval) == nil {
			c.Drop()
		}
	})
	c.Run(ctx)
	dropping.Wait()
}

// lookUp returns the requests for a new connection of RunLookUps. The caller holds c.mu.
func (c *Client) lookUp() []wire.Op {
	read, end := wire.Op{Code: wire.GetChildren2, Path: "/"}, wire.Op{Code: wire.CloseSession}
	open := []wire.ACL{{Perms: wire.PermAll, Scheme: "world", ID: "anyone"}}
	switch c.Rand.IntN(8) {
	case 0:
		return []wire.Op{{Code: wire.Create, Path: "/lookup-", Flags: 3, ACL: open}, end} // ephemeral and sequential
	case 1, 2:
		return []wire.Op{read}
	}
	return []wire.Op{read, end}
}
