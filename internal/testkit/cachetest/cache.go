// Package cachetest finds the directory that all test processes of a user share, and locks files in it.
package cachetest

import (
	"fmt"
	"os"
	"path/filepath"
	"syscall"
)

// Dir returns the directory for downloads, class paths and built binaries: os.UserCacheDir()/hquorum, or the directory
// named by the environment variable HQUORUM_CACHE.
func Dir() (string, error) {
	dir := os.Getenv("HQUORUM_CACHE")
	if dir == "" {
		base, err := os.UserCacheDir()
		if err != nil {
			return "", fmt.Errorf("no cache directory (set HQUORUM_CACHE): %w", err)
		}
		dir = filepath.Join(base, "hquorum")
	}
	return dir, os.MkdirAll(dir, 0o755)
}

// TryLock takes an exclusive lock on path without waiting. release is nil if the lock is already held. The lock ends
// with the process, so a killed process leaves no stale lock.
func TryLock(path string) (release func(), err error) {
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		return nil, err
	}
	file, err := os.OpenFile(path, os.O_CREATE|os.O_RDWR, 0o644)
	if err != nil {
		return nil, err
	}
	if syscall.Flock(int(file.Fd()), syscall.LOCK_EX|syscall.LOCK_NB) != nil {
		return nil, file.Close()
	}
	return func() { file.Close() }, nil
}
