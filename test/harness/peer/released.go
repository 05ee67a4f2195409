package peer

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
)

// Commits that the tests build.
const (
	// FirstBuild is the only one that stores format 1.
	FirstBuild = "70f9f03"
	// LastRelease is 1.7.0, from which a rolling upgrade starts.
	LastRelease = "ee1fdfc7"
)

// ReleasedHquorum returns the binary of an earlier commit. The first call builds it, which takes a
// few minutes and needs a clone that contains the commit.
func ReleasedHquorum(ctx context.Context, commit string, progress Progress) (binary string, err error) {
	built, err := cached(ctx, "hquorum-"+commit, []byte(commit), func(dir string) error {
		progress.say("building hquorum of %s", commit)
		sources := filepath.Join(dir, "sources")
		if err := os.Mkdir(sources, 0o755); err != nil {
			return err
		}
		top, err := checkout(ctx)
		if err != nil {
			return err
		}
		unpack := exec.CommandContext(ctx, "sh", "-c", `git -C "$1" archive "$2" | tar -x -C "$3"`, "sh", top, commit, sources)
		if said, err := unpack.CombinedOutput(); err != nil || len(said) > 0 {
			return fmt.Errorf("take commit %s out of git: %w: %s", commit, err, said)
		}
		build := exec.CommandContext(ctx, "go", "build", "-o", filepath.Join(dir, "hquorum"), "./cmd/hquorum")
		build.Dir = sources
		if said, err := build.CombinedOutput(); err != nil {
			return fmt.Errorf("build hquorum of %s: %w\n%s", commit, err, lastLines(said, 30))
		}
		return os.RemoveAll(sources)
	})
	return filepath.Join(built, "hquorum"), err
}
