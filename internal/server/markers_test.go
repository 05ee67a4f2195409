package server

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/hquorum/hquorum/internal/config"
	"github.com/hquorum/hquorum/shim/znode"
)

// TestZxidFileSurvivesRestartsAndPowerCuts checks that the last zxid survives a restart, and that the server starts
// even if a power cut has left an empty file or zeros.
func TestZxidFileSurvivesRestartsAndPowerCuts(t *testing.T) {
	o := config.Options{DataDir: t.TempDir()}
	check := func(want znode.Zxid) *zxidFile {
		t.Helper()
		f, err := readZxidFile(o)
		if err != nil {
			t.Fatal(err)
		}
		if f.zxid != want {
			t.Errorf("%#x, want %#x", f.zxid, want)
		}
		return f
	}
	check(0).write(0x1a)
	check(0x1a).write(0x19)
	check(0x1a)
	name := filepath.Join(o.DataDir, "ZXID")
	if err := os.Truncate(name, 0); err != nil {
		t.Fatal(err)
	}
	check(0).write(0x1b)
	check(0x1b).write(0x1c)
	check(0x1c).write(0x100)
	check(0x100)
	if err := os.WriteFile(name, make([]byte, 6), 0o600); err != nil {
		t.Fatal(err)
	}
	check(0).write(0x101)
	check(0x101)
	if err := os.WriteFile(name, []byte("today\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := readZxidFile(o); err == nil {
		t.Error("what is no zxid is taken for one")
	}
}
