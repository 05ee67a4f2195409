package files

import (
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"

	"github.com/coreos/go-semver/semver"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/client/pkg/v3/types"
	"go.etcd.io/etcd/server/v3/etcdserver/api/membership"
	etcdbackend "go.etcd.io/etcd/server/v3/storage/backend"
	"go.etcd.io/etcd/server/v3/storage/schema"
	"go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"
)

// database is the content of etcd's database file.
type database struct {
	applied   position // etcd's consistent index
	members   map[uint64]*membership.Member
	removed   map[uint64]bool
	leases    map[uint64]bool
	alarmed   bool
	compacted uint64               // history may be missing up to this revision
	finished  uint64               // the compaction is complete up to this revision
	revisions []revision           // those in the file
	revision  uint64               // the current one
	keys      map[string]*revision // the keys that exist now
	buckets   map[string]bool
}

// readDatabase reads and checks a database. Like etcd, it treats a missing or empty file as an empty database.
func readDatabase(m *mappedFiles, name string) (*database, error) {
	d := &database{
		members: map[uint64]*membership.Member{}, removed: map[uint64]bool{}, leases: map[uint64]bool{},
		keys: map[string]*revision{}, buckets: map[string]bool{}, revision: 1,
	}
	file, _, err := m.open(name)
	if errors.Is(err, fs.ErrNotExist) || err == nil && len(file) == 0 {
		return d, nil
	}
	if err != nil {
		return nil, err
	}
	if err = WalkBolt(file, d.add); err == nil {
		err = d.check()
	}
	if err != nil {
		return nil, fmt.Errorf("database file %s: %w", filepath.Base(name), err)
	}
	return d, nil
}

// add records one key of the file. It ignores unknown buckets and keys, which a later version of etcd may have
// written.
func (d *database) add(bucket string, key, value []byte) error {
	ok := true
	switch {
	case key == nil:
		d.buckets[bucket] = true
	case bucket == schema.Key.String():
		ok = d.addRevision(key, value)
	case bucket == schema.Meta.String(), bucket == schema.Cluster.String(), bucket == schema.Auth.String():
		ok = d.addSetting(key, value)
	case bucket == schema.Members.String():
		ok = d.addMember(key, value)
	case bucket == schema.MembersRemoved.String():
		id, err := types.IDFromString(string(key))
		ok, d.removed[uint64(id)] = err == nil, true
	case bucket == schema.Lease.String():
		var f fields
		f, ok = decodeFields(value, "nnn")
		ok = ok && len(key) == 8 && binary.BigEndian.Uint64(key) == f.number[1]
		d.leases[f.number[1]] = true
	case bucket == schema.Alarm.String():
		ok, d.alarmed = proto.Unmarshal(key, &pb.AlarmMember{}) == nil, true
	}
	if !ok {
		return fmt.Errorf("key %q of bucket %q is damaged", key[:min(len(key), 64)], bucket)
	}
	return nil
}

func (d *database) addSetting(key, value []byte) (ok bool) {
	number := func(to *uint64, length int) bool {
		if len(value) == length {
			*to = binary.BigEndian.Uint64(value)
		}
		return len(value) == length
	}
	switch string(key) {
	case string(schema.MetaConsistentIndexKeyName):
		return number(&d.applied.index, 8)
	case string(schema.MetaTermKeyName):
		return number(&d.applied.term, 8)
	case string(schema.ScheduledCompactKeyName):
		return number(&d.compacted, revisionLength) && value[8] == '_' && allZero(value[9:])
	case string(schema.FinishedCompactKeyName):
		return number(&d.finished, revisionLength) && value[8] == '_' && allZero(value[9:])
	case string(schema.AuthRevisionKeyName):
		return len(value) == 8
	case string(schema.MetaConfStateName):
		return json.Unmarshal(value, &raftpb.ConfState{}) == nil
	case string(schema.MetaStorageVersionName), string(schema.ClusterClusterVersionKeyName):
		_, err := semver.NewVersion(string(value))
		return err == nil
	}
	return true
}

func (d *database) addMember(key, value []byte) (ok bool) {
	var m membership.Member
	if json.Unmarshal(value, &m) != nil || m.ID.String() != string(key) {
		return false
	}
	d.members[uint64(m.ID)] = &m
	_, err := types.NewURLs(m.PeerURLs)
	return err == nil
}

// check returns an error if parts of the database contradict each other.
func (d *database) check() error {
	if len(d.revisions) > 0 && d.applied.index == 0 {
		return errors.New("it does not say which entries it has applied")
	}
	for _, bucket := range []etcdbackend.Bucket{schema.Key, schema.Lease, schema.Members} {
		if d.applied.index > 0 && !d.buckets[bucket.String()] {
			return fmt.Errorf("bucket %q is missing", bucket)
		}
	}
	return d.checkRevisions()
}
