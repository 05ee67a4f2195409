package peer

import "testing"

// Release returns the binary of an earlier commit.
func Release(t testing.TB, commit string) string {
	t.Helper()
	binary, err := ReleasedHquorum(t.Context(), commit, func(line string) { t.Log(line) })
	if err != nil {
		t.Fatal(err)
	}
	return binary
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
