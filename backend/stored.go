package backend

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"time"

	"go.etcd.io/bbolt"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"go.etcd.io/etcd/server/v3/storage/mvcc"
	"go.etcd.io/etcd/server/v3/storage/schema"
	"google.golang.org/protobuf/proto"

	"github.com/hquorum/hquorum/internal/shim/record"
	"github.com/hquorum/hquorum/shim/store"
)

// Stored is the database of an embedded etcd that does not run. It lacks what is only in etcd's WAL
// or in the journal.
type Stored struct {
	Dir    string // EmbeddedConfig.Dir
	Prefix string
}

// Load reads the keys as store.Store's Load does. It changes nothing, and needs no other member.
func (s Stored) Load(ctx context.Context, each func(store.KV) error) (store.Revision, error) {
	name := databaseFile(filepath.Join(s.Dir, "etcd"))
	db, err := bbolt.Open(name, 0o600, &bbolt.Options{ReadOnly: true, Timeout: time.Second})
	if err != nil {
		return 0, fmt.Errorf("open %s: %w", name, err)
	}
	defer db.Close()
	var rev store.Revision
	prefix, latest := []byte(cmp.Or(s.Prefix, defaultPrefix)), map[store.Key]store.KV{}
	err = db.View(func(tx *bbolt.Tx) error {
		revisions := tx.Bucket(schema.Key.Name())
		if revisions == nil {
			return nil
		}
		return revisions.ForEach(func(revision, value []byte) error {
			var kv mvccpb.KeyValue
			if err := proto.Unmarshal(value, &kv); err != nil {
				return fmt.Errorf("%w: %s: %w", record.ErrDamaged, name, err)
			}
			rev = max(rev, store.Revision(kv.ModRevision))
			switch key, ours := bytes.CutPrefix(kv.Key, prefix); {
			case !ours:
			case mvcc.IsTombstone(revision):
				delete(latest, store.Key(key))
			default:
				latest[store.Key(key)] = store.KV{
					Key: store.Key(key), Value: kv.Value, ModRevision: store.Revision(kv.ModRevision), Lease: store.LeaseID(kv.Lease),
				}
			}
			return ctx.Err()
		})
	})
	if err != nil {
		return 0, err
	}
	for _, key := range slices.Sorted(maps.Keys(latest)) {
		if err := each(latest[key]); err != nil {
			return 0, err
		}
	}
	return rev, nil
}
