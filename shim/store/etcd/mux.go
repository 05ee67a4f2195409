package etcd

import "github.com/hquorum/hquorum/internal/base/debugpages"

var _ = debugpages.RemoveGRPC()
