package peer

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
)

// KazooVersion is the Python client that the client suites run, from PyPI.
const KazooVersion = "2.11.0"

// pureSASL is what kazoo needs for SASL.
const pureSASL = "pure-sasl==0.6.2"

// ErrNoPython says that Python 3 with venv is missing and could not be installed; the message has the command to run.
var ErrNoPython = errors.New("python3 with venv is needed")

// KazooPython returns a Python interpreter that can import kazoo and puresasl: a virtual environment, made on first use.
func KazooPython(ctx context.Context, progress Progress) (string, error) {
	key := append(toolVersion(ctx, "python3", "-VV"), KazooVersion+pureSASL...)
	dir, err := cached(ctx, "kazoo", key, func(dir string) error {
		progress.say("fetching kazoo %s (first time only)", KazooVersion)
		if err := makeVenv(ctx, dir, progress); err != nil {
			return err
		}
		pip := exec.CommandContext(ctx, filepath.Join(dir, "bin", "python"), "-m", "pip", "install", "--quiet",
			"--disable-pip-version-check", "kazoo=="+KazooVersion, pureSASL)
		if out, err := pip.CombinedOutput(); err != nil {
			return fmt.Errorf("pip install kazoo: %w\n%s", err, lastLines(out, 10))
		}
		return nil
	})
	return filepath.Join(dir, "bin", "python"), err
}

func makeVenv(ctx context.Context, dir string, progress Progress) error {
	venv := func() error { return exec.CommandContext(ctx, "python3", "-m", "venv", dir).Run() }
	if venv() == nil {
		return nil
	}
	if err := os.RemoveAll(dir); err != nil {
		return err
	}
	if err := aptInstall(ctx, progress, "python3-venv"); err != nil {
		return fmt.Errorf("%w: %w", ErrNoPython, err)
	}
	return venv()
}

// KerberosPython returns Debian's own Python interpreter with its bindings of MIT Kerberos, installed with apt-get where
// this process may, and the environment in which it imports kazoo and puresasl, too.
func KerberosPython(ctx context.Context, progress Progress) (python string, env []string, err error) {
	python = "/usr/bin/python3"
	venv, err := KazooPython(ctx, progress)
	if err != nil {
		return "", nil, err
	}
	if exec.CommandContext(ctx, python, "-c", "import kerberos").Run() != nil {
		if err := aptInstall(ctx, progress, "python3", "python3-kerberos"); err != nil {
			return "", nil, fmt.Errorf("%w: %w", ErrNoPython, err)
		}
	}
	out, err := exec.CommandContext(ctx, venv, "-c", "import sysconfig; print(sysconfig.get_path('purelib'))").Output()
	if err != nil {
		return "", nil, fmt.Errorf("where kazoo is: %w", err)
	}
	return python, []string{"PYTHONPATH=" + strings.TrimSpace(string(out))}, nil
}
