package api

import (
	"archive/tar"
	"bytes"
	"errors"
	"io"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/hquorum/hquorum/test/harness/peer"
)

// The last release.
const (
	version = "1.8.0"
	commit  = "539f6eaa"
)

const (
	module   = "github.com/hquorum/hquorum"
	checkout = "../../.."
)

var archive = sync.OnceValues(func() ([]byte, error) {
	return exec.Command("git", "-C", checkout, "archive", commit, ":!test", ":!internal", ":!docs/img").Output()
})

// releasedFiles returns the text of each file of the release whose path matches a pattern.
func releasedFiles(t *testing.T, pattern string) map[string]string {
	t.Helper()
	all, err := archive()
	if err != nil {
		t.Fatalf("git archive %s: %v (a clone with the whole history is needed)", commit, err)
	}
	files, wanted := map[string]string{}, regexp.MustCompile(pattern)
	for in := tar.NewReader(bytes.NewReader(all)); ; {
		head, err := in.Next()
		if errors.Is(err, io.EOF) {
			return files
		}
		peer.Need(t, err)
		if head.Typeflag == tar.TypeReg && wanted.MatchString(head.Name) {
			text, err := io.ReadAll(in)
			peer.Need(t, err)
			files[head.Name] = string(text)
		}
	}
}

// pages matches the manual. The pages in docs/design are no part of it.
const pages = `^(README|SECURITY|docs/[^/]+)\.md$`

// findInRelease returns the first group of each match of pattern in the release's files, sorted and without
// repetitions. It ends the test if there are fewer than least, so that a mistake in a pattern cannot make a test pass.
func findInRelease(t *testing.T, files, pattern string, least int) []string {
	t.Helper()
	found, expr := map[string]bool{}, regexp.MustCompile(pattern)
	for _, text := range releasedFiles(t, files) {
		for _, match := range expr.FindAllStringSubmatch(text, -1) {
			found[match[1]] = true
		}
	}
	if len(found) < least {
		t.Fatalf("%s has %d matches of %s; want at least %d", files, len(found), pattern, least)
	}
	return slices.Sorted(maps.Keys(found))
}

func read(t *testing.T, file string) string {
	t.Helper()
	text, err := os.ReadFile(file)
	peer.Need(t, err)
	return string(text)
}

func lines(text string) []string {
	return strings.FieldsFunc(text, func(r rune) bool { return r == '\n' })
}

func save(t *testing.T, file, text string) {
	t.Helper()
	peer.Need(t, errors.Join(os.MkdirAll(filepath.Dir(file), 0o755), os.WriteFile(file, []byte(text), 0o644)))
}
