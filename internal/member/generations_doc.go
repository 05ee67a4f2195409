// Package lineage keeps the generations of a quorum in its etcd. They tell a member that was away from one whose
// data contradicts the others': see bootstrap.Past.
//
// A generationTracker is safe for concurrent use. Its Past never waits for the disk, and is always a state that the member's data
// has really been in.
package member
