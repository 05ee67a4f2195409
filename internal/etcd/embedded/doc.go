// Package embedded runs an etcd inside this process, without any listener, and does its housekeeping.
//
// A panic or a fatal error of etcd ends only the goroutine that has it, and the Server counts as crashed. A read
// returns when its context ends, even if the disk hangs. All methods of a Server are safe for concurrent use, and Close
// may be called once.
//
// etcd does not promise its server's Go interface, its log messages, or how raft takes a message that no member has
// sent. This package and package files are the only ones that may depend on such things: see docs/etcd-upgrade.md.
package embedded
