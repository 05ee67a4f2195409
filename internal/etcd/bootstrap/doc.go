// Package bootstrap decides whether a server bootstraps a new quorum, joins one, or waits. It bases the decision on the
// handshakes that the other servers return when they are probed. It does no I/O: package member sends the probes, and
// acts on the decision.
//
// At most one quorum serves for one list of members, whatever the order of starts, crashes, lost disks and partitions.
// The package's tests explore those orders.
//
// A server with data must also prove that the data belongs to the quorum: that its member list names that quorum
// (ListMismatch), that it is the only server with its ID, and that its past is the quorum's (Evaluate). See
// docs/design/members.md#cloned-and-restored-disks.
//
// The caller must act on a Step only after it has probed the others again and got an equal Step. A quorum's identity is
// etcd's cluster ID, which is derived from a random token. See docs/design/members.md#forming-a-quorum.
package bootstrap
