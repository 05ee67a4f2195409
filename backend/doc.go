// Package backend provides the etcd in which hquorum keeps its data. Embedded starts one in this process:
//
//	db, err := backend.Embedded(ctx, backend.EmbeddedConfig{Dir: "data"})
//	defer db.Close()
//	store, err := etcd.New(db.Conn, etcd.Options{Prefix: "/hquorum/"}) // for shim.New
//
// External connects to an etcd cluster of your own, or to TiKV's PD:
//
//	db, err := backend.External(ctx, backend.ExternalConfig{Endpoints: []string{"etcd1:2379"}})
//
// Both return once etcd answers, and db.Client is then an ordinary etcd client. Close the stores before the backend.
// Package hquorum does all of this in one call.
//
// An embedded etcd has no client port. It opens a peer port only as a Member of a quorum. It locks its directory,
// syncs every write, and compacts and defragments its database by itself. It can stop, for example when its disk is
// full, so watch Backend.Done.
//
// An external etcd is used only through its client port, and its users and members are never changed. External
// refuses one that is too old, or whose limits are too low: see docs/etcd.md.
//
// A Backend is safe for concurrent use.
package backend
