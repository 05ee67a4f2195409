package server

import (
	"net/http"
	"os"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"testing"
)

func TestGCPercentDependsOnTheLiveHeap(t *testing.T) {
	for _, c := range []struct {
		live, roots   uint64 // MiB
		usual, frugal int
	}{
		{0, 0, 1000, 1000}, {5, 1, 1000, 1000}, {20, 4, 450, 450}, {32, 0, 300, 300}, {32, 64, 100, 100},
		{60, 2, 100, 100}, {64, 0, 100, 100}, {128, 0, 100, 100}, {192, 0, 100, 100}, {400, 0, 100, 40},
		{512, 0, 100, 30}, {1024, 0, 100, 20}, {4096, 100, 100, 20},
	} {
		usual, frugal := gcPercent(c.live<<20, c.roots<<20, false), gcPercent(c.live<<20, c.roots<<20, true)
		if usual != c.usual || frugal != c.frugal {
			t.Errorf("%d MiB alive, %d of roots: %d, and frugally %d; want %d and %d",
				c.live, c.roots, usual, frugal, c.usual, c.frugal)
		}
	}
}

// GOGC follows the live heap, unless the operator has set one of the variables.
func TestTuneGCFollowsTheHeapUnlessTheEnvironmentOverridesIt(t *testing.T) {
	defer debug.SetGCPercent(debug.SetGCPercent(100))
	for _, name := range gcVariables {
		TuneGC(func(s string) (string, bool) { return "", s == name })
		if got := gogc(); got != 100 {
			t.Errorf("with %s set: %d", name, got)
		}
	}
	runtime.GC() // this measures the live heap
	TuneGC(func(string) (string, bool) { return "", false })
	if got := gogc(); got <= 100 {
		t.Errorf("with little alive: %d", got)
	}
	large := make([]byte, maxSecondTreeGarbage*3/2)
	await := func(when string, least, most int) {
		for range 1000 { // the cleanup runs concurrently
			if runtime.GC(); gogc() >= least && gogc() <= most {
				return
			}
		}
		t.Errorf("the pace %s = %d; want %d to %d", when, gogc(), least, most)
	}
	await("with much alive", 100, 100)
	withSecondTree(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {
		await("beside a second tree", 20, 60)
	})).ServeHTTP(nil, nil)
	await("after that", 100, 100)
	runtime.KeepAlive(large)
}

func gogc() int {
	sample := []metrics.Sample{{Name: "/gc/gogc:percent"}}
	metrics.Read(sample)
	return int(sample[0].Value.Uint64())
}

// TestAddProcessorAddsOnlyOne checks that addProcessor adds one processor only once, and respects GOMAXPROCS.
func TestAddProcessorAddsOnlyOne(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(0))
	runtime.SetDefaultGOMAXPROCS()
	cpus := runtime.GOMAXPROCS(0)
	t.Setenv("GOMAXPROCS", "1")
	if addProcessor(); runtime.GOMAXPROCS(0) != cpus {
		t.Errorf("with GOMAXPROCS set: from %d to %d", cpus, runtime.GOMAXPROCS(0))
	}
	if err := os.Unsetenv("GOMAXPROCS"); err != nil {
		t.Fatal(err)
	}
	for range 2 {
		if addProcessor(); runtime.GOMAXPROCS(0) != cpus+1 {
			t.Errorf("%d on %d CPUs", runtime.GOMAXPROCS(0), cpus)
		}
	}
}
