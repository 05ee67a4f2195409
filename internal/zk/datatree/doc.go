// Package datatree implements the tree of znodes in ZooKeeper's own format: as a server stores it in snapshots,
// as a leader sends it to a joining server, and as transactions change it.
//
// It promises that
//   - a Tree that was read, and to which all later transactions were applied, equals the server's tree in every
//     field of every znode;
//   - Tree.Whole reports when the tree is consistent. ZooKeeper writes a snapshot while changes continue, so
//     the snapshot contains some later changes. Once the tree is whole, its Digest is the one that ZooKeeper
//     3.6 and later send with their transactions;
//   - a Tree with a Scope has the same znodes within that scope, and takes memory only for those;
//   - ZooKeeper 3.4 to 3.9 can read what Write writes.
//
// A Tree is not safe for concurrent use. The sources of truth are ZooKeeper's classes DataTree, SerializeUtils
// and DigestCalculator, and zookeeper.jute.
package datatree
