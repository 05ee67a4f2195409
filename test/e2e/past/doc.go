// Package past compares what hquorum reports about a past moment, from the files of ZooKeeper 3.9.6
// or 3.4.14, with what that ZooKeeper reported at the time.
//
// It has the same requirements as package peer.
package past
