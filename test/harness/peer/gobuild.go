package peer

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"

	"github.com/hquorum/hquorum/internal/testkit/cachetest"
)

// buildTool builds the Go package pkg in dir (the checkout if dir is empty). It puts the binary in the cache and links
// it to target, so that a later build does not change the binary with which a running peer restarts. Thanks to Go's
// build cache, a second build takes about a second. A long build reports to progress how many packages it has compiled.
func buildTool(ctx context.Context, progress Progress, dir, pkg, target string, flags ...string) error {
	key := fmt.Sprint(dir, pkg, flags)
	entry, _ := tools.LoadOrStore(key, new(builtTool))
	tool := entry.(*builtTool)
	tool.Lock()
	defer tool.Unlock()
	if tool.binary != "" {
		return linkOrCopy(tool.binary, target)
	}
	root, err := cachetest.Dir()
	if err != nil {
		return err
	}
	top, err := checkout(ctx)
	if err != nil {
		return err
	}
	sum := sha256.Sum256([]byte(top + key))
	binary := filepath.Join(root, "bin", fmt.Sprintf("%s-%x", filepath.Base(target), sum[:4]))
	unlock, err := lockFile(ctx, binary+".lock")
	if err != nil {
		return err
	}
	defer unlock()
	out := &buildOutput{progress: progress}
	build := exec.CommandContext(ctx, "go", append(append([]string{"build", "-v", "-o", binary}, flags...), pkg)...)
	build.Dir, build.Stdout, build.Stderr = cmp.Or(dir, top), out, out
	if err := build.Run(); err != nil {
		return fmt.Errorf("go build %s: %w\n%s", pkg, err, lastLines(out.text.Bytes(), 30))
	}
	tool.binary = binary
	return linkOrCopy(binary, target)
}

// tools has a builtTool for each program, so that this process runs go build only once, even if servers start together.
var tools sync.Map

type builtTool struct {
	sync.Mutex
	binary string // set once it is up to date
}

// buildOutput collects the output of `go build -v`, which is one line for each compiled package, and reports progress.
type buildOutput struct {
	progress Progress
	text     bytes.Buffer
	reported int
}

// Write implements io.Writer.
func (p *buildOutput) Write(b []byte) (int, error) {
	p.text.Write(b)
	if n := bytes.Count(p.text.Bytes(), []byte("\n")); n >= p.reported+50 {
		p.reported = n
		p.progress.say("  %d packages compiled", n)
	}
	return len(b), nil
}

// linkOrCopy makes target the same file as source, or a copy of it where they are on different file systems.
func linkOrCopy(source, target string) error {
	if err := os.MkdirAll(filepath.Dir(target), 0o755); err != nil {
		return err
	}
	if os.Link(source, target) == nil {
		return nil
	}
	content, err := os.ReadFile(source)
	if err != nil {
		return err
	}
	return os.WriteFile(target, content, 0o755)
}

// checkout returns the top directory of the sources, from anywhere in them.
func checkout(ctx context.Context) (string, error) {
	const pkg = "github.com/hquorum/hquorum"
	out, err := exec.CommandContext(ctx, "go", "list", "-e", "-f", "{{.Dir}}", pkg).Output()
	dir := strings.TrimSpace(string(out))
	if err != nil || dir == "" {
		return "", fmt.Errorf("find the sources of %s (run inside the hquorum checkout): %w", pkg, err)
	}
	return dir, nil
}
