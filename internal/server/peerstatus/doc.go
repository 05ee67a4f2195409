// Package census keeps each server of a quorum informed about the others, so that any server can answer for the whole
// quorum.
//
// Every server posts a note with its name and address, and answers requests at that address. It uses the port for
// forwarded writes, and authenticates as they do. Once a second, it asks the other servers for their
// reports. That needs no majority, and works with both an embedded and an external etcd. The leader writes the
// quorum's events to the store, so that all members show the same list, the story.
//
// A Collector is safe for concurrent use.
//
// In each round a member also has the others confirm its tree. It counts as up only if they do, and stops serving
// while they contradict it.
package peerstatus
