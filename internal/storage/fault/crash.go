package fault

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"syscall"
)

// These errors do not mean that the data is damaged.
var (
	resourceErrors = []syscall.Errno{
		syscall.EMFILE, syscall.ENFILE, syscall.ENOMEM, syscall.ENOBUFS, syscall.ENOLCK, syscall.EAGAIN, syscall.EFBIG,
	}
	mountErrors = []syscall.Errno{
		syscall.ESTALE, syscall.ENOTCONN, syscall.ETIMEDOUT, syscall.ENODEV, syscall.ENOTSUP, syscall.ENOSYS,
		syscall.EBUSY, syscall.EINTR,
	}
)

// Crash is the reason why etcd cannot continue. etcd returns no error in that case: it panics, or logs the reason and
// tries to exit the process.
type Crash struct {
	Reason  string
	Journal string // the journal's directory, if a write to the journal failed
}

// Error implements error.
func (c Crash) Error() string { return c.Reason }

// Advise returns an error that advises the operator what to do about a crash of the etcd in dir.
func (c Crash) Advise(dir string) error {
	mentions := func(cause syscall.Errno) bool { return strings.Contains(c.Reason, cause.Error()) }
	switch {
	case mentions(syscall.ENOSPC), mentions(syscall.EDQUOT):
		return fmt.Errorf("%w: the disk that holds %s is full: free at least %d MiB there, and start again",
			ErrDir, cmp.Or(c.Journal, dir), MinFreeBytes>>20)
	case c.Journal != "":
		return fmt.Errorf("%w: the disk that holds the journal in %s fails (%w): repair it and start again; "+
			"if it is lost, start once with --restored and another --journal-dir, "+
			"which loses the last second of writes",
			ErrDir, c.Journal, c)
	case mentions(syscall.EIO), mentions(syscall.EROFS):
		return fmt.Errorf("%w: the disk that holds %s fails (%w): move the directory to another one", ErrDir, dir, c)
	case slices.ContainsFunc(resourceErrors, mentions):
		return fmt.Errorf("%w: the system denies etcd what it needs for %s (%w): free some memory, or raise this "+
			"process's limits (ulimit), and start again", ErrDir, dir, c)
	case slices.ContainsFunc(mountErrors, mentions):
		return fmt.Errorf("%w: the file system that holds %s does not work (%w): check how it is mounted, or move "+
			"the directory to a local disk", ErrDir, dir, c)
	case mentions(syscall.EACCES), mentions(syscall.EPERM):
		return fmt.Errorf("%w: %w; run this as the owner of %s, who must own everything in it (chown -R)",
			ErrDir, c, dir)
	}
	return DamageError{fmt.Errorf("%w: etcd cannot continue with its data in %s (%w): if the data is damaged, "+
		"restore a snapshot to another directory (hquorum snapshot restore), or, if there are other members, "+
		"move this one's data directory aside, and start it again", ErrDir, dir, c), c.Reason}
}

// DamageError means that the data is damaged, as opposed to a full disk or wrong permissions.
type DamageError struct {
	error
	Cause string
}

func (e DamageError) Unwrap() error { return e.error }
