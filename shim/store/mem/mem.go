// Package mem keeps a server's znodes in memory, for tests and for programs that need no durability:
//
//	server, err := shim.New(ctx, shim.Config{}, mem.New())
//
// It behaves like package etcd's store, but its data ends with the process.
package mem

import (
	"github.com/hquorum/hquorum/internal/storage/memstore"
	"github.com/hquorum/hquorum/shim/store"
)

// New returns an empty store. It is safe for concurrent use.
func New() store.Store { return memstore.New() }
