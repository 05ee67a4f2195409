package backend

import (
	"cmp"
	"context"
	"errors"

	"github.com/hquorum/hquorum/internal/etcd/datadir"
	"github.com/hquorum/hquorum/internal/etcd/files"
	"github.com/hquorum/hquorum/internal/member"
	"github.com/hquorum/hquorum/shim/store"
)

// Stored reads the database of a stopped embedded etcd. It does not see writes that are only in the journal, and after
// a crash it may miss the last ones in etcd's WAL.
type Stored struct {
	Dir    string // EmbeddedConfig.Dir
	Prefix string
}

// Load reads the keys as store.Store's Load does. It changes nothing, and needs no other member.
func (s Stored) Load(ctx context.Context, each func(store.KV) error) (rev store.Revision, err error) {
	var refused error
	err = files.Inspect(datadir.Dir{Path: s.Dir}.Etcd(), func(f *files.Files) error {
		rev, refused = datadir.Keys{Files: f, Prefix: s.Prefix}.Load(ctx, each)
		return nil
	})
	return rev, cmp.Or(err, refused)
}

// CheckData checks the files in the data directory of a stopped server: etcd's WAL, the structure of its database,
// whether the two agree, and the journal. It changes no file, and does not check the tree in the database. The state
// that a crash or a power cut leaves does not count as damage.
//
// The error matches ErrInUse if a server is running in dir. Otherwise it matches ErrDir, and says what is damaged and
// what to do.
func CheckData(dir string) (err error) {
	d := datadir.Dir{Path: dir, RequireData: true}
	if !d.HasEtcd() {
		return d.Suits()
	}
	release, err := datadir.Lock(dir)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, release()) }()
	return d.CheckFiles()
}

// CheckDir refuses the directory of a ZooKeeper, which a zoo.cfg names: clients would find nothing of what
// is in there, and HBase takes an empty quorum for a new cluster's. The error matches ErrDir.
func CheckDir(dir string) error { return datadir.Dir{Path: dir}.RefuseZooKeeper() }

// Free returns how many bytes can still be written to the disk of a directory.
func Free(dir string) (int64, error) { return datadir.Free(dir) }

// Survive makes the member whose data is in c.Dir, and which does not run, the only one
// of its cluster: for when most are lost for good. What the others had agreed on without
// it is gone, and if one of them lives there are two clusters. ctx bounds it.
func Survive(ctx context.Context, c EmbeddedConfig) error { return member.Survive(ctx, c.life()) }
