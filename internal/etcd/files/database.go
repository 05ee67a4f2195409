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

// This file reads the buckets of etcd's database, and checks that they and the revisions of the keys are consistent.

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

// revisionLength is the length of a revision as a database key: main, "_", sub. A deletion's key has a trailing "t".
const revisionLength = 17

// revision is one change of one key in etcd's database.
type revision struct {
	main, sub               uint64
	created, version, lease uint64 // all 0 for a deletion
	key, value              []byte
}

func (r *revision) deletes() bool { return r.version == 0 }

// addRevision records an mvccpb.KeyValue, and reports whether it matches place, its key in the database.
func (d *database) addRevision(place, value []byte) (ok bool) {
	deletes := len(place) == revisionLength+1 && place[revisionLength] == 't'
	if len(place) != revisionLength && !deletes || place[8] != '_' {
		return false
	}
	f, ok := decodeFields(value, "bnnnbn")
	r := revision{
		main: binary.BigEndian.Uint64(place), sub: binary.BigEndian.Uint64(place[9:]),
		key: f.bytes[1], created: f.number[2], version: f.number[4], value: f.bytes[5], lease: f.number[6],
	}
	d.revisions = append(d.revisions, r)
	if deletes || len(value) == 0 { // etcdutl raises the revision with an empty value
		return ok && f.number == fields{}.number && r.value == nil
	}
	return ok && len(r.key) > 0 && f.number[3] == r.main && r.version > 0 && r.created > 0 && r.created <= r.main
}

// checkRevisions fills d.keys with the keys that exist. After the last compaction, no revision may be missing, and
// each one must continue the history of its key.
func (d *database) checkRevisions() error {
	last := &revision{main: 1} // the revision of an empty etcd
	for i := range d.revisions {
		r := &d.revisions[i]
		if r.main > d.compacted {
			inTurn := r.main == last.main && r.sub == last.sub+1 ||
				r.main == max(last.main, d.compacted)+1 && r.sub == 0
			if !inTurn {
				return fmt.Errorf("changes before revision %d are missing", r.main)
			}
			if !r.continues(d.keys[string(r.key)]) {
				return fmt.Errorf("revision %d does not fit the history of key %q", r.main, r.key)
			}
		}
		if last = r; r.deletes() {
			delete(d.keys, string(r.key))
		} else {
			d.keys[string(r.key)] = r
		}
	}
	d.revision = last.main
	if d.finished > d.compacted || d.compacted > last.main {
		return fmt.Errorf("it is compacted up to revision %d, and ends with %d", max(d.finished, d.compacted),
			last.main)
	}
	for key, r := range d.keys {
		if r.lease != 0 && !d.leases[r.lease] {
			return fmt.Errorf("the lease of key %q is missing", key)
		}
	}
	return nil
}

// continues reports whether r is a valid successor of before, which is nil if the key did not exist.
func (r *revision) continues(before *revision) bool {
	if before == nil {
		return r.version == 1 && r.created == r.main
	}
	return r.deletes() || r.version == before.version+1 && r.created == before.created
}

// newestPuts returns one put from each of the two newest revisions that contain a put. A result is nil if there is no
// such revision.
func (d *database) newestPuts() (newest, previous *revision) {
	for i := len(d.revisions) - 1; i >= 0; i-- {
		switch r := &d.revisions[i]; {
		case r.deletes():
		case newest == nil || r.main == newest.main && len(r.value) > len(newest.value):
			newest = r // the longest value is the least likely to be put twice
		case r.main < newest.main:
			return newest, r
		}
	}
	return newest, nil
}
