package server

import (
	"net/http"
	"os"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"sync/atomic"
)

// roomyHeap is the size in bytes below which the heap may grow before garbage is
// collected, however little of it is alive. By its own measure, twice what is
// alive, Go would collect a heap of a few MiB a hundred times a second under
// load, for a quarter of the CPU. Beyond, twice what is alive it is.
const roomyHeap = 128 << 20

// frugalGarbage bounds the bytes of garbage beside a second tree, unless that is less than a fifth of the heap.
const frugalGarbage = 192 << 20

// secondTrees tracks the requests that build a second tree. Like the collector, it belongs to the process.
var secondTrees struct {
	building atomic.Int32
	dropped  atomic.Bool // since the last collection, which may therefore have found one alive
}

// frugally wraps a handler that builds a second tree, so that Go does not let the heap grow to twice both trees.
func frugally(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		secondTrees.building.Add(1)
		defer secondTrees.building.Add(-1)
		defer secondTrees.dropped.Store(true)
		next.ServeHTTP(w, r)
	})
}

// settings are the variables by which an operator tells Go's collector what to
// do.
var settings = []string{"GOGC", "GOMEMLIMIT"}

// TuneGC sets the collector's pace now and after each collection, unless the
// environment has set it.
func TuneGC(lookup func(string) (string, bool)) {
	for _, name := range settings {
		if _, set := lookup(name); set {
			return
		}
	}
	new(pace).follow()
}

// pace is the collector's, a percentage as in GOGC.
type pace struct{ percent int }

// follow sets the pace, and again when the next collection finds that nobody
// holds the object that it leaves behind.
func (p *pace) follow() {
	p.set()
	type sentinel struct{ _ *pace }
	runtime.AddCleanup(&sentinel{p}, (*pace).follow, p)
}

func (p *pace) set() {
	sample := []metrics.Sample{{Name: "/gc/heap/live:bytes"}, {Name: "/gc/scan/stack:bytes"}, {Name: "/gc/scan/globals:bytes"}}
	metrics.Read(sample)
	frugal := secondTrees.building.Load() > 0 || secondTrees.dropped.Swap(false)
	percent := pacePercent(sample[0].Value.Uint64(), sample[1].Value.Uint64()+sample[2].Value.Uint64(), frugal)
	if percent != p.percent { // setting it stops the world for a moment
		debug.SetGCPercent(percent)
		p.percent = percent
	}
}

// pacePercent returns the pace for a heap of live bytes, in steps of 10. Go takes it of the live heap and of the roots,
// which are stacks and globals.
func pacePercent(live, roots uint64, frugal bool) int {
	const least, most, step = 20, 1000, 10
	base := max(float64(live+roots), 1)
	garbage := max(roomyHeap-float64(live), base)
	if frugal {
		garbage = min(garbage, frugalGarbage)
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
