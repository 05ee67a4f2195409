// Package hosts chooses the server of a quorum that a client talks to. All of hquorum's clients use it.
//
// A Search tries the servers in a random order, and the one that the client has just left last. Each address of a name
// counts as a server. A server that is silent keeps its chance, but after a head start the next one is tried too. So a
// hung server costs only that head start, and a slow quorum gets all the time that it needs.
//
// A dial function always gets the name that the user gave, which TLS and Kerberos check. If it connects with Dial, the
// context selects one address of that name. Any other function, such as a proxy's, resolves the name by itself.
//
// Everything is safe for concurrent use, and no goroutine outlives its call. The sources of truth are ZooKeeper's
// StaticHostProvider, and RFC 8305 for the head start.
package hosts
