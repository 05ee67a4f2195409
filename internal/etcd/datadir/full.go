package datadir

import (
	"errors"
	"fmt"
	"os"
	"syscall"

	"go.etcd.io/etcd/client/pkg/v3/fileutil"

	"github.com/hquorum/hquorum/internal/etcd/files"
	"github.com/hquorum/hquorum/internal/storage/fault"
)

// CheckRoom returns an error if the disk is too full for etcd to start with the data in d. It tries to allocate the
// space, because the free space of a file system says nothing about quotas and reserved blocks. Any other trouble is
// left to the start, which explains it.
func (d Dir) CheckRoom() error {
	needed := files.Room(d.Etcd())
	if needed == 0 {
		return nil
	}
	err := allocate(d.Path, needed)
	if errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT) {
		return fmt.Errorf("%w: the disk that holds %s is full: free at least %d MiB there",
			fault.ErrDir, d.Path, fault.LeastRoom>>20)
	}
	return nil
}

// allocate takes space in dir, and gives it back.
func allocate(dir string, bytes int64) error {
	file, err := os.CreateTemp(dir, ".probe-")
	if err != nil {
		return err
	}
	defer file.Close()
	return errors.Join(os.Remove(file.Name()), fileutil.Preallocate(file, bytes, true))
}
