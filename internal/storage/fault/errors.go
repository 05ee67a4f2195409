package fault

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"sync/atomic"
	"syscall"

	"github.com/hquorum/hquorum/internal/base/disk"
)

// Package backend exports these errors under the same names, and documents them.
var (
	ErrInUse       = errors.New("data directory is in use")
	ErrDir         = errors.New("data directory cannot be used")
	ErrUnreachable = errors.New("cannot reach etcd")
	ErrRefused     = errors.New("etcd refused us")
	ErrUnsupported = errors.New("this etcd cannot be used")
	ErrCluster     = errors.New("cannot join the cluster")
	ErrRemoved     = errors.New("this member was removed from its cluster")
	ErrRestart     = errors.New("this member replaces itself at its next start")
	ErrFull        = errors.New("the database is full")
	ErrNotRunning  = errors.New("no server runs on this data directory")
	ErrMember      = errors.New("no such member")
	ErrQuorum      = errors.New("the cluster is not healthy enough")
)

// ErrReplaced means that an external etcd has been rebuilt, or restored with a new cluster ID.
var ErrReplaced = errors.New("an etcd with another cluster ID has replaced the one that hquorum started on")

// MinFreeBytes is the space that a new data directory needs: for two files of etcd's WAL, of 64 MB each, the journal,
// the database and what is written at the start.
const MinFreeBytes = 192 << 20

// Dir adds advice for the operator to err, which was caused by dir or a file in it.
func Dir(dir string, err error) error {
	if _, missing := os.Stat(dir); missing != nil && errors.Is(err, fs.ErrPermission) {
		return fmt.Errorf("%w: %w; create it first, for the user that runs hquorum", ErrDir, err)
	}
	if errors.Is(err, fs.ErrPermission) {
		return fmt.Errorf("%w: %w; run this as the owner of %s, who must own everything in it (chown -R)",
			ErrDir, err, dir)
	}
	if errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT) || errors.Is(err, syscall.EIO) {
		return Crash{Reason: err.Error()}.Advise(dir)
	}
	return fmt.Errorf("%w: %w", ErrDir, disk.Explain(err))
}

// NoSpace wraps the reason why etcd refuses writes, if that reason is its NOSPACE alarm.
type NoSpace struct{ Reason error }

// Error implements error.
func (n NoSpace) Error() string { return n.Reason.Error() }

// Unwrap returns the reason.
func (n NoSpace) Unwrap() error { return n.Reason }

// Latest holds the most recent error of a condition that comes and goes. Its zero value holds nil.
type Latest struct{ last atomic.Pointer[error] }

// Set replaces the error. nil means that there is none.
func (p *Latest) Set(err error) { p.last.Store(&err) }

// Get returns the error, or nil.
func (p *Latest) Get() error {
	if err := p.last.Load(); err != nil {
		return *err
	}
	return nil
}
