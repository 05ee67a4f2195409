package cli

import (
	"io"
	"strings"
	"testing"
)

// TestCommandsFindTheServerByItsDataDirVariable covers a container, where commands share the environment of the server.
func TestCommandsFindTheServerByItsDataDirVariable(t *testing.T) {
	dir := t.TempDir()
	t.Setenv("HQUORUM_DATA_DIR", dir)
	for _, args := range []string{"member list", "stay", "move --dry-run"} {
		cmd := Command("")
		cmd.SetOut(io.Discard)
		cmd.SetErr(io.Discard)
		cmd.SetArgs(strings.Fields(args))
		if err := cmd.ExecuteContext(t.Context()); err == nil || !strings.Contains(err.Error(), dir) {
			t.Errorf("%s: %v", args, err)
		}
	}
}
