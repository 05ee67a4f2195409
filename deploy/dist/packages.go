package main

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/hquorum/hquorum/internal/base/version"
)

// packages builds a .deb and an .rpm from an archive's files in dir, as configured in deploy/packages. It returns
// their paths.
func (r release) packages(t target, name, dir string) ([]string, error) {
	if err := os.CopyFS(dir, os.DirFS("deploy/packages")); err != nil {
		return nil, err
	}
	find := exec.Command("go", "tool", "-modfile=deploy/packages/go.mod", "-n", "nfpm")
	find.Stderr = os.Stderr
	nfpm, err := find.Output()
	if err != nil {
		return nil, fmt.Errorf("nfpm: %w", err)
	}
	out, err := filepath.Abs(r.out)
	if err != nil {
		return nil, err
	}
	var made []string
	for _, kind := range []string{"deb", "rpm"} {
		path := filepath.Join(out, name+"."+kind)
		pack := exec.Command(strings.TrimSpace(string(nfpm)), "package", "--packager", kind, "--target", path)
		pack.Dir = dir
		pack.Env = append(os.Environ(), "VERSION="+version.Number, "RELEASE="+r.epoch.Format("20060102150405"), "ARCH="+t.arch, "SOURCE_DATE_EPOCH="+strconv.FormatInt(r.epoch.Unix(), 10))
		if out, err := pack.CombinedOutput(); err != nil {
			return nil, fmt.Errorf("nfpm: %w: %s", err, out)
		}
		fmt.Println(filepath.Join(r.out, name+"."+kind))
		made = append(made, path)
	}
	return made, nil
}
