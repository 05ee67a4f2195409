// Package history records the changes to a server's tree in ZooKeeper's file format: snapshots, each followed by a log.
// Package replay reads them.
//
// The package guarantees that:
//   - a write to the tree never waits for the history's disk. Changes that cannot be written in time are
//     dropped, and a new snapshot is started after them;
//   - its memory is bounded, however large the tree is and however long the history is;
//   - if the tree is rolled back, as by a restore, the earlier files move to a directory of their own;
//   - files are deleted, oldest first, when they exceed the age or the size in Options. That happens with
//     each snapshot, which is due after some time however little is written. The last snapshot and its logs are
//     always kept.
//
// A Recorder is safe for concurrent use.
package history
