package peer

import (
	"cmp"
	"os"
	"path/filepath"
	"testing"
)

// FirstAndCurrent returns the binaries of build 70f9f03 and of this checkout. If HQUORUM_BIN is
// set, it names the current one.
func FirstAndCurrent(t testing.TB) (first, current string) {
	t.Helper()
	say := func(line string) { t.Log(line) }
	first, err := ReleasedHquorum(t.Context(), Released, say)
	if err != nil {
		t.Fatal(err)
	}
	return first, Current(t)
}

// Current returns the binary of this checkout, or the one that HQUORUM_BIN names.
func Current(t testing.TB) (current string) {
	t.Helper()
	say := func(line string) { t.Log(line) }
	built := filepath.Join(t.TempDir(), "hquorum")
	if current = cmp.Or(os.Getenv("HQUORUM_BIN"), built); current == built {
		if err := buildHquorum(t.Context(), built, HquorumOptions{Progress: say}); err != nil {
			t.Fatal(err)
		}
	}
	return current
}

// SetEnv sets the variables (KEY=value) that later restarts add to this process's environment.
func (h *Hquorum) SetEnv(env ...string) { h.env = env }
