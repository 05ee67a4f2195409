// Package quorum is one session of a Go program at a quorum that speaks
// ZooKeeper's protocol: hquorum in the same process or elsewhere, or ZooKeeper.
// It has what takes part in an HBase cluster needs, in the types of go-zookeeper:
//
//	s, err := quorum.Connect(ctx, quorum.Options{Dial: server.Dial}) // a shim.Server, no socket
//	s, err := quorum.Connect(ctx, quorum.Options{Servers: []string{"zk1:2181", "zk2:2181"}})
//
// It promises that
//   - a Session is one session: when it has ended, it stays ended, and no request
//     is ever sent in the name of another. Context says so, and why;
//   - Timeout is what the server granted, not what was asked for;
//   - every call ends with its context. The request may still be carried out then, as
//     after ErrDisconnected; Sync waits until that is decided;
//   - no request waits in a queue for the next connection, or is sent again: a call
//     waits for a connection first, and says why there was none if its context ends;
//   - a znode is watched once, however many wait for its change.
//
// It asks for Close, which ends the session at the quorum in order, so that its
// ephemeral znodes are gone at once.
//
// A Session is safe for concurrent use. It owns one goroutine that connects and reads,
// two beside it while there is a connection or for each server that it tries, and one that
// waits for the end; Close waits for all of them.
//
// Hosts and Steady are for programs that use go-zookeeper's own client.
//
// The truth is ZooKeeper's Programmer's Guide ("ZooKeeper Sessions", "ZooKeeper
// Watches").
package quorum
