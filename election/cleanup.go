package election

import (
	"context"
	"errors"
	"path"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/hquorum/hquorum/internal/hbase/znodepaths"
	"github.com/hquorum/hquorum/internal/zkclient"
)

// This file deletes a candidacy's own znodes and queue entry, and the master znode of a predecessor at the same
// address.

// cleanUp removes everything that the candidacy has created and that may still exist. The caller may repeat it until
// it succeeds. If one step fails, it still tries the others.
func (c *candidacy) cleanUp(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, max(time.Second, c.Client.Timeout()/4))
	defer cancel()
	return errors.Join(c.leaveQueue(ctx), c.removeMaster(ctx), c.removeBackup(ctx))
}

// leaveBackups removes the candidate from the queue and from the backup masters, once it is the active master.
func (c *candidacy) leaveBackups(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, c.Client.Timeout()/10)
	defer cancel()
	return errors.Join(c.leaveQueue(ctx), c.removeBackup(ctx))
}

func (c *candidacy) leaveQueue(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	return c.queue.leave(ctx)
}

// removeMaster deletes the master znode if this candidacy created it. A create with an unknown outcome has finished
// by the time Sync returns.
//
// The protocol can only delete by version, and all new znodes have the same version. So if another client deletes and
// recreates the znode between the read and the delete, its znode is deleted by mistake. HBase's masters have the same
// race.
func (c *candidacy) removeMaster(ctx context.Context) error {
	if !c.tried {
		return nil
	}
	if _, err := c.sync(ctx); err != nil {
		return err
	}
	s, err := c.get(ctx, c.master())
	if err == nil && c.mine(s) {
		err = c.remove(ctx, c.master(), s.Stat.Version)
	}
	c.tried = err != nil
	return err
}

func (c *candidacy) removeBackup(ctx context.Context) error {
	if !c.registered {
		return nil
	}
	err := c.remove(ctx, c.backup(), -1)
	c.registered = err != nil
	return err
}

// remove deletes a znode. It is no error if the znode is already gone.
func (c *candidacy) remove(ctx context.Context, path string, version int32) error {
	err := c.Client.Delete(ctx, path, version)
	if errors.Is(err, zk.ErrNoNode) {
		return nil
	}
	return err
}

// removePredecessor deletes the master znode of an earlier process at this address before the candidate joins the
// queue, so that nobody has to wait for that process's session to expire.
func (c *candidacy) removePredecessor(ctx context.Context) error {
	return persist(ctx, func() error {
		s, err := c.get(ctx, c.master())
		switch {
		case err != nil:
			return err
		case c.unnamed && copied(s):
			return ErrHBase
		}
		_, err = c.depose(ctx, s)
		return err
	})
}

// depose deletes the master znode s if it belongs to an earlier process at the candidate's address
// (blockUntilBecomingActiveMaster in HBase's ActiveMasterManager).
func (c *candidacy) depose(ctx context.Context, s zkclient.Observation) (deposed bool, err error) {
	if s.Stat == nil || c.mine(s) {
		return false, nil
	}
	if l := leaderOf(s.Data, s.Stat); l.Err != nil || !l.Server.SameAddress(c.Server) {
		return false, nil //nolint:nilerr // a znode that names nobody is no predecessor's
	}
	if may, err := c.mayReplace(ctx, s); !may {
		return false, err
	}
	c.Log.Info().Str("master", c.master()).Int64("epoch", s.Stat.Czxid).Msg(
		"deposing a previous master at the same address")
	return true, c.remove(ctx, c.master(), s.Stat.Version)
}

// mayReplace reports whether the candidate may delete s, a master znode with the candidate's address. A znode that this
// session left in an earlier campaign may always be deleted, or it would stay for ever. Another session's znode may
// belong to a live copy of the same job, because only the master of a cluster is sure to have its address to itself.
func (c *candidacy) mayReplace(ctx context.Context, s zkclient.Observation) (bool, error) {
	switch {
	case s.Stat.EphemeralOwner == c.Client.ID():
		return true, nil
	case c.WaitForPredecessor:
		return false, nil
	case c.Parent == znodepaths.Parent("") && !c.unnamed:
		return true, nil
	}
	cluster, err := c.has(ctx, "hbaseid")
	if !cluster && err == nil && c.unnamed {
		return c.has(ctx, znodepaths.RegionServers)
	}
	return cluster, err
}

// has reports whether the parent has this child.
func (c *candidacy) has(ctx context.Context, child string) (bool, error) {
	s, err := c.get(ctx, path.Join(c.Parent, child))
	if errors.Is(err, zk.ErrNoAuth) { // only a znode that exists has an ACL
		return true, nil
	}
	return err == nil && s.Stat != nil, err
}
