package disk

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/hquorum/hquorum/internal/testkit/suite"
)

// TestWholeOrNotAtAll checks that a file gets its name only in Keep, and that Discard leaves nothing.
func TestWholeOrNotAtAll(t *testing.T) {
	name := filepath.Join(t.TempDir(), "file")
	check := func(when, want string) {
		t.Helper()
		if text, err := os.ReadFile(name); string(text) != want || err != nil {
			t.Errorf("%s: got %q, %v; want %q", when, text, err, want)
		}
	}
	if err := Replace(name, []byte("old")); err != nil {
		t.Fatal(err)
	}
	for _, keep := range []bool{false, true} {
		f, err := Create(name)
		if err != nil {
			t.Fatal(err)
		}
		if _, err := f.WriteString("new"); err != nil {
			t.Fatal(err)
		}
		check("while another is written", "old")
		if keep {
			if err := f.Keep(); err != nil {
				t.Fatal(err)
			}
		}
		f.Discard()
	}
	check("in the end", "new")
	if all, err := os.ReadDir(filepath.Dir(name)); len(all) != 1 || err != nil {
		t.Errorf("left behind: %v, %v", all, err)
	}
}

func TestMakeDirCreatesParentsAndRefusesAFile(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "a", "b")
	if err := errors.Join(MakeDir(dir), MakeDir(dir),
		os.WriteFile(filepath.Join(dir, "file"), nil, 0o600)); err != nil {
		t.Fatal(err)
	}
	if err := MakeDir(filepath.Join(dir, "file")); !errors.Is(err, syscall.ENOTDIR) {
		t.Errorf("in the place of a file: got %v; want ENOTDIR", err)
	}
}

func TestInMemoryRecognizesTmpfs(t *testing.T) {
	mounts, _ := os.ReadFile("/proc/mounts") // only Linux has it
	if !strings.Contains(string(mounts), " /dev/shm tmpfs ") {
		suite.Lacks(t, "a tmpfs at /dev/shm")
	}
	for dir, want := range map[string]bool{"/dev/shm": true, "/dev/shm/not/made/yet": true, "/proc": false} {
		if got := InMemory(dir); got != want {
			t.Errorf("%s: got %v; want %v", dir, got, want)
		}
	}
}

func TestExplainAdvisesOnlyOnAReadOnlyFileSystem(t *testing.T) {
	for cause, want := range map[error]bool{syscall.EROFS: true, syscall.EACCES: false} {
		got := Explain(&fs.PathError{Op: "open", Path: "/x", Err: cause})
		if !errors.Is(got, cause) || strings.Contains(got.Error(), "ReadWritePaths") != want {
			t.Errorf("got %v; want the cause, and advice about systemd: %v", got, want)
		}
	}
}
