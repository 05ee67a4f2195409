// Package memetcd gives a memstore.Server the face of etcd's own client, so that what
// takes an etcd client (election, concurrency.Election) can be tested together
// with shims on the same store, in the fake time of testing/synctest, and with the
// faults that the store's hooks inject.
//
// It promises etcd's semantics for what those use, and an error for the rest: Txn
// with compares of one key's create and mod revision, version, value and lease, for
// what is equal or greater; puts, deletes and reads of one key or a prefix, sorted and
// limited; watches of one key; leases. Follow tells every change of every key since
// the beginning.
//
// It asks that Etcd.Compact is called instead of the server's.
//
// Concurrency: everything is safe for concurrent use. An Etcd owns a goroutine that
// follows the server, a watch and a keepalive each one more, until their contexts
// end; Close waits for all.
//
// The truth is etcd's API documentation ("KV API guarantees", rpc.proto).
package memetcd
