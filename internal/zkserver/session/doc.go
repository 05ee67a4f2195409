// Package session keeps the sessions of one server. It opens, resumes and expires them, and ends the sessions
// of dead servers.
//
// # Guarantees
//
//   - Session ids are unique and positive.
//   - A session expires within milliseconds after its client has been silent for the timeout, and never
//     earlier unless package crash ends it. An outage does not count, and short stalls count only once they add up
//     to the timeout. A server that has stepped aside excuses less (SetSteppedAside).
//   - All ephemeral znodes of a session are deleted in one step. If they do not fit into one record, the session is
//     first marked as ending, which its client sees as expired. The steps follow at once. If they stall, another
//     server continues.
//   - A session that has ended, or was resumed on another server, loses its connection here.
//   - The close of a short session that has only read is answered before it is stored (EndShort). Such a session can be
//     resumed afterwards only if its server dies or cannot write in that moment.
//
// # Ownership
//
// A session is a record in the tree. It names the server that keeps the session, and holds an epoch that
// rises when the session moves. A request with another epoch is refused, so a former owner can neither write
// for the session nor expire it. Only the server that keeps a session decides that its client is silent. No
// session ends by itself.
//
// A server shows that it is alive with a key on a lease (Register). It considers itself dead shortly
// before the others do (Alive). When the others see that the key is gone, they wait for each session's
// timeout and then end the session, even if the server has returned without hearing the client. Sessions
// therefore survive even an hour in which no server runs. The wait is shorter for a client that dies with its
// server (OpenInProcess).
//
// While the store is unreachable, OpenReadOnly gives clients sessions for reading. Refresh restarts the
// timeouts of all sessions when clients are admitted again.
//
// # Requirements
//
//   - Call Touch for every frame from a client, and when requests that waited for the store are done.
//   - Call Manager.OnSession from the replica's hook.
//   - Answer a request only when Leased covers its arrival, and after Reclaim if Registration has changed.
//   - Do not call a blocking method (Open, Resume, End) while the replica is locked.
//
// # Concurrency
//
// A Manager's goroutines expire sessions and renew the lease, until Close. All
// methods are safe for concurrent use. The lock order is replica, Manager.
//
// The source of truth is ZooKeeper's Programmer's Guide ("ZooKeeper Sessions"), and the classes
// SessionTrackerImpl and ZooKeeperServer (reopenSession, submitRequest).
package session
