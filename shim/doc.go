// Package shim is a server that speaks ZooKeeper's protocol. It keeps its znodes in etcd (package store/etcd), or in
// memory (package store/mem):
//
//	db, err := backend.Embedded(ctx, backend.EmbeddedConfig{Dir: "data"})
//	store, err := etcd.New(db.Conn, etcd.Options{Prefix: "/hquorum/"})
//	server, err := shim.New(ctx, shim.Config{}, store)
//	go server.Serve(listener)     // for clients on the network
//	conn, err := server.Dial(ctx) // for a client in this process
//
// Close the server, the store and the backend in that order. Package hquorum does all of this in one call, and adds
// what the server should know about HBase.
//
// docs/guarantees.md says what clients can rely on. While the store is unreachable, the server delays its answers for
// up to five ticks. Then it disconnects its clients, so that they try another server. It recovers by itself.
//
// Each server needs a store.Store of its own, but several servers may share one etcd. A Server is safe for concurrent
// use.
package shim
