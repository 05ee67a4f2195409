// Package session keeps the sessions of one server: it opens, resumes and expires them, and
// ends those of servers that are dead.
//
// It promises: ids are unique and positive; a session expires within milliseconds after its
// timeout has passed without a word, never before, and time in which the server serves nobody
// does not count; all the ephemeral znodes of a session go in one step, unless they are more than a
// record holds; a session that was resumed elsewhere, or has ended, loses its connection here.
//
// A session is a record in the tree, which says who keeps it, and an epoch, which rises when it
// moves. A request under another epoch is refused: the former owner of a session cannot write for
// it, nor expire it. Only the server that keeps a session judges its client's silence; no session
// ends by itself. A server is known to be alive by a key on a lease (Register), and takes itself
// for dead a second before the others do (Alive). When the key is gone, the others wait for the
// session's timeout from when they saw that, and then end it: so clients outlive an hour without
// any server. A client that dies with the server is not waited for as long (OpenInProcess).
//
// While the store is out of reach OpenReadOnly gives clients sessions to read with; Refresh
// starts the time of all sessions again when clients are let in.
//
// It asks: that Touch is called for every frame of a client and when requests
// are done that waited for the store; that Manager.OnSession hears what the
// replica's hook tells; that clients are sent away while Alive has an error; that none of its
// blocking methods (Open, Resume, End) is called while the replica is locked.
//
// Two goroutines, which Close ends: one expires, one gives signs of life. All methods are safe
// for concurrent use. Locks are taken in the order replica, Manager.
//
// The truth is ZooKeeper's Programmer's Guide ("ZooKeeper Sessions") and classes
// SessionTrackerImpl and ZooKeeperServer (reopenSession, submitRequest).
package session
