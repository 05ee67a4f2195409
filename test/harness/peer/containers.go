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

// This file runs containers with podman: hquorum's own image, and a Debian system on which to install its packages.

// Podman runs a podman command and returns its output. It installs podman if necessary and
// possible. Containers share this machine's network.
func Podman(ctx context.Context, progress Progress, args ...string) (string, error) {
	if len(missingPrograms("podman", "runc")) > 0 {
		if err := aptInstall(ctx, progress, "podman", "runc"); err != nil {
			return "", err
		}
	}
	// Podman's own warnings, such as that about version 1 of cgroups, would be mixed into the container's output.
	command := []string{"--log-level=error", "--cgroup-manager=cgroupfs", "--runtime=runc", args[0]}
	if args[0] == "run" { // a container's limits cannot exceed those of this process
		command = append(command, "--ulimit=nofile=10000:10000", "--ulimit=nproc=1000:1000", "--network=host")
	}
	out, err := exec.CommandContext(ctx, "podman", append(command, args[1:]...)...).CombinedOutput()
	if err != nil {
		return "", fmt.Errorf("podman %s: %w: %s", strings.Join(args, " "), err, lastLines(out, 15))
	}
	return strings.TrimSpace(string(out)), nil
}

// EnsureContainerd installs containerd, the CNI plugins and their dependencies if necessary and possible.
func EnsureContainerd(ctx context.Context, progress Progress) error {
	if len(missingPrograms("containerd", "ctr", "ip", "iptables")) == 0 && exists("/usr/lib/cni/ptp") {
		return nil
	}
	return aptInstall(ctx, progress, "containerd", "containernetworking-plugins", "iproute2", "iptables")
}

// BuildImage builds a container image of this checkout's server. It runs the last stage of the Dockerfile on
// a locally built binary, and starts from scratch instead of the base image, which only adds certificates.
func BuildImage(ctx context.Context, name string, progress Progress) error {
	top, err := checkout(ctx)
	if err != nil {
		return err
	}
	folder, err := os.MkdirTemp("", "hquorum-image-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(folder)
	dockerfile, err1 := os.ReadFile(filepath.Join(top, "deploy/docker/Dockerfile"))
	license, err2 := os.ReadFile(filepath.Join(top, "LICENSE"))
	if err := errors.Join(err1, err2); err != nil {
		return err
	}
	text := string(dockerfile)
	_, last, _ := strings.Cut(text[strings.LastIndex(text, "\nFROM "):], "\n")
	_, last, _ = strings.Cut(last, "\n") // after its FROM line
	last = strings.NewReplacer("--from=build /out/", "", "--from=build ", "", " /out/", " ").Replace(last)
	err = errors.Join(
		os.WriteFile(filepath.Join(folder, "Dockerfile"), []byte("FROM scratch\n"+last), 0o600),
		os.WriteFile(filepath.Join(folder, "LICENSE"), license, 0o600),
		os.Mkdir(filepath.Join(folder, "data"), 0o755),
	)
	if err != nil {
		return err
	}
	compile := exec.CommandContext(ctx, "go", "build", "-o", filepath.Join(folder, "hquorum"), "./cmd/hquorum")
	compile.Dir, compile.Env = top, append(os.Environ(), "CGO_ENABLED=0")
	if out, err := compile.CombinedOutput(); err != nil {
		return fmt.Errorf("%w: %s", err, out)
	}
	_, err = Podman(ctx, progress, "build", "--isolation=chroot", "--format=docker", "--layers=false",
		"-t", name, folder)
	return err
}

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
		out, err := exec.CommandContext(ctx, "debootstrap", "--variant=minbase", "--include="+debianPackages,
			debianRelease, filepath.Join(dir, "root")).CombinedOutput()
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
	_, err = Podman(ctx, progress, "run", "--detach", "--rm", "--timeout=1800", "--name="+d.name,
		"--systemd=always", "--cap-add=sys_admin,sys_ptrace",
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
