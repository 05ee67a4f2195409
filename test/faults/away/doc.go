// Package away shows what clients of hquorum meet when etcd is gone, and when one
// of several hquorum servers is: nobody hangs, nothing is lost that need not be, and
// all comes back by itself.
//
// It promises to test the program as an operator runs it: hquorum, etcd and the Java
// client are processes of their own, on loopback; what breaks, breaks by signals and
// by a link between hquorum and etcd that can be cut in two ways.
//
// It asks: what package test/harness/peer asks.
//
// Source of truth: docs/guarantees.md, and for what read-only clients get ZooKeeper's
// ReadOnlyZooKeeperServer.
package away
