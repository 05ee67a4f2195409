// Package founding decides whether a server founds a quorum, joins one, or waits. It bases the decision on the other
// servers' replies to a greeting. It does no I/O: package life sends the greetings, and acts on the decision.
//
// At most one quorum serves for one list of members, whatever the order of starts, crashes, lost disks and
// partitions. The package's test explores those orders.
//
// A server with data must also show that it belongs: that it lists its quorum (Strayed), that it is the only one with
// its ID, and that its past is the quorum's (Judge). See docs/adr/0023-data-must-belong-to-its-quorum.md.
//
// The caller must act on a Step only after it has greeted the others again and got an equal Step. A quorum's identity
// is etcd's cluster ID, which is derived from a random token. See docs/adr/0020-a-quorum-is-founded-once.md.
package bootstrap
