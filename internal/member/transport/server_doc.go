// Package peerserver serves a member's peer port. It opens before etcd starts, and answers greetings from then on. etcd
// has no listener of its own, so every request to it passes this package, which decides who may connect.
//
// A Server is safe for concurrent use.
package transport
