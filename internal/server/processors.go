package server

import (
	"os"
	"runtime"
)

// addProcessor lets Go run one goroutine more than there are CPUs, unless the environment says how
// many. Under load the goroutine that writes the journal is nearly always waiting for the disk, and
// Go leaves it its processor for much of that time: without another one, a CPU is idle while clients wait.
func addProcessor() {
	if _, set := os.LookupEnv("GOMAXPROCS"); !set {
		runtime.SetDefaultGOMAXPROCS() // or each call would add one
		runtime.GOMAXPROCS(runtime.GOMAXPROCS(0) + 1)
	}
}
