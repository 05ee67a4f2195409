// Package format1 converts the data of build 70f9f03, which has one key for each znode, to the current format.
//
// The old tree stays intact until the last step, which is a single transaction. Each attempt deletes the
// leftovers of an unfinished one. Several servers may try at once: one converts, and the others find its
// tree.
//
// Stop all servers of build 70f9f03 first. If one writes anyway, the conversion starts again.
//
// The functions may be called from any goroutine, and start no goroutine that outlives them.
package replica
