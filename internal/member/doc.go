// Package life takes a server with an embedded etcd from its data directory to an etcd that serves, and decides when it
// stops or replaces itself. life.go has that state machine. Its decisions are pure functions in package founding.
//
// A Server that Start has returned answers requests, and says why if it stops. Its methods are safe for concurrent use,
// and Close may be called once.
package member
