// Package peerstatus keeps each server of a quorum informed about the others, so that any server can answer for the
// whole quorum.
//
// Every server posts an announcement with its name and address, and answers requests at that address. The requests
// share the port and the authentication of forwarded writes. Once a second, each server polls the others for their
// status reports. That needs no majority, and works with both an embedded and an external etcd. The leader writes the
// quorum's events to an event log in the store, so that all members show the same list.
//
// In each round, a member also asks the others to confirm its tree. It counts as up only if they do, and stops serving
// while they contradict it.
//
// A Collector is safe for concurrent use.
package peerstatus
