// Package ensemble tracks the servers of a ZooKeeper ensemble. It finds the leader, and detects which servers
// have stopped.
package ensemble
