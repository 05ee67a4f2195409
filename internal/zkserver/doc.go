// Package zkserver is the server that speaks ZooKeeper's protocol and keeps its tree in a store.Store. It connects the
// packages below it, and docs/design/requests.md follows a request through them. The public package shim wraps it, and
// documents its guarantees.
//
// To read it, begin with server.go, which starts and stops a Server, and state.go, which decides whether clients are
// served. Most other files hold one mechanism that runs in the background or reports on the tree.
//
// New converts a tree of storage format 1, which has a key for each znode.
//
// A Server is safe for concurrent use. Close ends its goroutines, and waits for them.
package zkserver
