// Package storetest is the conformance suite of store.Store: what store.go says,
// sentence by sentence. A package that implements a Store calls Run in one of its tests;
// shim works on every Store that passes.
//
// The tests share one cluster, each under a prefix of its own, and run in
// parallel, so that to each of them the others are foreign tenants that move the
// revision. What concerns the whole cluster, compaction, comes last and alone.
package storetest
