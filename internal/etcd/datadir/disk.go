package datadir

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"syscall"
	"time"

	"go.etcd.io/etcd/client/pkg/v3/fileutil"

	"github.com/hquorum/hquorum/internal/base/disk"
	"github.com/hquorum/hquorum/internal/base/timeouts"
	"github.com/hquorum/hquorum/internal/etcd/files"
	"github.com/hquorum/hquorum/internal/storage/fault"
	"github.com/hquorum/hquorum/internal/storage/journal"
)

// This file checks that the disk of a data directory is fast enough, has enough free space, and survives a reboot.

const (
	syncSamples    = 20                    // how many synced writes are timed
	maxSyncLatency = timeouts.Election / 2 // a disk with a slower median is refused
	lowFreeBytes   = 1 << 30               // less free space than this gets a warning

	// minRestartRoom is the space for the WAL's next file, in a directory that already has data.
	minRestartRoom = 96 << 20
)

// Preflight checks d and its disk, and returns the findings. It also checks journal, which is the journal's directory
// if that is outside of d.
func (d Dir) Preflight(journal string) (_ []fault.Finding, err error) {
	dir, exists := nearestExisting(d.Path)
	data := fault.NewFinding("data directory", d.Path)
	if exists {
		release, locked := Lock(d.Path)
		if locked != nil {
			return nil, locked
		}
		defer func() { err = errors.Join(err, release()) }()
		if damage := d.CheckFiles(); damage != nil {
			data = data.With(fault.Refused, damage.Error())
		}
	} else {
		data.Note = "it will be created"
	}
	needed := int64(minRestartRoom)
	if d.IsNew() {
		needed = fault.MinFreeBytes
	}
	found, err := checkDisk(dir, needed)
	return slices.Concat([]fault.Finding{data}, found, d.checkJournalDir(journal)), err
}

// nearestExisting returns dir if it exists, and otherwise its nearest ancestor that does.
func nearestExisting(dir string) (nearest string, exists bool) {
	for at := filepath.Clean(dir); ; at = filepath.Dir(at) {
		if _, err := os.Stat(at); err == nil || at == filepath.Dir(at) {
			return at, at == filepath.Clean(dir)
		}
	}
}

// checkDisk measures the latency of a synced write, and the free space.
func checkDisk(dir string, needed int64) ([]fault.Finding, error) {
	took, err := timeSyncs(dir)
	if err != nil {
		return nil, fault.Dir(dir, err)
	}
	sync := fault.NewFinding("a synced write", fmt.Sprintf("%s, at most %s",
		took[len(took)/2].Round(10*time.Microsecond), took[len(took)-1].Round(10*time.Microsecond)))
	switch median := took[len(took)/2]; {
	case median > maxSyncLatency:
		sync.Verdict, sync.Note = fault.Refused, "a leader on this disk will keep losing leadership: use another disk"
	case median > timeouts.WarnFlush:
		sync.Verdict, sync.Note = fault.WorkedAround, "every client write waits for at least one synced write, "+
			"so a faster disk would help"
	}
	free, err := Free(dir)
	if err != nil {
		return nil, err
	}
	room := fault.NewFinding("free disk", fmt.Sprintf("%d MiB", free>>20))
	if free < needed {
		room.Verdict, room.Note = fault.Refused, fmt.Sprintf("etcd needs %d MiB to start: free some space",
			needed>>20)
	} else if free < lowFreeBytes {
		room.Verdict, room.Note = fault.WorkedAround, "low: etcd's WAL alone grows to 450 MB, "+
			"and the server stops on a full disk"
	}
	return append([]fault.Finding{sync, room}, checkPersistent(dir)...), nil
}

// checkPersistent returns a finding if the files in dir would be lost when the machine restarts.
func checkPersistent(dir string) []fault.Finding {
	if !disk.InMemory(dir) {
		return nil
	}
	f := fault.NewFinding("file system", dir+" is in memory (tmpfs)").With(fault.Risky,
		"a reboot loses all data: use a disk")
	return []fault.Finding{f}
}

// checkJournalDir checks the directory of a journal that is outside of the data directory.
func (d Dir) checkJournalDir(place string) []fault.Finding {
	if place == "" {
		return nil
	}
	dir, _ := nearestExisting(place)
	f := fault.NewFinding("journal directory", place)
	inUse := filepath.Dir(journal.Dir(d.Path)) == filepath.Clean(place)
	if _, err := timeSyncs(dir); err != nil {
		f.Verdict, f.Note = fault.WorkedAround, fmt.Sprintf("writes would wait for etcd: %v", disk.Explain(err))
	} else if free, err := Free(dir); err == nil && !inUse && free < 2*journal.Size {
		f.Verdict = fault.WorkedAround
		f.Note = fmt.Sprintf("writes would wait for etcd: the journal needs %d MiB, so free some space",
			2*journal.Size>>20)
	}
	return append([]fault.Finding{f}, checkPersistent(dir)...)
}

// timeSyncs times a series of synced writes, and returns the durations in ascending order.
func timeSyncs(dir string) ([]time.Duration, error) {
	file, err := os.CreateTemp(dir, ".probe-")
	if err != nil {
		return nil, err
	}
	defer func() { _ = os.Remove(filepath.Join(dir, filepath.Base(file.Name()))) }()
	defer file.Close()
	took := make([]time.Duration, 0, syncSamples)
	for range syncSamples {
		start := time.Now()
		if _, err := file.Write(make([]byte, 4<<10)); err != nil {
			return nil, err
		}
		if err := file.Sync(); err != nil {
			return nil, err
		}
		took = append(took, time.Since(start))
	}
	slices.Sort(took)
	return took, nil
}

// Free returns how many bytes can still be written to the disk of a directory.
func Free(dir string) (int64, error) {
	var fs syscall.Statfs_t
	if err := syscall.Statfs(dir, &fs); err != nil {
		return 0, fmt.Errorf("%w: %w", fault.ErrDir, err)
	}
	return int64(fs.Bavail * uint64(fs.Bsize)), nil
}

// CheckRoom returns an error if the disk is too full for etcd to start with the data in d. It tries to allocate the
// space, because the free space of a file system does not reflect quotas and reserved blocks. It ignores any other
// error, which etcd's start will explain.
func (d Dir) CheckRoom() error {
	needed := files.SpaceNeeded(d.Etcd())
	if needed == 0 {
		return nil
	}
	err := allocate(d.Path, needed)
	if errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT) {
		return fmt.Errorf("%w: the disk that holds %s is full: free at least %d MiB there",
			fault.ErrDir, d.Path, fault.MinFreeBytes>>20)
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
