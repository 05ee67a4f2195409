// Package reconfig changes who the members of a quorum are: it admits, promotes, moves and removes them.
//
// A new member is a learner until it has all data, and never gets a former member's ID. No change costs the quorum its
// majority or its TLS. All methods are safe for concurrent use.
package member
