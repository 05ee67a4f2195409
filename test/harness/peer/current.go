package peer

import "testing"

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
func Current(t testing.TB) string {
	t.Helper()
	current, err := CurrentHquorum(t.Context(), t.TempDir(), func(line string) { t.Log(line) })
	if err != nil {
		t.Fatal(err)
	}
	return current
}

// SetEnv sets the variables (KEY=value) that later restarts add to this process's environment.
func (h *Hquorum) SetEnv(env ...string) { h.env = env }

// SetEnter has the server restarted with another prefix of its command from now on, such as that of a lab.Disk.
func (h *Hquorum) SetEnter(prefix ...string) { h.enter = prefix }
