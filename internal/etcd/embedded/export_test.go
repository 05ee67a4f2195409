package embedded

import (
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	etcdbackend "go.etcd.io/etcd/server/v3/storage/backend"
)

// DatabaseOf returns the database of the server whose client kv is.
func DatabaseOf(kv pb.KVClient) etcdbackend.Backend { return kv.(*direct).server.Backend() }
