// Package wide measures what it costs to ask a quorum anything, at a usual size and at ten times that. BenchmarkWide
// takes the commands, routes, pages and four-letter words from the product, so it calls new ones without being told.
// Its two tests fail for a command or a route that it cannot call.
//
//	make bench NAME=wide BENCHFLAGS='-sizes 10 -only snapshot'
//
// It needs Linux's /proc. docs/benchmarks.md says how to read its table.
package wide
