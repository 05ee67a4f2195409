// Package replica holds the whole tree in memory, as of the last applied record of the log, and serves all reads.
//
// The package guarantees that:
//
//   - records are applied in log order, each exactly once and atomically;
//   - the events of a transaction fire before its Answer, which is called before the events of the next one;
//   - the last zxid never decreases, unless the store was restored;
//   - the same records produce the same tree and the same events, no matter which server wrote them.
//
// If the store has compacted records that the replica missed, Load compares the old tree with the new one and fires
// the events that it can infer. It invents none, and misses only changes that left no trace, such as a znode that was
// created and deleted during the gap. Even then it fires the parent's children event.
//
// The caller must pass every change of the store, from one goroutine at a time. Hooks and Answer functions run under
// the replica's write lock: they must be short, must not block, and must not call View, Load, Apply or Wait. They may
// call Revision, Zxid and Turns.
//
// All methods are safe for concurrent use. Values that a View returns are valid only until the function passed to
// Replica.View returns, with two exceptions: *tree.Node and *record.Session values are immutable and stay valid, and
// slices of names belong to the caller.
//
// # Pages
//
// Pages spare a starting server from reading the whole log. Each page holds a part of the tree as it was after some
// record. Load reads the newest page of each part, and then replays only those changes from the log that the pages
// lack. Every server tracks which changes each page lacks, because any server may become the writer. Once the log is
// longer than Sizes allows, records carry one page each, beginning with the part that has been out of date longest
// (View.Checkpoint). A record is deleted when the pages contain all its changes, and a page when newer pages have
// replaced all of it.
//
// # The digest
//
// The digest is the sum of the hashes of all znodes, and is updated with each change. Servers that have applied the
// same records have the same digest, no matter which pages they started from.
//
// # Quotas
//
// The usage of each subtree is updated with each change, and always equals what a count would find. View.Node returns
// that of a quota as the data of zookeeper_stats, regardless of what is stored there.
//
// # Damaged data
//
// Load never serves a partial tree: an unreadable page or record, or a missing record, results in record.ErrDamaged. A
// znode without a parent and a change that does not fit the tree are logged and skipped. No server writes either.
// ReadFormat1 reads a tree in format 1, which has one key per znode, and tolerates values that it cannot decode.
// ConvertFormat1 converts such a store to the current format.
//
// The source of truth is ZooKeeper's class DataTree.
package replica
