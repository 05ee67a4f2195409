// Package relay carries writes from a server to the writer (record.Head), the server that writes for all that share its
// store. The outcomes of the writes arrive with the log.
//
// The writer accepts a connection's writes in the order in which they were sent, and only during the term for which the
// connection was opened. The dialing server reaches only the writer that it asked for.
//
// Connections use TLS 1.3. Members of a quorum with embedded etcd present the certificates of their peer ports
// (Members), so a new shared secret locks out everybody who had the old one. Other servers present a key that is
// derived from a secret in the store (record.Secret). Members do not accept that key. Someone who learns a secret later
// cannot decrypt earlier traffic.
//
// A frame without writes announces that its sender serves clients, which Server.Followers counts. The writer sends
// empty frames as heartbeats.
//
// This package does not decide whether a write is allowed: the writer plans it like any other.
//
// A frame has at most 256 MiB, and a Server accepts at most 64 connections. Each accepted connection has two goroutines
// and each Link has one, which Close stops. Server and Dialer are safe for concurrent use. A Link must be used by one
// goroutine only.
//
// The sources of truth are ZooKeeper's Learner and LearnerHandler, which forward requests to the leader in session
// order.
package relay
