// Package journalfile keeps a single server's journal in two files, in its data directory or on a disk of their own.
//
// A write that has returned is on the disk. A start leaves damaged files as they are until a new journal begins. A Home
// must be used by one goroutine at a time.
package journal
