package peer

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"path/filepath"
	"strings"
)

// CondaPrograms returns a cached folder with the programs of some packages of conda-forge. The programs must not
// depend on the path at which they were installed.
func CondaPrograms(ctx context.Context, progress Progress, packages ...string) (string, error) {
	list := strings.Join(packages, " ")
	dir, err := cached(ctx, "conda", []byte(list), func(dir string) error {
		if len(missingPrograms("micromamba")) > 0 {
			return errors.New("micromamba is missing: download it from the releases of " +
				"mamba-org/micromamba-releases on GitHub, and put it on your PATH")
		}
		progress.say("downloading %s (first time only)", list)
		create := exec.CommandContext(ctx, "micromamba", "create", "--yes", "--quiet", "--override-channels",
			"--channel=conda-forge", "--prefix="+filepath.Join(dir, "env"))
		create.Args = append(create.Args, packages...)
		out, err := create.CombinedOutput()
		if err != nil {
			return fmt.Errorf("micromamba: %w\n%s", err, lastLines(out, 15))
		}
		return nil
	})
	return filepath.Join(dir, "env", "bin"), err
}
