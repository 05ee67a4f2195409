// Package wide measures the cost of every query to a quorum, at a typical size and at ten times that. BenchmarkWide
// takes the commands, routes, pages and four-letter words from the product, so it calls new ones automatically.
// The package's two tests fail if there is a command or a route that the benchmark cannot call.
//
//	make bench NAME=wide BENCHFLAGS='-sizes 10 -only snapshot'
//	make bench NAME=wide BENCHFLAGS='-only zk-data'
//
// It needs Linux's /proc. A cell of its table has one figure for each size. Memory includes what earlier calls have
// left, and the row "idle" shows a member's background work. Calls that need less than 1.5 s of CPU, and let the client
// wait 100 ms at most, share one row. docs/benchmarks.md has the results.
package wide
