// Package backend starts an embedded etcd, or connects to an external one. It is the public package of that name,
// with all that hquorum's own server and commands need besides: Check tells beforehand what Open would find, and
// Manage talks to a running server through its socket.
//
// It promises: a Backend that answers when its constructor returns, and errors
// of one line that say what to do. What an etcd cannot do is found out at the
// start, and worked around or refused, never met later.
//
// An embedded etcd alone opens no port at all, a member only its peer port. It
// keeps everything under one directory and holds that directory's lock; it syncs
// every write, so that kill -9 and a power cut lose nothing that was acknowledged;
// it drops its own history (what is older than a few seconds, when the database
// has grown by half), defragments its file and lifts the alarm of a full one by
// itself. A member that joins promotes itself when it is in sync; one that was
// removed stops, and Err says so. Its KV.Txn takes a key in two ops, which package
// shim/store/etcd never sends.
//
// Verify finds damaged data. A damaged member stops, and a leader with a slow disk hands over to a
// member whose disk is much faster.
//
// An external etcd is only ever used through its client port. Its auth and members stay as they
// are. Its history is compacted only if hquorum's own revisions fill its quota.
//
// It asks: Close after the stores made from Conn are closed. Whoever embeds an
// etcd watches Done: the server can stop by itself, for example on a full disk.
//
// Concurrency: a Backend's fields are constant and its methods safe for concurrent
// use; Close may be called once, and waits for all goroutines.
//
// This package only converts between its own types and those of the packages in
// internal/etcd and internal/member, which do the work: see docs/flow.md.
//
// Source of truth: etcd's embed package and its operations guide;
// for PD, what it was measured to do (docs/etcd.md).
package backend
