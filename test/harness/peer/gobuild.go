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

// buildTool builds the Go package pkg, as seen from dir (empty: the checkout), into the cache and links the binary to
// target, so that a later build does not change what a running peer restarts with. Go's own cache makes the second
// build a matter of a second; where much is to be compiled progress hears how far it is.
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
	out := &packages{progress: progress}
	build := exec.CommandContext(ctx, "go", append(append([]string{"build", "-v", "-o", binary}, flags...), pkg)...)
	build.Dir, build.Stdout, build.Stderr = cmp.Or(dir, top), out, out
	if err := build.Run(); err != nil {
		return fmt.Errorf("go build %s: %w\n%s", pkg, err, lastLines(out.text.Bytes(), 30))
	}
	tool.binary = binary
	return linkOrCopy(binary, target)
}

// tools has a builtTool for each program, so that this process asks Go only once, even if servers start together.
var tools sync.Map

type builtTool struct {
	sync.Mutex
	binary string // set once it is up to date
}

// packages takes what `go build -v` prints, a line for each package that it compiles.
type packages struct {
	progress Progress
	text     bytes.Buffer
	told     int
}

// Write implements io.Writer.
func (p *packages) Write(b []byte) (int, error) {
	p.text.Write(b)
	if n := bytes.Count(p.text.Bytes(), []byte("\n")); n >= p.told+50 {
		p.told = n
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
