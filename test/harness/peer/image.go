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
	_, err = Podman(ctx, progress, "build", "--isolation=chroot", "--format=docker", "--layers=false", "-t", name, folder)
	return err
}
