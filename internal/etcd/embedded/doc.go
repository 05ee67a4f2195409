// Package embedded runs an etcd inside this process, without any listener, and does its housekeeping.
//
// A panic or a fatal error in etcd ends only the goroutine in which it occurs, and the Server counts as crashed. A read
// returns when its context ends, even if the disk hangs. All methods of a Server are safe for concurrent use, and Close
// may be called once.
//
// etcd makes no compatibility promise for its server's Go interface, its log messages, or how raft handles a message
// that no member has sent. This package and package files are the only ones that may depend on such things: see
// docs/design/testing.md#upgrading-the-embedded-etcd.
package embedded
