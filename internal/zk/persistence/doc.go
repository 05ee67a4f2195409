// Package persistence reads and writes ZooKeeper's data directory: snapshots, and logs of the transactions that
// follow them.
//
// It promises that
//   - Read returns the tree that ZooKeeper would start with, or an error that names the file and the position.
//     It never silently skips a damaged snapshot, a damaged transaction or a missing log;
//   - ZooKeeper 3.4 to 3.9 can start from what Write writes, standalone or as an ensemble.
//
// Read expects the directory of a stopped server, or a copy of one. Archive and Tail also read that of a
// running server. The source of truth is ZooKeeper's package org.apache.zookeeper.server.persistence.
//
// A snapshot consists of "ZKSN", the version 2, the id -1, the tree (see package datatree) and a seal. A seal
// is the Adler-32 of all preceding bytes as a long, and the string "/". ZooKeeper 3.6 and later append the last
// zxid, the version 2, the tree's digest and another seal. A log consists of "ZKLG", the version, the id and
// the transactions. Each transaction is preceded by its Adler-32 and its length, and followed by the byte "B".
// The log may be padded with zeros.
package persistence
