package peer

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
)

// CompileC compiles a single source file, named file, against ZooKeeper's C client. When it runs as
// root on Debian, it installs the client and a compiler with apt-get if they are missing.
func CompileC(ctx context.Context, file string, source []byte, progress Progress) (binary string, err error) {
	if len(missingPrograms("gcc")) > 0 || !exists("/usr/include/zookeeper/zookeeper.h") {
		if err := aptInstall(ctx, progress, "gcc", "libc6-dev", "libzookeeper-mt-dev"); err != nil {
			return "", fmt.Errorf("ZooKeeper's C client is needed: %w", err)
		}
	}
	key := append(toolVersion(ctx, "gcc", "--version"), source...)
	dir, err := cached(ctx, "c-"+file, key, func(dir string) error {
		path := filepath.Join(dir, file)
		if err := os.WriteFile(path, source, 0o644); err != nil {
			return err
		}
		out, err := exec.CommandContext(ctx, "gcc", "-Wall", "-o", filepath.Join(dir, "program"), path, "-lzookeeper_mt", "-pthread").CombinedOutput()
		if err != nil {
			return fmt.Errorf("gcc %s: %w\n%s", file, err, lastLines(out, 30))
		}
		return nil
	})
	return filepath.Join(dir, "program"), err
}

// Command starts a program in dir, with its output in name.log.
func Command(dir, name string, env []string, command ...string) (*Process, error) {
	return startProcess(name, filepath.Join(dir, name+".log"), dir, env, command...)
}
