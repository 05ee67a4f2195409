package datadir

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/rs/zerolog"

	"github.com/hquorum/hquorum/internal/base/disk"
	"github.com/hquorum/hquorum/internal/etcd/files"
	"github.com/hquorum/hquorum/internal/storage/fault"
	"github.com/hquorum/hquorum/internal/storage/journal"
	"github.com/hquorum/hquorum/internal/storage/record"
)

// Dir is a data directory, and what the server that uses it may do there.
type Dir struct {
	Path   string
	Prefix string // of hquorum's keys; empty means the default
	// Listed is the length of the server's member list. It is 0 for a server that is alone.
	Listed int
	// RequireData and Replace are as in package backend's EmbeddedConfig.
	RequireData, Replace bool
	Log                  zerolog.Logger
}

// Etcd returns etcd's own directory.
func (d Dir) Etcd() string { return filepath.Join(d.Path, "etcd") }

// HasEtcd reports whether etcd has created anything in d.
func (d Dir) HasEtcd() bool { return files.Exist(d.Etcd()) }

// IsNew reports whether etcd has never run in d.
func (d Dir) IsNew() bool { return files.IsNew(d.Etcd()) }

// RefuseZooKeeper returns an error if d is the directory of a ZooKeeper.
func (d Dir) RefuseZooKeeper() error {
	_, err := os.Stat(filepath.Join(d.Path, "version-2"))
	if found := err == nil; !found || !d.IsNew() {
		return nil
	}
	return fmt.Errorf("%w: %s has the data of a ZooKeeper: name another directory with --data-dir. "+
		"To move that data and all its sessions to hquorum, use `hquorum join` while the ZooKeeper runs, "+
		"or `hquorum import %s` when it has stopped", fault.ErrDir, d.Path, d.Path)
}

// Suits refuses the directory of a ZooKeeper, and a directory without data if there has to be some.
func (d Dir) Suits() error {
	if err := d.RefuseZooKeeper(); err != nil || !d.IsNew() {
		return err
	}
	return d.checkEmpty()
}

// Prepare checks etcd's files, and repairs the states after a crash that etcd cannot handle. It changes nothing if
// the files are damaged. It returns nil if the directory has no data.
func (d Dir) Prepare() (data *Summary, err error) {
	err = d.Inspect(func(f *files.Files) error {
		if f.Uninitialized() {
			return nil
		}
		data = d.summarize(f)
		return f.Repair(d.Log)
	})
	if err != nil {
		return nil, err
	}
	if data != nil {
		return data, nil
	}
	if err := d.checkEmpty(); err != nil {
		return nil, err
	}
	if err := files.Forget(d.Etcd()); err != nil { // with these files, etcd would wait forever for unknown members
		return nil, fault.Dir(d.Etcd(), err)
	}
	return nil, nil
}

// Inspect is files.Inspect with advice in its error.
func (d Dir) Inspect(use func(*files.Files) error) error {
	err := files.Inspect(d.Etcd(), use)
	if crash := (fault.Crash{}); errors.As(err, &crash) {
		return crash.Advise(d.Etcd())
	}
	return err
}

// CheckFiles checks etcd's files and the journal, and changes nothing. The caller holds the lock.
func (d Dir) CheckFiles() error {
	var journalErr error
	err := d.Inspect(func(f *files.Files) error {
		for _, prefix := range Prefixes(f) {
			meta, head := f.NextValue(prefix+record.MetaKey), f.NextValue(prefix+record.HeadKey)
			journalErr = cmp.Or(journalErr, journal.CheckHome(d.Path, meta, head))
		}
		return nil
	})
	return cmp.Or(err, journalErr)
}

// Prefixes returns the prefixes under which etcd's files have a tree.
func Prefixes(f *files.Files) (all []string) {
	for _, k := range f.Keys() {
		if prefix, found := strings.CutSuffix(k.Name, record.MetaKey); found && strings.HasSuffix(prefix, "/") {
			all = append(all, prefix)
		}
	}
	return all
}

// Examine calls Prepare for a member of a quorum. If the member may replace itself, examine returns a description of
// any damage instead of an error.
func (d Dir) Examine() (data *Summary, damage string, err error) {
	if damage, err = d.reviewMark(); err != nil {
		return nil, "", err
	}
	if damage == "" {
		var found fault.DamageError
		if data, err = d.Prepare(); !errors.As(err, &found) || d.Listed == 1 {
			return data, "", err
		}
		damage = record.ErrDamaged.Error() + ": " + found.Cause
	}
	return nil, damage, nil
}

// Writable makes dir and writes to it, since etcd's own complaint is a panic.
func Writable(dir string) error {
	if err := disk.MakeDir(dir); err != nil {
		return fault.Dir(dir, err)
	}
	probe, err := os.CreateTemp(dir, ".probe-")
	if err != nil {
		return fault.Dir(dir, err)
	}
	return errors.Join(probe.Close(), os.Remove(probe.Name()))
}
