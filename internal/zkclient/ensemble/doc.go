// Package ensemble tracks the servers of a ZooKeeper ensemble. It reads their configuration, finds the leader and logs
// in to its quorum port, and detects which servers have stopped.
package ensemble
