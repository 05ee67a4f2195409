//go:build linux

package kubernetes

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"

	"github.com/hquorum/hquorum/test/harness/peer"
)

// The two image tags. Both name the same image: ./node adds the tag former.
const former, latest = "former", "latest"

// buildImages writes the images that the nodes need to the folder: hquorum, and the programs next to this file.
func buildImages() error {
	if err := os.Mkdir(filepath.Join(folder, "images"), 0o755); err != nil {
		return err
	}
	name := fmt.Sprintf("localhost/hquorum-kubernetes:%d", os.Getpid()) // unique among concurrent runs
	err := peer.BuildImage(context.Background(), name, progress)
	return errors.Join(err, save(name, "hquorum"), buildProgramImage("pause"), buildProgramImage("writer"))
}

// buildProgramImage builds an image of a program.
func buildProgramImage(name string) error {
	dir, err := os.MkdirTemp(folder, "")
	if err != nil {
		return err
	}
	build := exec.Command("go", "build", "-o", dir, "./"+name)
	build.Env = append(os.Environ(), "CGO_ENABLED=0")
	dockerfile := fmt.Sprintf("FROM scratch\nCOPY %s /\nENTRYPOINT [\"/%s\"]\n", name, name)
	if err := errors.Join(run(build), os.WriteFile(filepath.Join(dir, "Dockerfile"), []byte(dockerfile), 0o600)); err != nil {
		return err
	}
	built := fmt.Sprintf("localhost/%s:%d", name, os.Getpid())
	_, err = peer.Podman(context.Background(), nil, "build", "--isolation=chroot", "--format=docker", "--layers=false", "-t", built, dir)
	return errors.Join(err, save(built, name))
}

// save moves an image from podman to an archive for containerd.
func save(image, name string) error {
	_, err := peer.Podman(context.Background(), nil, "push", image, "docker-archive:"+filepath.Join(folder, "images", name+".tar")+":localhost/"+name+":"+latest)
	_, err2 := peer.Podman(context.Background(), nil, "rmi", image)
	return errors.Join(err, err2)
}
