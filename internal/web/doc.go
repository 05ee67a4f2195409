// Package web serves the present and the past of a quorum to browsers (package dashboard) and to programs (package api,
// under /v1).
//
// The present comes from a monitor, which the caller must run. A request with at=TIME gets an earlier moment instead,
// which is read from a ZooKeeper's data directory or from hquorum's history. A moment stays in memory for a minute
// after the last request for it. Only a few moments are in memory at a time.
//
// A request sees only what ACLs do not protect, unless it has passed through Trusted.
//
// A Site is safe for concurrent requests.
package web
