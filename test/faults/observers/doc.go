// Package observers tests that the parts of a server that only observe cannot harm its clients. It plants panics and
// hangs in three members, blocks their logs, and measures what the observers cost on large trees.
package observers
