package peer

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/hquorum/hquorum/internal/base/timeouts"
	"github.com/hquorum/hquorum/internal/testkit/cachetest"
)

// cached returns the cache directory called name for content, filling it first where it does not exist. One
// process fills at a time, the others wait; what a failed or interrupted fill wrote is never taken for the content.
func cached(ctx context.Context, name string, content []byte, fill func(dir string) error) (string, error) {
	root, err := cachetest.Dir()
	if err != nil {
		return "", err
	}
	sum := sha256.Sum256(content)
	dir := filepath.Join(root, name+"-"+hex.EncodeToString(sum[:6]))
	if exists(dir) {
		return dir, nil
	}
	unlock, err := lockFile(ctx, filepath.Join(root, name+".lock"))
	if err != nil {
		return "", err
	}
	defer unlock()
	if exists(dir) {
		return dir, nil
	}
	work, err := os.MkdirTemp(root, name+".filling-")
	if err != nil {
		return "", err
	}
	defer func() { _ = os.RemoveAll(work) }() // renamed by then, if all went well
	if err := fill(work); err != nil {
		return "", err
	}
	return dir, os.Rename(work, dir)
}

// lockFile takes an exclusive lock on path, waiting for other processes and goroutines, and returns its release.
// The lock goes with the process, so a killed one leaves none.
func lockFile(ctx context.Context, path string) (release func(), err error) {
	for {
		release, err := cachetest.TryLock(path)
		if err != nil || release != nil {
			return release, err
		}
		if err := timeouts.Sleep(ctx, 100*time.Millisecond); err != nil {
			return nil, fmt.Errorf("wait for lock %s: %w", path, err)
		}
	}
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}
