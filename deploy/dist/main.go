// Command dist makes what a release offers, what `make dist` leaves in dist/: for each
// system an archive of a static binary with its manual pages, completions, unit and
// licenses, for Linux the same as a .deb and an .rpm, a list of its parts (CycloneDX),
// and the checksums of all.
//
// It promises the same bytes for the same sources, commit, epoch and Go, wherever and
// whenever it runs; deploy/dist/check compares. It is run at the top of the sources.
package main

import (
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"github.com/hquorum/hquorum/internal/base/version"
)

// release is what is made.
type release struct {
	commit string
	epoch  time.Time
	out    string
}

// target is a system as Go names it.
type target struct{ os, arch string }

func main() {
	var r release
	var targets string
	var epoch int64
	flag.StringVar(&r.commit, "commit", "", "which one the sources are, for hquorum version")
	flag.Int64Var(&epoch, "epoch", 0, "the time of every file, in seconds since 1970 (SOURCE_DATE_EPOCH)")
	flag.StringVar(&r.out, "out", "dist", "where to put the archives")
	flag.StringVar(&targets, "targets", "linux/amd64,linux/arm64,darwin/amd64,darwin/arm64", "systems to build for")
	flag.Parse()
	r.epoch = time.Unix(epoch, 0).UTC()
	if err := r.make(strings.Split(targets, ",")); err != nil {
		fmt.Fprintln(os.Stderr, "dist:", err)
		os.Exit(1)
	}
}

func (r release) make(targets []string) error {
	if err := os.MkdirAll(r.out, 0o755); err != nil {
		return err
	}
	work, err := os.MkdirTemp("", "dist")
	if err != nil {
		return err
	}
	defer os.RemoveAll(work)
	texts := filepath.Join(work, "texts")
	if err := r.writeTexts(texts, filepath.Join(work, "here")); err != nil {
		return err
	}
	var made []string
	for _, name := range targets {
		system, arch, ok := strings.Cut(name, "/")
		if !ok {
			return fmt.Errorf("%q is not a system such as linux/amd64", name)
		}
		files, err := r.pack(target{system, arch}, texts, work)
		if err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
		made = append(made, files...)
	}
	return sums(filepath.Join(r.out, "SHA256SUMS"), made)
}

// pack makes the archive, the packages and the list of parts for t, and returns their paths. texts is a directory of
// what all archives hold.
func (r release) pack(t target, texts, work string) ([]string, error) {
	name := "hquorum-" + version.Number + "-" + t.os + "-" + t.arch
	dir := filepath.Join(work, name)
	if err := os.CopyFS(dir, os.DirFS(texts)); err != nil {
		return nil, err
	}
	if err := r.build(t, filepath.Join(dir, "hquorum")); err != nil {
		return nil, err
	}
	modules, err := partsOf(t)
	if err != nil {
		return nil, err
	}
	notices, err := licenses(modules)
	if err != nil {
		return nil, err
	}
	archive, list := filepath.Join(r.out, name+".tar.gz"), filepath.Join(r.out, name+".cdx.json")
	if err := os.WriteFile(filepath.Join(dir, "THIRD_PARTY_LICENSES"), notices, 0o644); err != nil {
		return nil, err
	}
	if err := writeArchive(archive, dir, r.epoch); err != nil {
		return nil, err
	}
	parts, err := r.bom(t, modules)
	if err != nil {
		return nil, err
	}
	fmt.Println(archive)
	if err := os.WriteFile(list, parts, 0o644); err != nil || t.os != "linux" {
		return []string{archive, list}, err
	}
	packages, err := r.packages(t, name, dir)
	return append(packages, archive, list), err
}

// build compiles hquorum for t. What is set for Go on this machine has no say in it.
func (r release) build(t target, to string) error {
	cmd := exec.Command("go", "build", "-trimpath", "-buildvcs=false", "-pgo", "cmd/hquorum/cpu.pgo",
		"-ldflags", "-s -w -buildid= -X main.commit="+r.commit, "-o", to, "./cmd/hquorum")
	cmd.Env = t.environment()
	cmd.Stderr = os.Stderr
	return cmd.Run()
}

func (t target) environment() []string {
	return append(os.Environ(), "GOOS="+t.os, "GOARCH="+t.arch, "CGO_ENABLED=0", "GOFLAGS=", "GOEXPERIMENT=", "GOAMD64=v1", "GOARM64=v8.0", "GOFIPS140=off", "GOWORK=off")
}
