// Package replay shows a quorum as it was at a point in time. It reads a data directory in ZooKeeper's format,
// whose server may be stopped or running, and never changes it.
//
// It promises that
//   - Quorum shows the tree after the last transaction made by that time. It also replays the preceding hours,
//     with the time at which each change happened. If a WAL's replication position changed several times between
//     two other changes or calls of the sink's Ready, it may send only the last position;
//   - a query keeps only the znodes that it needs in memory, and ends when its context does. Only Tree keeps all;
//   - a time before the start of the files causes an error that says how far back they go;
//   - a damaged file is skipped if another file has the same data. Otherwise the error names it.
//
// A Quorum is safe for concurrent use.
package replay
