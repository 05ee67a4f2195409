// Package commit takes the writes of a server to the log: it gathers requests into batches,
// plans each batch against the replica, appends it as one record.Record, and brings that to the
// replica. Of the servers that share a store one writes for all, and the others forward their
// requests to it.
//
// It promises: requests take effect in the order of Submit; each is answered exactly once, after
// the replica has applied it, behind the events that it and those before it cause and before the
// events of those behind it; an error that a request is answered with was true of the latest
// committed state; nothing is done twice.
//
// It asks: that every Change of the store's Watch is passed to Committer.Apply, the only caller
// of replica.Apply; that Done functions neither block nor submit.
//
// # The one compare
//
// A batch is one transaction, which compares record.HeadKey with what the replica shows there:
// the record.Head of the last record, unlike any other that ever was. So a record lands directly
// behind the tree that it was planned on, or never, and the same transaction may be sent again
// until the store says what became of it. A batch that changes nothing is only compared: then
// its errors are true.
//
// One batch is under way at a time. The next one is planned meanwhile on the outcome of the
// first, and leaves as soon as that has landed, before the first is answered. Now and then a
// record carries a page of the tree, and the deletion of what the pages replace
// (replica.View.Checkpoint).
//
//	store error      writes
//	nil              answered with their Results
//	ErrConflict      when the replica has caught up: answered if an earlier copy has landed,
//	                 else planned again
//	ErrTooLarge      half of them at once; a lone one: Result.Err tree.ErrTooLarge
//	ErrNoSpace,      the same Err
//	ErrClosed,
//	ErrInvalid
//	any other        the same transaction is sent again
//
// A write that waits for longer than Options.Timeout, while no other gets on either, ends with
// an Err: ErrUnknown if it is under way, else ErrUnavailable. It is never a ZooKeeper error code:
// clients lose their connection and retry, where a SYSTEMERROR would make HBase's servers abort.
// The session of such a write is blocked: every later write under the same epoch is refused, so that
// a client's writes are done in order or not at all. Moving the session to its next epoch
// (tree.MoveSession) ends that.
//
// If the replica refuses a record that this server has stored, Options.Diverged is called.
//
// # One writes for all
//
// A record names its writer, and the address where that takes requests. A term is an unbroken
// run of one writer's records. A Committer with a Relay forwards all its writes to that writer, or
// none. Their outcomes, errors included, come with the log. When another server has written, the
// term is over: what it was asked and has not done it never will, and that is forwarded or
// planned anew.
//
// To take over is to write a record. A server does so when the writer cannot be reached, has
// ended, or does nothing while the store answers, and when Options.Prefers has said so for some
// seconds. Nobody is elected, and nothing that is promised depends on who writes. Servers that
// cannot reach each other write each for itself; one that loses again and again asks the others
// for a turn (record.TurnKey).
//
// # Concurrency
//
// Two goroutines, which Close ends: one plans, forwards and applies, the other waits for the store.
// QueueSize writes may wait; then Submit blocks. All methods are safe for concurrent use.
//
// The truth is ZooKeeper's PrepRequestProcessor, which plans against outstanding changes, and
// SyncRequestProcessor, which groups.
package commit
