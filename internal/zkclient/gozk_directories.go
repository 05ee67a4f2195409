package zkclient

import (
	"context"
	"errors"
	"strings"

	"github.com/go-zookeeper/zk"
)

// Creator creates znodes. quorum.Session implements it.
type Creator interface {
	Create(ctx context.Context, path string, data []byte, flags int32, acl []zk.ACL) (string, error)
}

// MakeDirectories creates a znode and its ancestors unless they exist, as every HBase server does when it
// starts (ZKWatcher.createBaseZNodes).
func MakeDirectories(ctx context.Context, c Creator, path string, acl []zk.ACL) error {
	_, err := c.Create(ctx, path, []byte{}, 0, acl)
	// From the bottom up, because creating a znode that exists needs a permission on its parent, too.
	if slash := strings.LastIndexByte(path, '/'); slash > 0 && errors.Is(err, zk.ErrNoNode) {
		if err = MakeDirectories(ctx, c, path[:slash], acl); err == nil {
			_, err = c.Create(ctx, path, []byte{}, 0, acl)
		}
	}
	if errors.Is(err, zk.ErrNodeExists) {
		return nil
	}
	return err
}
