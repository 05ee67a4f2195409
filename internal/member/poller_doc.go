// Package poll finds out once a second how the other servers of a quorum fare. `hquorum quorum`, `member list`, the
// doctor and the dashboard all read its Members.
//
// A round greets each member at its peer port. It needs no majority. A Poller is safe for concurrent use.
package member
