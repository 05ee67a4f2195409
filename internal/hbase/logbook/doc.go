// Package logbook keeps the doctor's verdicts and findings in the history's directory, and reads them back.
//
// Each line says that the doctor saw one thing from one time until another, and needs no other line. While the thing
// lasts, the line's end is overwritten in place. So a crash leaves nothing to repair, and time without a line is time
// that nobody watched. docs/keyspace.md describes the format.
//
// The doctor never waits for the disk. A Book is safe for concurrent use.
package logbook
