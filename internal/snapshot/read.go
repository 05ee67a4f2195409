package snapshot

import (
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/internal/zkserver/replica"
	"github.com/hquorum/hquorum/internal/zkserver/rollback"
	"github.com/hquorum/hquorum/shim/store"
	"github.com/hquorum/hquorum/shim/znode"
)

// read loads a whole snapshot. Ephemeral znodes whose sessions are not restored are treated as deleted now.
func (r *restore) read(file io.Reader) (err error) {
	history := map[string]int{} // the number of past versions of each table
	r.image, err = replica.ReadFormat1(func(each func(store.KV) error) (store.Revision, error) {
		info, err := Read(file, func(rec Record) error {
			if n := len(rec.Key) + len(rec.Value); n > r.largest.bytes {
				r.largest.key, r.largest.bytes = rec.Key, n
			}
			switch kind, _, _ := record.ParseKey(rec.Key); {
			case rec.Key == record.MemberIDsKey: // with new IDs, the members would seem to have lost their data
				return nil
			case kind == record.KindOther:
				op := store.Op{Key: store.Key(rec.Key), Value: rec.Value}
				// Renumber past versions from 1, so that they keep their order and stay below all future revisions.
				if table, ok := pastVersion(rec.Key); ok {
					history[table]++
					r.depth = max(r.depth, history[table])
					op.Key = store.Key(fmt.Sprintf("%s%016x", table, history[table]))
				}
				r.others = append(r.others, op)
				return nil
			case kind == record.KindSession && !r.o.KeepSessions:
				return nil
			}
			return each(store.KV{Key: store.Key(rec.Key), Value: rec.Value, ModRevision: store.Revision(rec.Revision)})
		})
		r.info, r.last = info, info.last()
		r.setFloor()
		// Return the revision whose zxids start at the floor.
		return store.Revision(r.floor-znode.Zxid(info.Base)) >> 12, err
	}, r.o.Log)
	r.others = append(r.others, rollback.Restore{Time: time.Now(), Made: r.info.Made}.Put())
	return err
}

// pastVersion reports whether key holds a past version of a table of package schema. Such a key ends in the
// etcd revision that wrote the version, and table is the part before that.
func pastVersion(key string) (table string, ok bool) {
	const digits = 16
	cut := len(key) - digits
	if !strings.HasPrefix(key, "h/") || cut < 1 || key[cut-1] != '/' || strings.Trim(key[cut:], "0123456789abcdef") != "" {
		return "", false
	}
	return key[:cut], true
}
