// Package commit writes a server's changes to the log. It groups requests into batches, plans each batch against the
// replica, appends it as one record.Record, and applies that record to the replica. When several servers share a store,
// one of them, the writer, writes for all, and the others forward their requests to it.
//
// The package guarantees that:
//
//   - requests take effect in the order of Submit, and none takes effect twice;
//   - each request is answered exactly once, after the replica has applied it;
//   - an answer follows the events of its own and of earlier requests, and precedes those of later requests;
//   - an error in an answer was valid for the latest committed state.
//
// The caller must pass every Change from the store's Watch to Committer.Apply, which is the only caller of
// replica.Apply. Done functions must not block or submit.
//
// # One compare per batch
//
// A batch is one transaction. It compares record.HeadKey with the value that the replica has for it: the record.Head of
// the last record, which is never reused. So a record is either stored directly after the state on which it was
// planned, or not at all, and the same transaction can safely be sent again until the store reports its outcome. A
// batch that changes nothing sends only the compare, which proves that its errors are still valid.
//
// The next batch is planned on top of those in flight, and pace.next decides when it is sent. An early batch may
// overtake its predecessor, so its failure proves nothing: it is sent again, unchanged, once its predecessor is stored.
// The table applies to that attempt. If a batch can no longer be stored, neither can the later ones.
//
// From time to time a record also carries a page of the tree, and deletes the keys that the pages replace
// (replica.View.Checkpoint).
//
//	store error      what happens to the writes
//	nil              answered with their Results
//	ErrConflict      once the replica has caught up: answered if an earlier attempt was stored,
//	                 otherwise planned again
//	ErrTooLarge      retried in batches of half the size; a single write gets Result.Err tree.ErrTooLarge
//	ErrNoSpace,      ended with that error as their Err
//	ErrClosed,
//	ErrInvalid
//	any other        the same transaction is sent again
//
// A write that waits longer than Options.Timeout, while no other write completes, ends with an Err: ErrUnknown if it is
// in flight, otherwise ErrUnavailable. This is never a ZooKeeper error code, because SYSTEMERROR would make HBase's
// servers abort. Clients lose their connection instead, and retry. The write's session is then blocked: every later
// write with the same epoch is rejected, so that a client's writes take effect in order or not at all. Moving the
// session to its next epoch (tree.MoveSession) unblocks it. The timeout starts again after a conflict, and when this
// server stops forwarding to a writer.
//
// If the replica rejects a record that this server has stored, the Committer calls Options.Diverged.
//
// # The writer
//
// A record names its writer and the address at which the writer accepts requests. A term is an unbroken run of records
// from one writer. A Committer with a Relay forwards either all of its writes to the writer, or none. Their outcomes,
// including errors, arrive with the log. A term ends when another server writes a record. The former writer will never
// complete its unfinished requests, so they are forwarded or planned again.
//
// A server takes over by writing a record. It does so when the writer is unreachable, has exited, or makes no progress
// although the store answers, and when Options.ShouldWrite has returned true for several seconds. There is no election,
// and no guarantee depends on which server writes. Servers that cannot reach each other each write for themselves. A
// server that keeps losing conflicts asks the others for a turn (record.TurnKey).
//
// # Concurrency
//
// One of a Committer's goroutines plans, forwards and applies, and the others wait for the store. Close stops them.
// Submit blocks once QueueSize writes are waiting. All methods are safe for concurrent use.
//
// The sources of truth are ZooKeeper's PrepRequestProcessor, which plans against outstanding changes, and
// SyncRequestProcessor, which groups writes.
package commit
