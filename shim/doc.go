// Package shim is a server that speaks ZooKeeper's protocol and keeps its tree of znodes in a
// store.Store: in etcd (package store/etcd) or in memory (package store/mem). A Go program embeds it:
//
//	b, err := backend.Embedded(ctx, backend.EmbeddedConfig{Dir: "data"})
//	st, err := etcd.New(b.Conn, etcd.Options{Prefix: "/hquorum/"})
//	srv, err := shim.New(ctx, shim.Config{}, st)
//	go srv.Serve(listener)   // clients over the network (ServeTLS, ServeBoth), and
//	nc, err := srv.Dial(ctx) // clients in this process: a net.Conn
//	...
//	srv.Drain(ctx)           // or at once:
//	srv.Close(); st.Close(); b.Close()
//
// It promises what docs/guarantees.md says. While the store is out of reach
// (Health says so) the server delays its answers for up to five ticks. Then it
// disconnects and refuses clients, so that they go to another server. It recovers
// by itself. Nothing that a client sends makes it stop.
//
// It asks for a store.Store that nobody else in this process uses, and closes it
// never. Several processes may share what is behind it.
//
// A tree that is stored in the format of build 70f9f03, with a key for each znode, is
// converted by New, once no server of that release is heard any more.
//
// A Server is safe for concurrent use. Close ends all goroutines that it has started, and waits for
// them.
package shim
