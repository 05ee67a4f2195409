package datadir

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/rs/zerolog"

	"github.com/hquorum/hquorum/internal/base/disk"
	"github.com/hquorum/hquorum/internal/etcd/bootstrap"
	"github.com/hquorum/hquorum/internal/etcd/files"
	"github.com/hquorum/hquorum/internal/etcd/verify"
	"github.com/hquorum/hquorum/internal/storage/fault"
	"github.com/hquorum/hquorum/internal/storage/journal"
	"github.com/hquorum/hquorum/internal/storage/record"
)

// Dir is a data directory, and what the server that uses it may do there.
type Dir struct {
	Path   string
	Prefix string // of hquorum's keys; empty means the default
	// Listed is the length of the server's member list. It is 0 for a standalone server.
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

// CheckUsable returns an error if d is the directory of a ZooKeeper, or if it has no data although it must have some.
func (d Dir) CheckUsable() error {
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
	// with these files, etcd would wait forever for unknown members
	if err := files.DeleteUninitialized(d.Etcd()); err != nil {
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

// PrepareMember calls Prepare for a member of a quorum. If the member may replace itself, PrepareMember returns a
// description of any damage instead of an error.
func (d Dir) PrepareMember() (data *Summary, damage string, err error) {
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

// Writable creates dir and checks that it is writable, because etcd would panic if it is not.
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

// ErrMissing means that a directory which a server has used no longer has etcd's data.
var ErrMissing = errors.New("etcd's data is missing")

// usageMarkers are the paths that a server creates in its data directory once its etcd has data.
var usageMarkers = []string{"ZXID", filepath.Join(journal.Link, "0"), filepath.Join("history", "version-2")}

// usageMarkersFound returns the usageMarkers that exist in the data directory.
func (d Dir) usageMarkersFound() (found []string) {
	for _, name := range usageMarkers {
		if _, err := os.Stat(filepath.Join(d.Path, name)); err == nil {
			top, _, _ := strings.Cut(name, string(filepath.Separator))
			found = append(found, top)
		}
	}
	return found
}

// HadData reports whether a directory that has no data now had some before.
func (d Dir) HadData() bool {
	return len(d.usageMarkersFound()) > 0 && !d.Replace || len(DamagedDirs(d.Path)) > 0
}

// checkEmpty returns an error if no new etcd may be created in a directory that has none: HBase would mistake an
// empty quorum for a new cluster. A server with a member list may still join the other members.
func (d Dir) checkEmpty() error {
	switch found := d.usageMarkersFound(); {
	case d.Listed > 0 && d.HadData():
	case len(found) > 0 && !d.Replace:
		return fmt.Errorf("%w: %w from %s, although a server has left %s there: put etcd/ back, "+
			"or restore a snapshot (hquorum snapshot restore), or, if there are other members, set --members as on "+
			"them; to start an empty quorum, move the directory aside",
			fault.ErrDir, ErrMissing, d.Path, strings.Join(found, ", "))
	case d.RequireData:
		return fmt.Errorf("%w: there is no hquorum data in %s: is the volume mounted, "+
			"and is this the right directory?",
			fault.ErrDir, d.Path)
	}
	return nil
}

// Summary describes the data in a directory before its etcd starts.
type Summary struct {
	Quorum, Member string
	Members        []bootstrap.Member
	Removed        []string // IDs
	Past           *bootstrap.Past
	// Committed is the index up to which etcd will replay its WAL. Written is when the WAL was last written.
	Committed uint64
	Written   time.Time
	// NeverElected means that the quorum never held an election, so this member has promised nothing.
	NeverElected bool
	// Unused means that this is the quorum's only member, and that no client has written to its tree.
	Unused bool
}

func (d Dir) summarize(f *files.Files) *Summary {
	s := &Summary{Members: f.Members(), NeverElected: f.NeverElected(), Unused: d.Listed > 0 && d.isUnused(f)}
	s.Quorum, s.Member = f.IDs()
	s.Removed, s.Committed, s.Written = f.Removed(), f.Committed(), f.Written()
	generations := f.Key(verify.GenerationsKey)
	s.Past = bootstrap.DecodePast(generations.Value, generations.Modified, f.Revision())
	return s
}

// isUnused computes Summary.Unused. When in doubt it returns false: for unknown keys, a journal, or writes that
// the database has not applied.
func (d Dir) isUnused(f *files.Files) bool {
	return f.Settled() && !slices.ContainsFunc(f.Keys(), func(k files.Key) bool {
		key, ours := strings.CutPrefix(k.Name, cmp.Or(d.Prefix, verify.DefaultPrefix))
		return k.Name != verify.GenerationsKey && (!ours || !isBuiltIn(key, k.Value))
	})
}

// isBuiltIn reports whether a key contains no client data other than sessions.
func isBuiltIn(key string, value []byte) bool {
	switch kind, _, _ := record.ParseKey(key); kind {
	case record.KindHead, record.KindSum, record.KindRelay, record.KindServer, record.KindTurn:
		return true
	case record.KindMeta:
		return bytes.Equal(value, record.FormatMeta())
	case record.KindRecord:
		r, err := record.DecodeRecord(value)
		return err == nil && !slices.ContainsFunc(r.Txns, func(t record.Txn) bool {
			return slices.ContainsFunc(t.Changes, func(c record.Change) bool { return c.Path != "" })
		})
	case record.KindPage:
		builtIn := true
		err := record.DecodePage(value, func(i *record.Item) {
			builtIn = builtIn && (i.Path == "" || i.Path.Special() &&
				(i.Node == nil || i.Node.Version+i.Node.Aversion == 0))
		})
		return err == nil && builtIn
	default:
		return false
	}
}
