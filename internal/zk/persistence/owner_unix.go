//go:build unix

package persistence

import (
	"os"
	"syscall"
)

// own gives path to the owner of dir if the process runs as root, so that a ZooKeeper of that user can use it.
func own(dir, path string) error {
	info, err := os.Stat(dir)
	if err != nil || os.Geteuid() != 0 {
		return err
	}
	if owner, ok := info.Sys().(*syscall.Stat_t); ok {
		return os.Lchown(path, int(owner.Uid), int(owner.Gid))
	}
	return nil
}

// foreign reports whether dir belongs to another user and the process, not being root, cannot give files to that user.
func foreign(dir string) bool {
	info, err := os.Stat(dir)
	if err != nil || os.Geteuid() == 0 {
		return false
	}
	owner, ok := info.Sys().(*syscall.Stat_t)
	return ok && int(owner.Uid) != os.Geteuid()
}
