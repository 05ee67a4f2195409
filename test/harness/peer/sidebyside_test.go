package peer

import (
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/hquorum/hquorum/internal/testkit/suite"
)

// TestSideBySide runs itself again with three cases, and checks that their results arrive.
func TestSideBySide(t *testing.T) {
	suite.In(t, suite.Quick)
	if os.Getenv("STAGED") != "" {
		for name, run := range map[string]func(*testing.T){
			"2.6/sets a variable": func(t *testing.T) { t.Setenv("OWN", "value") }, // parallel tests may not
			"fails":               func(t *testing.T) { t.Error("the reason") },
			"skips":               func(t *testing.T) { t.Skip("not here") },
		} {
			t.Run(name, func(t *testing.T) { SideBySide(t, run) })
		}
		return
	}
	staged := exec.Command(os.Args[0], "-test.v", "-test.run=^TestSideBySide$")
	staged.Env = append(os.Environ(), "STAGED=1")
	out, err := staged.CombinedOutput()
	for _, want := range []string{
		"\n    --- PASS: TestSideBySide/2.6/sets_a_variable ", "\n    --- FAIL: TestSideBySide/fails ",
		"\n    --- SKIP: TestSideBySide/skips ", "the reason",
	} {
		if err == nil || !strings.Contains(string(out), want) {
			t.Errorf("got %v and\n%s\nwant a failure, and %q", err, out, want)
		}
	}
}
