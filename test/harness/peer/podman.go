package peer

import (
	"context"
	"fmt"
	"os/exec"
	"strings"
)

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
