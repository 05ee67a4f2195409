// Package tree implements ZooKeeper's semantics. Given a view of the tree, it turns a request into a
// transaction of the log, or into an error. It also defines how the changes of a transaction affect a znode.
//
// The package is pure: it uses no I/O, no clock and no goroutines. The same view and the same requests
// produce the same transactions and results, wherever the boundaries between batches fall.
//
// A Batch collects requests into the transactions of one record. The caller must keep the View unchanged
// while it fills a Batch. It must store the record directly after the state that the View shows, or else not
// store it and plan the requests again. Failures are then as reliable as successes. Only one goroutine may
// use a Batch.
//
// For the ephemeral znodes that Batch.Noted selects, a Batch also records who created them and why they were
// deleted. Batch.Registrations lists the znodes of HBase's active masters and region servers that the batch creates
// or deletes. The store has a key for each of those.
//
// The source of truth is ZooKeeper 3.9: the classes PrepRequestProcessor, DataTree, DataNode, CreateMode,
// EphemeralType and PathUtils, including the precedence of errors. There are three differences:
//   - A createTTL request with a mode that has no TTL fails with ErrBadArguments. ZooKeeper's server stops
//     with an uncaught exception.
//   - A client's deleteContainer needs the Delete permission on the parent. ZooKeeper requires none.
//   - A child counter that overflows continues with negative numbers, as ZooKeeper's guide says. ZooKeeper's
//     server stays at the highest number.
package tree
