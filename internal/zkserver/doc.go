// Package shim is the server that speaks ZooKeeper's protocol, and keeps its tree in a store.Store. It joins the
// packages below it: docs/flow.md follows a request through them. The public package shim is its front, and says what
// it promises.
//
// New converts a tree of format 1, which has a key for each znode.
//
// A Server is safe for concurrent use. Close ends its goroutines, and waits for them.
package zkserver
