// Package move tests moves from ZooKeeper to hquorum and back while clients hold sessions.
//
// It has the same requirements as package peer.
package move
