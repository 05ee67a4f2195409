package api

import (
	"encoding/json"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// TestReleasedExamplesCompile compiles build 70f9f03's example programs and documentation
// examples, unchanged, against this build.
func TestReleasedExamplesCompile(t *testing.T) {
	suite.In(t, suite.Sample)
	git := func(args ...string) string {
		t.Helper()
		out, err := exec.CommandContext(t.Context(), "git", args...).Output()
		if err != nil {
			t.Fatalf("git %s: %v (a clone with the whole history is needed)", strings.Join(args, " "), err)
		}
		return string(out)
	}
	top := strings.TrimSpace(git("rev-parse", "--show-toplevel"))
	program := regexp.MustCompile(`^examples/.*\.go$|example[a-z_]*_test\.go$`)
	elsewhere := "examples/gohbase/" // a separate module
	listed := func(text string) (files []string) {
		for file := range strings.Lines(text) {
			if file = strings.TrimSpace(file); program.MatchString(file) && !strings.HasPrefix(file, elsewhere) {
				files = append(files, file)
			}
		}
		return files
	}
	then, now := listed(git("ls-tree", "-r", "--full-tree", "--name-only", peer.Released)), listed(git("-C", top, "ls-files"))
	if len(then) < 40 {
		t.Fatalf("%d files", len(then))
	}
	dir, packages := t.TempDir(), []string{}
	replaced := map[string]string{} // by the path in this build; "" hides the file
	for _, file := range now {
		replaced[filepath.Join(top, file)] = ""
	}
	for _, file := range then {
		old := filepath.Join(dir, strings.ReplaceAll(file, "/", "_"))
		text := git("show", peer.Released+":"+file)
		if strings.HasSuffix(file, "_test.go") { // the examples' tests use the harness, which is not part of the API
			text = strings.ReplaceAll(text, "hquorum/test/peer\"", "hquorum/test/harness/peer\"")
		}
		if err := os.WriteFile(old, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		replaced[filepath.Join(top, file)] = old
		packages = append(packages, path.Join(module, path.Dir(file)))
	}
	overlay, err := json.Marshal(map[string]any{"Replace": replaced})
	if err != nil {
		t.Fatal(err)
	}
	file := filepath.Join(dir, "overlay.json")
	if err := os.WriteFile(file, overlay, 0o600); err != nil {
		t.Fatal(err)
	}
	slices.Sort(packages)
	vet := exec.CommandContext(t.Context(), "go", append([]string{"vet", "-overlay", file}, slices.Compact(packages)...)...)
	vet.Dir = filepath.Join(top, "test") // this module sees both the examples and the harness
	if said, err := vet.CombinedOutput(); err != nil {
		t.Errorf("%v\n%s", err, said)
	}
}
