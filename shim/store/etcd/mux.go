package etcd

import "github.com/hquorum/hquorum/internal/base/debugpages"

// Importing gRPC registers debug pages on the default mux, which a program that imports this package may serve.
var _ = debugpages.RemoveGRPC()
