package datadir

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"

	"github.com/hquorum/hquorum/internal/base/disk"
	"github.com/hquorum/hquorum/internal/storage/fault"
)

// Lock creates dir and takes DIR/LOCK, without waiting. The lock goes with
// the process, however it ends; the file stays and tells who had it last. release
// leaves all in dir to its owner.
func Lock(dir string) (release func() error, err error) {
	if err := disk.MakeDir(dir); err != nil {
		return nil, fault.Dir(dir, err)
	}
	file, err := os.OpenFile(filepath.Join(dir, "LOCK"), os.O_CREATE|os.O_RDWR, 0o600)
	if err != nil {
		return nil, fault.Dir(dir, err)
	}
	if err := syscall.Flock(int(file.Fd()), syscall.LOCK_EX|syscall.LOCK_NB); err != nil {
		defer file.Close()
		if errors.Is(err, syscall.EWOULDBLOCK) {
			return nil, fmt.Errorf("%w: %s is held by %s; stop it, or choose another directory", fault.ErrInUse, dir,
				holder(file))
		}
		return nil, fmt.Errorf("%w: lock %s: %w", fault.ErrDir, file.Name(), err)
	}
	if err := errors.Join(file.Truncate(0), writePid(file)); err != nil {
		return nil, errors.Join(fault.Dir(dir, err), file.Close())
	}
	return func() error {
		leaveToOwner(dir)
		return file.Close()
	}, nil
}

// leaveToOwner gives what root has made in dir to the owner of dir: else a restore by
// root would be the last that the service's user can open. Where root may not do that,
// as on some network disks, that user is told when it tries (dirError).
func leaveToOwner(dir string) {
	info, err := os.Stat(dir)
	if err != nil || os.Geteuid() != 0 {
		return
	}
	owner := info.Sys().(*syscall.Stat_t)
	if owner.Uid == 0 {
		return
	}
	root, err := os.OpenRoot(dir) // whatever links the owner has put there
	if err != nil {
		return
	}
	defer root.Close()
	_ = fs.WalkDir(root.FS(), ".", func(path string, _ fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		return root.Lchown(path, int(owner.Uid), int(owner.Gid))
	})
}

func writePid(file *os.File) error {
	_, err := file.WriteAt([]byte(strconv.Itoa(os.Getpid())+"\n"), 0)
	return err
}

func holder(file *os.File) string {
	content, _ := io.ReadAll(io.LimitReader(file, 32))
	if pid, err := strconv.Atoi(strings.TrimSpace(string(content))); err == nil {
		return fmt.Sprintf("process %d", pid)
	}
	return "another process"
}
