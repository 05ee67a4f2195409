// Package conn serves client connections. It performs the handshake, reads requests, and sends replies and
// events in the order that ZooKeeper guarantees. A Hub holds all connections of a server.
//
// # Guarantees
//
//   - Requests are answered in order. Only auth and sasl are answered at once, as in ZooKeeper.
//   - A read sees the client's earlier writes, including those of its previous connection.
//   - An event is sent before any reply that could show its change.
//   - A write with an unknown outcome closes the connection.
//   - No input causes a panic, and memory for a frame is not allocated before its bytes arrive.
//   - A slow client delays no other. A client that does not read its events is disconnected. If it does not
//     read its replies, the server stops reading its requests.
//
// # Requirements
//
// The caller provides the parts in Options. The watch.Manager must be created with Frame, and fired under the
// replica's lock. Sessions must be bound to a Conn. Outbox.Flush must be called after Done functions and
// events.
//
// # Goroutines
//
// Each connection has one goroutine, the reader. It splits the input into frames, submits writes to the
// committer, and answers reads from a view of the replica. A whole burst of reads takes one view and one
// write to the socket. The reader appends a reply while it holds the view, so that no later event can
// overtake the reply.
//
// The goroutine that changes the replica appends events and the replies to writes, which therefore are in the
// order of the changes. The connection then waits in the Outbox, at most once, for Outbox.Flush or for a
// flusher. Up to maxFlushers flushers run while there is work. They and Flush write only as much as the
// socket accepts without blocking. If the socket is full, or has no non-blocking write (net.Pipe, or a type
// that wraps a socket), the connection starts a goroutine that waits for it.
//
// # TLS
//
// On a Secure or Either listener, the reader first performs the TLS handshake. The number of concurrent
// handshakes is limited, and the slowest is dropped first. A client certificate becomes an identity. After
// the handshake, data goes through TLS, but deadlines and Close still apply to the underlying socket.
//
// # Guard
//
// If Options.Guard is set, the reader calls it for each write, with a view of the replica. If the guard
// refuses while earlier writes of the session are in flight, the reader waits for them and calls it again.
// The refusal is sent after their replies. The guard does not see other clients' writes in flight.
//
// # Throttling
//
// With Options.Throttle, the writes of all connections take turns, large requests are counted until they are
// answered, and the rate at which clients get sessions is limited. The reader waits for its write's turn, and
// the write counts as outstanding meanwhile. Reads need no turn.
//
// # Read-only clients
//
// While the Hub is suspended because the store is unreachable, a client that accepts a read-only server may
// read from the replica (Options.ReadOnly). It uses its own session, which is not bound to the connection, or
// a session that no server keeps. Its connection does not wait for the session's writes in flight. The
// connection ends when its own timeout passes, or when the Hub serves again.
//
// # Invariants
//
// Hub.mu guards a Hub's state and its tables of connections:
//
//   - Hub.conns holds each connection from its admission until its reader ends. Hub.from counts those that are within
//     the limits, and Hub.reserved holds those beyond them. In-process connections are in neither.
//   - The state alternates between serving and suspended. From retired or draining it never returns to those, and
//     closed is final.
//
// In a Conn:
//
//   - Only the reader changes in, session, registration, burst and pending. bound is a copy of session for other
//     goroutines. It is nil until the handshake, and keeps the first epoch when the session is reclaimed.
//   - Any goroutine may call abort. Only the first call has an effect: it sets why, and then cancels ctx.
//   - All connections of a session share one outstanding, so a new connection waits for the writes of the previous
//     one. Read-only connections are the exception.
//
// # Limits and locks
//
//   - At maxOutstanding outstanding writes, the reader waits.
//   - At outBurst bytes of its own replies, the reader sends them before it continues.
//   - At Options.MaxQueued bytes of frames from other goroutines, the client is disconnected.
//   - When the budget for all clients that do not read is used up, the one furthest behind is disconnected.
//   - The Outbox holds each connection at most once.
//   - At maxTraffic entries, a list of Traffic evicts its oldest.
//
// The lock order is replica, session.Manager, stats, outstanding, output. The locks of budget, Outbox, Hub, traffic,
// throttle, counters, bucket and handshakes are never held while another lock is taken.
//
// # Differences from ZooKeeper
//
//   - A client whose lastZxidSeen is ahead of the server is held for up to 2 s before it is refused.
//   - reconfig is answered with UNIMPLEMENTED.
//   - So is createSession after the handshake, which ZooKeeper accepts. Like any unknown opcode, it closes
//     the connection.
//   - setWatches with a null list is refused as a whole.
//   - A request that is too large for the store fails with BADARGUMENTS.
//
// The source of truth is ZooKeeper 3.9: the classes NIOServerCnxn, NettyServerCnxnFactory, ZooKeeperServer
// (processConnectRequest, processPacket), FinalRequestProcessor, ReadOnlyZooKeeperServer and
// UnimplementedRequestProcessor, and the Programmer's Guide ("Consistency Guarantees", "ZooKeeper Watches").
package conn
