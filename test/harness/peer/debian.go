package peer

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/hquorum/hquorum/internal/base/timeouts"
	"github.com/hquorum/hquorum/internal/testkit/suite"
)

// NeedsContainers skips t, and says why, if containers cannot run here.
func NeedsContainers(t testing.TB) {
	t.Helper()
	err := errors.New("containers with this machine's network and folders are root's to run")
	if os.Geteuid() == 0 {
		_, err = Podman(t.Context(), func(line string) { t.Log(line) }, "info")
	}
	if err != nil {
		suite.Lacks(t, fmt.Errorf("containers: %w", err))
	}
}

// Debian is a container that runs a real systemd, like a new server: a minimal Debian system plus
// rpm. It shares this machine's network.
type Debian struct{ name string }

const (
	debianRelease  = "bookworm"
	debianPackages = "dbus,rpm,systemd,systemd-sysv"
)

var debians atomic.Uint32

// StartDebian starts a container with folder mounted at /shared, and waits until it has booted. The
// container stops by itself after half an hour. The first call fetches the system with debootstrap,
// which it installs if necessary and possible.
func StartDebian(ctx context.Context, folder string, progress Progress) (*Debian, error) {
	system, err := cached(ctx, "debian", []byte(debianRelease+" "+debianPackages), func(dir string) error {
		if len(missingPrograms("debootstrap")) > 0 {
			if err := aptInstall(ctx, progress, "debootstrap"); err != nil {
				return err
			}
		}
		progress.say("fetching Debian's packages for a container")
		out, err := exec.CommandContext(ctx, "debootstrap", "--variant=minbase", "--include="+debianPackages, debianRelease, filepath.Join(dir, "root")).CombinedOutput()
		if err != nil {
			return fmt.Errorf("debootstrap: %w: %s", err, lastLines(out, 15))
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	d := &Debian{fmt.Sprintf("hquorum-debian-%d-%d", os.Getpid(), debians.Add(1))}
	// systemd needs these two capabilities for the namespaces that sandbox the unit.
	_, err = Podman(ctx, progress, "run", "--detach", "--rm", "--timeout=1800", "--name="+d.name, "--systemd=always", "--cap-add=sys_admin,sys_ptrace",
		"--volume="+folder+":/shared", "--rootfs", filepath.Join(system, "root")+":O", "/sbin/init")
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	for {
		state, err := d.Run(ctx, "systemctl", "is-system-running")
		if err == nil || strings.Contains(state+err.Error(), "degraded") {
			return d, nil
		}
		if timeouts.Sleep(ctx, 100*time.Millisecond) != nil {
			return nil, fmt.Errorf("systemd has not booted: %w", err)
		}
	}
}

// Run runs a command in the container as root, and returns its output.
func (d *Debian) Run(ctx context.Context, command ...string) (string, error) {
	return Podman(ctx, nil, append([]string{"exec", d.name}, command...)...)
}

// Stop removes the container, and with it all changes made inside.
func (d *Debian) Stop() error {
	_, err := Podman(context.Background(), nil, "rm", "--force", "--time=0", d.name)
	return err
}
