package peer

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
)

// PatroniVersion is the version that is installed from PyPI.
const PatroniVersion = "4.1.5"

// nobody and nogroup are the ids of the unprivileged user and its group.
const nobody, nogroup = 65534, 65534

// Patroni starts Patroni nodes on Debian's PostgreSQL. PostgreSQL refuses to run as root, so if
// this process is root, the nodes run as the user nobody.
type Patroni struct {
	Programs string // the directory with PostgreSQL's programs
	dir      string
	as, env  []string
}

// InstallPatroni returns a Patroni whose nodes write to dir, and makes their user the owner of dir.
// When it runs as root on Debian, it installs PostgreSQL with apt-get if it is missing.
func InstallPatroni(ctx context.Context, dir string, progress Progress) (*Patroni, error) {
	p := &Patroni{dir: dir}
	var err error
	if p.Programs, err = postgreSQL(ctx, progress); err != nil {
		return nil, err
	}
	key := append(toolVersion(ctx, "python3", "-VV"), PatroniVersion...)
	installed, err := cached(ctx, "patroni", key, func(dir string) error {
		progress.say("fetching Patroni %s (first time only)", PatroniVersion)
		venv := func() error { return exec.CommandContext(ctx, debianPython, "-m", "venv", dir).Run() }
		if venv() != nil {
			if err := errors.Join(os.RemoveAll(dir), aptInstall(ctx, progress, "python3-venv")); err != nil {
				return fmt.Errorf("%w: %w", ErrNoPython, err)
			}
			if err := venv(); err != nil {
				return err
			}
		}
		out, err := exec.CommandContext(ctx, filepath.Join(dir, "bin", "python"), "-m", "pip", "install", "--quiet", "--disable-pip-version-check",
			"patroni[zookeeper]=="+PatroniVersion, "kazoo=="+KazooVersion, "psycopg2-binary").CombinedOutput()
		if err != nil {
			return fmt.Errorf("pip install patroni: %w\n%s", err, lastLines(out, 10))
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	packages, err := filepath.Glob(filepath.Join(installed, "lib", "python3*", "site-packages"))
	if err != nil || len(packages) != 1 {
		return nil, fmt.Errorf("no packages in %s: %v, %w", installed, packages, err)
	}
	mine := filepath.Join(dir, "packages") // the user nobody cannot read root's cache
	p.env = []string{"PYTHONPATH=" + mine, "HOME=" + dir}
	if err := os.CopyFS(mine, os.DirFS(packages[0])); err != nil || os.Geteuid() != 0 {
		return p, err
	}
	p.as = []string{"setpriv", "--reuid", strconv.Itoa(nobody), "--regid", strconv.Itoa(nogroup), "--clear-groups"}
	return p, os.Chown(dir, nobody, nogroup)
}

// debianPython is the system's Python. Other users may be unable to run one that a user has installed.
const debianPython = "/usr/bin/python3"

func postgreSQL(ctx context.Context, progress Progress) (programs string, err error) {
	for range 2 {
		found, err := filepath.Glob("/usr/lib/postgresql/*/bin/postgres")
		if err != nil {
			return "", err
		}
		if len(found) > 0 {
			return filepath.Dir(found[len(found)-1]), nil
		}
		if err := aptInstall(ctx, progress, "postgresql"); err != nil {
			return "", fmt.Errorf("PostgreSQL is needed: %w", err)
		}
	}
	return "", errors.New("the package postgresql has no server")
}

// Start starts a node with the text of its configuration.
func (p *Patroni) Start(name, configuration string) (*Process, error) {
	command := append(append([]string{}, p.as...), debianPython, "-m", "patroni")
	return startProcess(name, filepath.Join(p.dir, name+".log"), p.dir, append([]string{"PATRONI_CONFIGURATION=" + configuration}, p.env...), command...)
}
