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

// This file provides the binaries and packages of earlier commits, which it builds from git and caches, and the binary
// of this checkout.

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
	built, err := buildAtCommit(ctx, "hquorum", commit, progress, "build", "-o", "../hquorum", "./cmd/hquorum")
	return filepath.Join(built, "hquorum"), err
}

// ReleasedPackages is like ReleasedHquorum, but returns a folder with the output of `make dist` for this machine.
func ReleasedPackages(ctx context.Context, commit string, progress Progress) (folder string, err error) {
	return buildAtCommit(ctx, "packages", commit, progress,
		"run", "./deploy/dist", "--targets", "linux/"+runtime.GOARCH, "--commit", commit, "--epoch", "1", "--out", "..")
}

// buildAtCommit runs go with args in the sources of a commit, and returns their parent folder, which is cached.
func buildAtCommit(ctx context.Context, what, commit string, progress Progress, args ...string) (string, error) {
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
		if out, err := unpack.CombinedOutput(); err != nil || len(out) > 0 {
			return fmt.Errorf("take commit %s out of git: %w: %s", commit, err, out)
		}
		build := exec.CommandContext(ctx, "go", args...)
		build.Dir = sources
		if out, err := build.CombinedOutput(); err != nil {
			return fmt.Errorf("build %s of %s: %w\n%s", what, commit, err, lastLines(out, 30))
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
