package files

import (
	"errors"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"go.etcd.io/etcd/client/pkg/v3/types"
	"go.etcd.io/etcd/server/v3/etcdserver/api/membership"
	"go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"

	"github.com/hquorum/hquorum/internal/etcd/bootstrap"
)

// IsNew reports whether etcd has never run in dir.
func IsNew(dir string) bool {
	_, err := os.Stat(walDir(dir))
	return errors.Is(err, os.ErrNotExist)
}

// Exist reports whether etcd has created anything in dir.
func Exist(dir string) bool {
	_, err := os.Stat(filepath.Join(dir, "member"))
	return !errors.Is(err, os.ErrNotExist) && !errors.Is(err, syscall.ENOTDIR)
}

// DatabaseFile returns the database of the etcd in dir.
func DatabaseFile(dir string) string { return filepath.Join(dir, "member", "snap", "db") }

// Key is a key in the database.
type Key struct {
	Name            string
	Value           []byte // valid as long as the Files are
	Modified, Lease int64
}

// Key returns a key of the database, or the zero Key.
func (f *Files) Key(name string) Key {
	if r := f.db.keys[name]; r != nil {
		return Key{name, r.value, int64(r.main), int64(r.lease)}
	}
	return Key{}
}

// Keys returns the keys that exist, sorted by name. It includes the writes that the WAL knows to be committed.
func (f *Files) Keys() []Key {
	keys := make([]Key, 0, len(f.db.keys))
	for name := range f.db.keys {
		keys = append(keys, f.Key(name))
	}
	slices.SortFunc(keys, func(a, b Key) int { return strings.Compare(a.Name, b.Name) })
	return keys
}

// Uninitialized reports whether the first start was interrupted before etcd had stored or promised anything.
func (f *Files) Uninitialized() bool { return f.uninitialized }

// IDs returns the cluster's ID and this member's.
func (f *Files) IDs() (cluster, member string) {
	return types.ID(f.log.cluster).String(), types.ID(f.log.member).String()
}

// Members returns the members that the database knows.
func (f *Files) Members() []bootstrap.Member {
	return Describe(slices.Collect(maps.Values(f.db.members)))
}

// Describe converts etcd's records of members.
func Describe(members []*membership.Member) []bootstrap.Member {
	all := make([]bootstrap.Member, len(members))
	for i, m := range members {
		all[i] = bootstrap.Member{
			ID: m.ID.String(), Name: m.Name, URLs: m.PeerURLs, Learner: m.IsLearner,
		}
	}
	return all
}

// NeverElected reports whether the cluster never held an election, so that this member has promised nothing.
func (f *Files) NeverElected() bool { return f.log.term == 1 && len(f.db.revisions) == 0 }

// Settled reports whether this has always been the only member, and its database has all that its WAL writes.
func (f *Files) Settled() bool {
	alone := len(f.db.members) == 1 && f.db.members[f.log.member] != nil && len(f.db.removed) == 0
	pending := f.log.entries[len(f.log.upTo(f.db.applied.index)):]
	return alone && !slices.ContainsFunc(pending, raftEntry.mayWrite)
}

// Voteless returns the reason why this member has no vote, as the predicate of a sentence, or "".
func (f *Files) Voteless() string {
	id := f.log.member
	switch self := f.db.members[id]; {
	case f.uninitialized:
		return "has never been part of a cluster"
	case f.db.removed[id] || slices.ContainsFunc(f.log.entries, func(e raftEntry) bool { return e.removes(id) }):
		return "was removed from its cluster"
	case self != nil && self.IsLearner:
		return "was still a learner"
	}
	return ""
}

// removes reports whether an entry of the log takes that member out. It may have stopped before it
// did so itself.
func (e raftEntry) removes(id uint64) bool {
	var change raftpb.ConfChange
	return e.kind == raftpb.EntryConfChange && proto.Unmarshal(e.data, &change) == nil &&
		change.GetType() == raftpb.ConfChangeRemoveNode && change.GetNodeId() == id
}

// Revision returns the revision of Keys.
func (f *Files) Revision() int64 { return int64(f.db.revision) }

// Committed returns the index up to which etcd will replay its WAL without asking another member. It is 0 if the
// database has all these entries.
func (f *Files) Committed() uint64 {
	if index := min(f.log.commit, f.log.lastIndex()); index > f.db.applied.index {
		return index
	}
	return 0
}

// Written returns when the WAL was last written.
func (f *Files) Written() time.Time {
	info, err := os.Stat(f.log.lastFile)
	if err != nil {
		return time.Time{}
	}
	return info.ModTime().UTC().Truncate(time.Second)
}

// Removed returns the IDs of the members that the database knows to be removed.
func (f *Files) Removed() (ids []string) {
	for _, id := range slices.Sorted(maps.Keys(f.db.removed)) {
		ids = append(ids, types.ID(id).String())
	}
	return ids
}
