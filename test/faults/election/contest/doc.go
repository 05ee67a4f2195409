// Package contest lets candidates of both kinds contend for the office of an HBase
// cluster's active master, while everything goes wrong around them, and writes down
// what package judge judges.
//
// Candidates are package election's, with or without Run, and such as HBase's own master is one: a
// go-zookeeper client that takes HMaster's steps (blockUntilBecomingActiveMaster).
// They are connected, by connections that can be frozen and cut, to several shims
// in this process, whose ways to the store can be cut. The store is a Ground:
// Memory in the fake time of testing/synctest, or Cluster, real etcd processes. The
// simulation (internal/testkit/sim) has only the former, so that contests are not part of it.
//
// What goes wrong, by a seed: candidates are killed (their connections end without
// a word), paused beyond their session timeout, cut off for a moment; shims are
// killed, and parted from the store; the store gets a new leader, forgets its
// history, loses requests and answers; a third party deletes the master's znode, or
// puts another in its place in one request, with data that mean nothing.
//
// An Arena owns all goroutines it starts; Run returns when they have ended.
package contest
