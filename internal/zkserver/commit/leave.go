package commit

import (
	"context"
	"errors"
)

// Leave makes the next record the last one that any server writes. That record marks in the store that the tree is
// about to move back to ZooKeeper. Afterwards writes end with ErrCopy on all servers, and the replica shows every write
// that was ever acknowledged.
func (c *Committer) Leave(ctx context.Context) error {
	c.leaving.Store(true)
	defer c.leaving.Store(false)
	if err := c.AppendNoOp(ctx); !errors.Is(err, ErrCopy) { // ErrCopy: an earlier record was already the last
		return err
	}
	return nil
}
