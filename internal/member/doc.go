// Package member runs a server's embedded etcd, alone or as a member of a quorum. It takes the server from its data
// directory to an etcd that serves, and decides when the server stops or replaces its data. lifecycle.go has that state
// machine. Its decisions are pure functions in package bootstrap.
//
// While etcd serves, this package polls the other members, changes the membership, hands leadership over, speeds
// elections up, times the disks, and checks the integrity of the data.
//
// A Server that Start has returned serves requests, and its Err method explains why it has stopped. Its methods are
// safe for concurrent use, and Close may be called once.
package member
