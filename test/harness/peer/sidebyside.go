package peer

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"
)

// sideBySideVariable is the environment variable that names the test case for which a process was started.
const sideBySideVariable = "TEST_APART"

// ShareCores lets the cases of t run in parallel with those of other tests. Unlike t.Parallel, it allows them to set
// environment variables.
func ShareCores(t *testing.T) {
	t.Helper()
	if os.Getenv(sideBySideVariable) == "" {
		t.Parallel()
	}
}

// RunSideBySide is t.Run for a case that only calls SideBySide.
func RunSideBySide(t *testing.T, name string, run func(*testing.T)) {
	t.Helper()
	t.Run(name, func(t *testing.T) { SideBySide(t, run) })
}

// SideBySide runs a test case in a process of its own, in parallel with as many others as go test -parallel allows. The
// case may therefore set environment variables, and has its own range of ports. Its parent test must do nothing but
// start cases.
func SideBySide(t *testing.T, run func(*testing.T)) {
	t.Helper()
	if os.Getenv(sideBySideVariable) == t.Name() {
		run(t)
		return
	}
	t.Parallel()
	only := "^" + strings.ReplaceAll(regexp.QuoteMeta(t.Name()), "/", "$/^") + "$"
	command := []string{os.Args[0], "-test.v", "-test.run=" + only}
	deadline, limited := t.Deadline()
	if limited { // a little earlier, so that its output is not lost
		command = append(command, "-test.timeout="+(time.Until(deadline)*99/100).String())
	}
	for _, arg := range os.Args[1:] {
		if !strings.HasPrefix(arg, "-test.") {
			command = append(command, arg)
		}
	}
	log := filepath.Join(t.TempDir(), "log")
	p, err := startProcess(t.Name(), log, "", []string{sideBySideVariable + "=" + t.Name()}, command...)
	Need(t, err)
	<-p.Done()
	output, err := os.ReadFile(log)
	Need(t, err)
	_, err = t.Output().Write(output)
	Need(t, err)
	switch {
	case p.err != nil:
		t.Errorf("the process of this case ended with %v", p.err)
	case p.Said("--- SKIP: " + t.Name() + " "):
		t.SkipNow()
	case !p.Said("--- PASS: " + t.Name() + " "):
		t.Error("the process of this case did not run it")
	}
}
