package election

import (
	"bytes"
	"context"
	"errors"
	"fmt"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/hquorum/hquorum/internal/zkclient"
	"github.com/hquorum/hquorum/shim/znode"
)

// errOusted: the znode is not there any more.
var errOusted = errors.New("deposed at once")

// fence makes the compare that holds during t only: that etcd has the key of t's
// office.
func (c *candidacy) fence(ctx context.Context, t *Term) ([]clientv3.Cmp, error) {
	if c.Etcd == nil {
		return nil, nil
	}
	ctx, cancel := context.WithDeadlineCause(ctx, t.Deadline(), ErrDoubt)
	defer cancel()
	for range attempts(ctx) {
		err := c.recorded(ctx, t.epoch, c.data)
		switch {
		case err == nil:
			return []clientv3.Cmp{clientv3.Compare(clientv3.CreateRevision(c.officeKey(t.epoch)), ">", 0)}, nil
		case errors.Is(err, errOusted), errors.Is(err, ErrForeignEtcd), refused(err):
			return nil, err
		}
	}
	return nil, context.Cause(ctx)
}

// checkEtcd makes sure that the etcd knows the master that the candidate waits for: it
// would find out that it has no fence when it is needed, else. Once is enough.
func (c *candidacy) checkEtcd(ctx context.Context, s zkclient.Observation) error {
	if c.Etcd == nil || c.checked || znode.Owner(s.Stat.EphemeralOwner).Kind() != znode.Ephemeral {
		return nil
	}
	err := c.recorded(ctx, s.Stat.Czxid, nil)
	if errors.Is(err, ErrForeignEtcd) || refused(err) {
		return err
	}
	c.checked = err == nil
	return nil
}

// recorded makes sure that Options.Etcd is that of the quorum: it has a key for the
// master's znode that was seen with this epoch, and made with these data. The error
// is errOusted if the znode is not there any more.
func (c *candidacy) recorded(ctx context.Context, epoch int64, data []byte) error {
	key := c.officeKey(epoch)
	resp, err := c.Etcd.Get(ctx, key)
	if err != nil || len(resp.Kvs) > 0 && bytes.HasSuffix(resp.Kvs[0].Value, data) {
		return err
	}
	s, err := zkclient.SyncAndWatch(ctx, c.Client, c.master())
	switch {
	case err != nil:
		return err
	case s.Stat == nil || s.Stat.Czxid != epoch:
		return errOusted
	}
	return fmt.Errorf("%w: it has no key %s", ErrForeignEtcd, key)
}
