// Package backend starts an embedded etcd, or connects to an external one. It implements the public package of the same
// name, and adds what hquorum's own server and commands need: Check reports in advance what Open would find, and Manage
// talks to a running server through the Unix socket in its data directory.
//
// A Backend is ready for requests when its constructor returns. Errors have one line, and include advice. If an etcd
// lacks a capability, that is detected at the start, and then worked around or refused, so it never causes a failure
// later.
//
// A single embedded etcd opens no port, and a cluster member opens only its peer port. An embedded etcd keeps
// everything under one directory, and holds that directory's lock. It syncs every write, so kill -9 or a power cut
// loses nothing that was acknowledged. It maintains itself: whenever the database has grown by half, it compacts
// revisions that are older than a few seconds. It also defragments its file, and clears the NOSPACE alarm. A member
// that joins promotes itself once it has caught up. A member that was removed stops, and Err reports that. Its KV.Txn
// accepts the same key in two operations, which package shim/store/etcd never sends.
//
// Verify finds damaged data. A damaged member stops, and a leader with a slow disk transfers the leadership to a member
// whose disk is much faster.
//
// An external etcd is used only through its client port. Its authentication settings and its members are never changed.
// Its history is compacted only if hquorum's own revisions fill its quota.
//
// The caller must close the stores that use Conn before it calls Close. With an embedded etcd, it must also watch Done,
// because the server can stop by itself, for example on a full disk.
//
// A Backend's fields are constant, and its methods are safe for concurrent use. Close may be called once, and waits for
// all goroutines.
//
// The packages in internal/etcd and internal/member do the work, and this package converts between their types and its
// own: see docs/design/README.md. Its references are etcd's embed package and operations guide. For PD, it relies on
// measured behaviour (docs/etcd.md).
package backend
