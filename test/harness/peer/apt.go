package peer

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"

	"github.com/hquorum/hquorum/internal/testkit/cachetest"
)

// aptInstall installs Debian packages where this process may; otherwise its error is the command for a person.
func aptInstall(ctx context.Context, progress Progress, packages ...string) error {
	command := "apt-get update && apt-get install -y --no-install-recommends " + strings.Join(packages, " ")
	if _, err := exec.LookPath("apt-get"); runtime.GOOS != "linux" || os.Geteuid() != 0 || err != nil {
		return fmt.Errorf("on Debian or Ubuntu run: sudo sh -c '%s'", command)
	}
	root, err := cachetest.Dir()
	if err != nil {
		return err
	}
	unlock, err := lockFile(ctx, filepath.Join(root, "apt.lock")) // apt-get does not wait for another one
	if err != nil {
		return err
	}
	defer unlock()
	progress.say("installing with: %s", command)
	cmd := exec.CommandContext(ctx, "sh", "-c", command)
	cmd.Env = append(os.Environ(), "DEBIAN_FRONTEND=noninteractive")
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("%s: %w\n%s", command, err, lastLines(out, 15))
	}
	return nil
}

// EnsureProgram makes sure that a program is on the PATH. It installs the Debian package that has it where that is
// needed and possible.
func EnsureProgram(ctx context.Context, progress Progress, program, debianPackage string) error {
	if len(missingPrograms(program)) == 0 {
		return nil
	}
	return aptInstall(ctx, progress, debianPackage)
}
