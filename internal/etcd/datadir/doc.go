// Package datadir looks after the data directory of a server with an embedded etcd: its lock, whether it is empty or
// has lost its data, whether its disk will do, and setting damaged data aside.
//
// It never deletes data that a client has written, and never lets a directory that has lost its data pass for a new
// one. Whoever changes a directory must hold its Lock.
package datadir
