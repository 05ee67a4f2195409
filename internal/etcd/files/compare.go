package files

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"syscall"

	"github.com/ncw/directio"

	"github.com/hquorum/hquorum/internal/storage/record"
)

const (
	compareBytes = 256 << 10
	// compareAttempts is how many times in a row a difference must appear, because etcd writes to the file meanwhile.
	compareAttempts = 3
)

// CompareWithDisk reads a file with direct I/O, and compares it with the page cache. Otherwise damage under a cached
// page would stay hidden until the machine restarts. It does nothing on a file system without direct I/O.
func CompareWithDisk(ctx context.Context, name string) error {
	cached, err := os.Open(name)
	if err != nil {
		return err
	}
	defer cached.Close()
	disk, err := directio.OpenFile(name, os.O_RDONLY, 0)
	if err != nil {
		return diskReadError(name, err)
	}
	defer disk.Close()
	one, err := cached.Stat()
	if err != nil {
		return err
	}
	if other, err := disk.Stat(); err != nil || !os.SameFile(one, other) { // it was just defragmented
		return err
	}
	return diskReadError(name, compareFiles(ctx, cached, disk, one.Size()))
}

func diskReadError(name string, err error) error {
	switch {
	case errors.Is(err, syscall.EINVAL):
		return nil
	case errors.Is(err, syscall.EIO), errors.Is(err, errOtherBytes):
		return fmt.Errorf("%w: %s: %w", record.ErrDamaged, name, err)
	}
	return err
}

var errOtherBytes = errors.New("the disk returns different bytes from those that were written")

// compareFiles returns errOtherBytes if disk differs from cached in a part that does not change.
func compareFiles(ctx context.Context, cached, disk io.ReaderAt, size int64) error {
	before, after, stored := make([]byte, compareBytes), make([]byte, compareBytes), directio.AlignedBlock(compareBytes)
	differs := func(at int64) (bool, error) {
		n := min(compareBytes, size-at)
		for _, read := range []struct {
			from io.ReaderAt
			into []byte
		}{{cached, before}, {disk, stored}, {cached, after}} {
			if got, err := read.from.ReadAt(read.into, at); int64(got) < n {
				return false, err
			}
		}
		return bytes.Equal(before[:n], after[:n]) && !bytes.Equal(before[:n], stored[:n]), ctx.Err()
	}
	for at, attempts := int64(0), 0; at < size; {
		switch different, err := differs(at); {
		case err != nil:
			return err
		case !different:
			at, attempts = at+compareBytes, 0
		case attempts+1 == compareAttempts:
			return fmt.Errorf("%w, near offset %d", errOtherBytes, at)
		default:
			attempts++
		}
	}
	return nil
}
