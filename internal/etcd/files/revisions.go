package files

import (
	"encoding/binary"
	"fmt"
)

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
			inTurn := r.main == last.main && r.sub == last.sub+1 || r.main == max(last.main, d.compacted)+1 && r.sub == 0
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
		return fmt.Errorf("it is compacted up to revision %d, and ends with %d", max(d.finished, d.compacted), last.main)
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
