package external

import (
	"context"
	"errors"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
)

// HasZetcd reports whether zetcd has stored a znode in an etcd, as far as this user may see.
func HasZetcd(ctx context.Context, kv clientv3.KV) (bool, error) {
	for _, prefix := range []string{"/zk/\x01", "/zk/key/"} { // the znodes' data, in both of its layouts
		found, err := kv.Get(ctx, prefix, clientv3.WithPrefix(), clientv3.WithCountOnly())
		switch {
		case errors.Is(err, rpctypes.ErrPermissionDenied):
		case err != nil:
			return false, err
		case found.Count > 0:
			return true, nil
		}
	}
	return false, nil
}
