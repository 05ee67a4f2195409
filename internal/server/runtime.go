package server

import (
	"net/http"
	"os"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"sync/atomic"
)

// This file tunes the Go runtime for a server: the pace of the garbage collector, and GOMAXPROCS. Settings in the
// environment take precedence.

// minHeapGoal is the size in bytes to which the heap may grow before a collection, however little of it is live. With
// its default goal of twice the live heap, Go would collect a heap of a few MiB a hundred times a second under load,
// and spend a quarter of the CPU on that. Larger heaps keep the default goal.
const minHeapGoal = 128 << 20

// maxSecondTreeGarbage limits the bytes of garbage while a second tree is in memory. A fifth of the heap is always
// allowed.
const maxSecondTreeGarbage = 192 << 20

// secondTrees tracks the requests that build a second tree in memory, such as for a snapshot. It is global because the
// garbage collector is.
var secondTrees struct {
	building atomic.Int32
	dropped  atomic.Bool // one has ended since the last collection, which may have counted it as live
}

// withSecondTree wraps a handler that builds a second tree, so that Go does not let the heap grow to twice both trees.
func withSecondTree(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		secondTrees.building.Add(1)
		defer secondTrees.building.Add(-1)
		defer secondTrees.dropped.Store(true)
		next.ServeHTTP(w, r)
	})
}

// gcVariables are the environment variables with which an operator configures Go's garbage collector.
var gcVariables = []string{"GOGC", "GOMEMLIMIT"}

// TuneGC adjusts GOGC now and after each collection, unless the environment configures the garbage collector.
func TuneGC(lookup func(string) (string, bool)) {
	for _, name := range gcVariables {
		if _, set := lookup(name); set {
			return
		}
	}
	new(gcPacer).follow()
}

// gcPacer adjusts GOGC. percent is the value that it last set.
type gcPacer struct{ percent int }

// follow sets GOGC, and arranges to run again after the next collection, through the cleanup of an unreachable object.
func (p *gcPacer) follow() {
	p.set()
	type sentinel struct{ _ *gcPacer }
	runtime.AddCleanup(&sentinel{p}, (*gcPacer).follow, p)
}

func (p *gcPacer) set() {
	sample := []metrics.Sample{
		{Name: "/gc/heap/live:bytes"}, {Name: "/gc/scan/stack:bytes"}, {Name: "/gc/scan/globals:bytes"},
	}
	metrics.Read(sample)
	frugal := secondTrees.building.Load() > 0 || secondTrees.dropped.Swap(false)
	percent := gcPercent(sample[0].Value.Uint64(), sample[1].Value.Uint64()+sample[2].Value.Uint64(), frugal)
	if percent != p.percent { // setting it stops the world for a moment
		debug.SetGCPercent(percent)
		p.percent = percent
	}
}

// gcPercent returns GOGC for a heap of live bytes, in steps of 10. Go applies that percentage to the live heap plus the
// roots, which are stacks and globals. frugal applies maxSecondTreeGarbage.
func gcPercent(live, roots uint64, frugal bool) int {
	const least, most, step = 20, 1000, 10
	base := max(float64(live+roots), 1)
	garbage := max(minHeapGoal-float64(live), base)
	if frugal {
		garbage = min(garbage, maxSecondTreeGarbage)
	}
	return int(min(max(garbage/base*100, least), most)) / step * step
}

// addProcessor sets GOMAXPROCS to one more than the default, unless the environment sets it. Under load, the
// goroutine that writes the journal nearly always waits for the disk, and it keeps its processor for much of that
// time. Without an extra processor, a CPU would be idle while clients wait.
func addProcessor() {
	if _, set := os.LookupEnv("GOMAXPROCS"); !set {
		runtime.SetDefaultGOMAXPROCS() // otherwise each call would add one more
		runtime.GOMAXPROCS(runtime.GOMAXPROCS(0) + 1)
	}
}
