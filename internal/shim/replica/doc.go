// Package replica holds the whole tree in memory, as it is behind the last record of the log that
// was applied, and serves every read from it.
//
// It promises: records are applied in the order of the log, each once and as a whole; the events
// of a transaction fire before its Answer, and that is called before the events of the next one;
// the last zxid never falls, unless the store was restored. The same records give the same tree
// and the same events, whichever server wrote them. After a gap (the store compacted what was
// missed) Load compares and fires what can be known to have happened: it invents nothing, and
// loses only what left no trace, such as a znode that was made and removed within the gap (its
// parent's children event is fired).
//
// It asks: one caller at a time passes the changes of the store, none left out. Hooks and Answer
// run while the replica is locked for writing: they must be short, must not block, and must not
// call View, Load, Apply or Wait. Revision, Loaded, Zxid and Turns are theirs to call.
//
// Everything is safe for concurrent use. What a View returns is valid until the function given
// to Replica.View ends, with two exceptions: *tree.Node and *record.Session values stay valid and
// never change, and slices of names are the caller's.
//
// # Pages
//
// A start need not read the whole log: pages hold the tree, part by part, each as it was behind
// some record. Load takes the newest page of each part, and then the records, of which it does only
// what the pages lack. Every server notes which part lacks what, since any may be the next to
// write. Once the log is longer than Sizes says, records carry pages, one each, and that first
// which has waited longest (View.Checkpoint). Records older than what any page lacks are deleted,
// and so are pages of which nothing counts any more.
//
// # The digest
//
// The digest is the sum of the hashes of all znodes, and is kept up to date with each change. Servers
// that have applied the same records have the same digest, whichever pages they started from.
//
// # Quotas
//
// What counts against a quota is kept up to date with each change, and is what a count of the
// tree finds; Node shows it as the data of zookeeper_stats, whatever is stored there. It costs
// nothing where there is no quota. Making one costs a walk through what is below it.
//
// # What cannot be read
//
// Load serves no half of a tree: a page or record that cannot be read, or a record that is missing,
// is record.ErrDamaged. A znode without a parent, and a change that does not fit the tree, which no server
// writes, are logged and left out. ReadFormat1 reads a tree of format 1, which has a key for each
// znode, and makes do without a record that it cannot read.
//
// The truth is ZooKeeper's class DataTree.
package replica
