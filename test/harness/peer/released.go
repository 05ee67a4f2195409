package peer

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"testing"
)

// Commits that the tests build.
const (
	// FirstBuild is the only one that stores format 1.
	FirstBuild = "70f9f03"
	// LastStatic is 1.7.0, the last release whose members could be formed with --initial-cluster.
	LastStatic = "ee1fdfc7"
	// LastRelease is 1.8.0, from which a rolling upgrade starts.
	LastRelease = "539f6eaa"
)

// ReleasedHquorum returns the binary of an earlier commit. The first call builds it, which takes a
// few minutes and needs a clone that contains the commit.
func ReleasedHquorum(ctx context.Context, commit string, progress Progress) (binary string, err error) {
	built, err := builtAt(ctx, "hquorum", commit, progress, "build", "-o", "../hquorum", "./cmd/hquorum")
	return filepath.Join(built, "hquorum"), err
}

// ReleasedPackages is like ReleasedHquorum, but returns a folder with the output of `make dist` for this machine.
func ReleasedPackages(ctx context.Context, commit string, progress Progress) (folder string, err error) {
	return builtAt(ctx, "packages", commit, progress,
		"run", "./deploy/dist", "--targets", "linux/"+runtime.GOARCH, "--commit", commit, "--epoch", "1", "--out", "..")
}

// builtAt runs go with args in the sources of a commit, and returns the folder above those.
func builtAt(ctx context.Context, what, commit string, progress Progress, args ...string) (string, error) {
	return cached(ctx, what+"-"+commit, []byte(commit), func(dir string) error {
		progress.say("building %s of %s", what, commit)
		sources := filepath.Join(dir, "sources")
		if err := os.Mkdir(sources, 0o755); err != nil {
			return err
		}
		top, err := checkout(ctx)
		if err != nil {
			return err
		}
		const script = `git -C "$1" archive "$2" | tar -x -C "$3"`
		unpack := exec.CommandContext(ctx, "sh", "-c", script, "sh", top, commit, sources)
		if said, err := unpack.CombinedOutput(); err != nil || len(said) > 0 {
			return fmt.Errorf("take commit %s out of git: %w: %s", commit, err, said)
		}
		build := exec.CommandContext(ctx, "go", args...)
		build.Dir = sources
		if said, err := build.CombinedOutput(); err != nil {
			return fmt.Errorf("build %s of %s: %w\n%s", what, commit, err, lastLines(said, 30))
		}
		return os.RemoveAll(sources)
	})
}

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
