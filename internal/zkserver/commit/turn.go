package commit

import (
	"context"
	"time"

	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/shim/store"
)

const (
	// conflictsPerTurn is the number of consecutive conflicts after which a server asks the others for a turn. Without
	// turns, the server nearest to the store would always win.
	conflictsPerTurn = 3
	// turnTimeout is how long the others wait for a server that has asked for a turn. On a slow store they wait
	// for turnCommits times as long as their last commit took, up to resendInterval.
	turnTimeout = 50 * time.Millisecond
	turnCommits = 4
)

// afterConflict waits for a short random time or, after repeated conflicts, asks for a turn.
func (c *Committer) afterConflict() {
	if c.conflicts%conflictsPerTurn != 0 {
		c.pause(time.Duration(c.random.Int64N(int64(2 * time.Millisecond))))
		return
	}
	ctx, cancel := context.WithTimeout(c.ctx, resendInterval)
	defer cancel()
	// Turns only provide fairness, so an error does not matter.
	_, _ = c.o.Store.Commit(ctx, store.Txn{Ops: []store.Op{{Key: store.Key(record.TurnKey(c.id)), Value: []byte{}}}})
}

// awaitTurns lets the servers that have asked for a turn write first.
func (c *Committer) awaitTurns() {
	turns := c.o.Replica.Turns(c.id)
	if len(turns) == 0 {
		return
	}
	h, _ := c.Head()
	ctx, cancel := context.WithTimeout(c.ctx, min(max(turnTimeout, turnCommits*c.pace.last), resendInterval))
	defer cancel()
	_ = c.o.Replica.WaitZxid(ctx, h.Zxid+1)
	c.servedTurns = turns // the next record ends these turns
}
