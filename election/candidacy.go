package election

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/hbase/detect"
	"github.com/hquorum/hquorum/internal/zkclient"
	"github.com/hquorum/hquorum/quorum"
)

// candidacy is one campaign, and the term that it may lead to. It is used by one
// goroutine at a time.
type candidacy struct {
	Options
	queue *queue
	data  []byte // of its znodes, and of nobody else's

	unnamed bool // Parent is only the default

	registered bool // the backup's znode may be there
	tried      bool // the master's znode may be there
	checked    bool // the etcd is that of the quorum
}

func (c *candidacy) run(ctx context.Context) (*Term, error) {
	if err := c.removePredecessor(ctx); err != nil {
		return nil, err
	}
	if err := c.register(ctx); err != nil {
		return nil, err
	}
	for {
		first, err := c.queue.wait(ctx)
		if err != nil {
			return nil, err
		}
		t, err := c.takeOffice(ctx, first)
		if errors.Is(err, errPassed) {
			continue
		}
		if err != nil {
			return nil, err
		}
		if err := c.leaveBackups(ctx); err != nil { // hold tries again
			c.Log.Debug().Err(err).Str("master", c.master()).Msg(
				"now the active master; will leave the queue and delete the backup znode later")
		}
		return t, nil
	}
}

// errPassed: the candidate has lost its place in the queue, and others may be before it.
var errPassed = errors.New("the place in the queue is lost")

// takeOffice returns when the znode is the candidate's, and the fence stands. first ends
// before ctx when the candidate may no longer be the first in the queue.
func (c *candidacy) takeOffice(ctx, first context.Context) (*Term, error) {
	for {
		s, err := c.contend(ctx, first)
		if err != nil {
			return nil, err
		}
		if !c.mine(s) {
			if err := c.checkEtcd(ctx, s); err != nil {
				return nil, err
			}
			c.await(first, s)
			continue
		}
		if c.unnamed { // the last leader may have left because of HBase, before the watch has told this candidate
			if _, err := detect.Check(ctx, c.Client, c.Parent); err != nil {
				return nil, err
			}
		}
		t := newTerm(c, s)
		t.fence, err = c.fence(ctx, t)
		if errors.Is(err, errOusted) || errors.Is(err, ErrDoubt) && ctx.Err() == nil {
			continue
		}
		return t, err
	}
}

// contend makes the znode, unless somebody has, and returns it. The error is errPassed if the
// candidate is no longer the first, and has not made it.
func (c *candidacy) contend(ctx, first context.Context) (s zkclient.Observation, err error) {
	for range attempts(ctx) {
		passed := first.Err() != nil
		if passed {
			s, err = zkclient.SyncAndWatch(ctx, c.Client, c.master()) // a create of unknown outcome is over then
		} else if err = c.create(ctx, first); err == nil {
			s, err = c.look(ctx)
		}
		switch {
		case again(err):
		case err != nil:
			return s, err
		case c.mine(s):
			// The term counts from here, and only Sync says how long the session lives.
			if s.Asked, err = c.sync(ctx); !again(err) {
				return s, err
			}
		case passed:
			return s, errPassed
		case s.Stat != nil:
			if deposed, err := c.depose(ctx, s); !again(err) && (err != nil || !deposed) {
				return s, err
			}
		}
	}
	return s, ctx.Err()
}

// create makes the znode if there is none. Without an error it may have been made.
func (c *candidacy) create(ctx, first context.Context) error {
	c.tried = true
	_, err := c.Client.Create(first, c.master(), c.data, zk.FlagEphemeral, c.ACL)
	mayBeThere := errors.Is(err, zk.ErrNodeExists) || again(err) || first.Err() != nil
	switch {
	case errors.Is(err, zk.ErrNoNode):
		return zkclient.MakeDirectories(ctx, c.Client, c.backups(), c.ACL)
	case mayBeThere:
		return nil
	}
	return err
}

// await waits while another one is in office. As in HBase a look now and then makes up
// for an event that is lost.
func (c *candidacy) await(ctx context.Context, s zkclient.Observation) {
	t := time.NewTimer(c.Client.Timeout())
	defer t.Stop()
	select {
	case <-s.Changed:
	case <-t.C:
	case <-ctx.Done():
	}
}

func (c *candidacy) look(ctx context.Context) (s zkclient.Observation, err error) {
	s.Data, s.Stat, s.Changed, err = c.Client.Watch(ctx, c.master())
	return s, err
}

// sync says from when on the session lives for its timeout at least.
func (c *candidacy) sync(ctx context.Context) (asked time.Time, err error) {
	asked = time.Now()
	return asked, c.Client.Sync(ctx, c.master())
}

// get reads a znode, with a nil Stat if there is none.
func (c *candidacy) get(ctx context.Context, path string) (s zkclient.Observation, err error) {
	s.Data, s.Stat, err = c.Client.Get(ctx, path)
	if errors.Is(err, zk.ErrNoNode) {
		return zkclient.Observation{}, nil
	}
	return s, err
}

// errAgain: a request is to be made again.
var errAgain = errors.New("again")

// again says that a request is to be made again: what became of it is not known, or the
// znode was changed meanwhile.
func again(err error) bool {
	return errors.Is(err, quorum.ErrDisconnected) || errors.Is(err, zk.ErrBadVersion) || errors.Is(err, errAgain)
}

// mine says that the candidacy made the znode.
func (c *candidacy) mine(s zkclient.Observation) bool {
	return s.Stat != nil && s.Stat.EphemeralOwner == c.Client.ID() && bytes.Equal(s.Data, c.data)
}

// copied reports whether a master znode is the persistent copy that HBase keeps in the quorum of
// hbase.client.zookeeper.quorum (ClientZKSyncer). Package detect finds no splitWAL there.
func copied(s zkclient.Observation) bool {
	return s.Stat != nil && s.Stat.EphemeralOwner == 0 && leaderOf(s.Data, s.Stat).Err == nil
}

// register makes the backup's znode. One of its name that is not the
// candidacy's is from an earlier session of the same process, or from another copy of a job. That one stays, and
// stands for both.
func (c *candidacy) register(ctx context.Context) error {
	return persist(ctx, func() error {
		c.registered = true
		_, err := c.Client.Create(ctx, c.backup(), c.data, zk.FlagEphemeral, c.ACL)
		switch {
		case errors.Is(err, zk.ErrNoNode):
			return cmp.Or(zkclient.MakeDirectories(ctx, c.Client, c.backups(), c.ACL), errAgain)
		case !errors.Is(err, zk.ErrNodeExists):
			return err
		}
		s, err := c.get(ctx, c.backup())
		if err != nil || c.mine(s) {
			return err
		}
		if s.Stat == nil {
			return errAgain
		}
		if may, err := c.mayReplace(ctx, s); !may {
			c.registered = false
			return err
		}
		return cmp.Or(c.remove(ctx, c.backup(), s.Stat.Version), errAgain)
	})
}

// persist does what may have to be done again, until it is done.
func persist(ctx context.Context, do func() error) error {
	for range attempts(ctx) {
		if err := do(); !again(err) {
			return err
		}
	}
	return ctx.Err()
}

// leaderOf reads a master's znode.
func leaderOf(data []byte, stat *zk.Stat) Leader {
	l := Leader{Epoch: stat.Czxid, Session: stat.EphemeralOwner, Since: time.UnixMilli(stat.Ctime)}
	frame, err := payload.Open(data)
	if err == nil {
		var m payload.Master
		m, _, err = payload.DecodeMaster(frame.Body)
		l.Server, l.InfoPort = m.Server, m.InfoPort
	}
	if err != nil {
		l.Server, l.InfoPort, l.Err = payload.ServerName{}, 0, err
	}
	return l
}
