package files_test

import (
	"bytes"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"go.etcd.io/bbolt"

	"github.com/hquorum/hquorum/internal/etcd/files"
	"github.com/hquorum/hquorum/internal/testkit/suite"
)

func open(t *testing.T, freelist bool) *bbolt.DB {
	t.Helper()
	options := &bbolt.Options{NoSync: true, NoFreelistSync: !freelist}
	db, err := bbolt.Open(filepath.Join(t.TempDir(), "db"), 0o600, options)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = db.Close() })
	return db
}

// change puts or deletes keys in buckets of several sizes, and returns the file.
func change(t *testing.T, db *bbolt.DB, random *rand.Rand, deletes bool) []byte {
	t.Helper()
	err := db.Update(func(tx *bbolt.Tx) (err error) {
		for _, keys := range []int{1, 3, 300} {
			bucket, made := tx.CreateBucketIfNotExists(fmt.Append(nil, keys))
			for i := 0; i < keys && made == nil; i++ {
				if key := fmt.Appendf(nil, "%04d", random.IntN(keys)); deletes {
					err = errors.Join(err, bucket.Delete(key))
				} else {
					err = errors.Join(err, bucket.Put(key, bytes.Repeat(key, random.IntN(1+random.IntN(5*keys)))))
				}
			}
			err = errors.Join(err, made)
		}
		return err
	})
	file, unread := os.ReadFile(db.Path())
	if err = errors.Join(err, unread); err != nil {
		t.Fatal(err)
	}
	return file
}

func walk(file []byte) (all []string, err error) {
	err = files.WalkBolt(file, func(bucket string, key, value []byte) error {
		if key != nil {
			all = append(all, bucket+string(key)+string(value))
		}
		return nil
	})
	return all, err
}

// WalkBolt must find the same keys as bbolt while buckets grow and shrink to nothing.
func TestWalkBoltFindsTheSameKeysAsBbolt(t *testing.T) {
	suite.In(t, suite.Quick, suite.LongRace)
	for _, freelist := range []bool{false, true} {
		db, random := open(t, freelist), rand.New(rand.NewPCG(1, 1))
		for round := range 60 {
			got, err := walk(change(t, db, random, round%15 > 2))
			var want []string
			_ = db.View(func(tx *bbolt.Tx) error { // nothing here fails
				return tx.ForEach(func(name []byte, b *bbolt.Bucket) error {
					return b.ForEach(func(key, value []byte) error {
						want = append(want, string(name)+string(key)+string(value))
						return nil
					})
				})
			})
			if err != nil || !slices.Equal(got, want) {
				t.Fatalf("round %d: got %d keys and %v; want the %d that bbolt has", round, len(got), err, len(want))
			}
		}
	}
}

// No flipped bit near the start of a page may make WalkBolt lose a key silently, or panic.
func TestFlipsNeverLoseAKeySilently(t *testing.T) {
	suite.In(t, suite.Quick, suite.LongRace)
	db := open(t, true)
	file := change(t, db, rand.New(rand.NewPCG(1, 1)), false)
	count := func() (n int, err error) {
		err = files.WalkBolt(file, func(string, []byte, []byte) error { n++; return nil })
		return n, err
	}
	want, _ := count()
	size := db.Info().PageSize
	for page := 2; page < len(file)/size; page++ {
		for bit := range 48 * 8 {
			at := page*size + bit/8
			file[at] ^= 1 << (bit % 8)
			if got, err := count(); err == nil && got != want {
				t.Errorf("page %d, bit %d: got %d keys and no error; want %d", page, bit, got, want)
			}
			file[at] ^= 1 << (bit % 8)
		}
	}
}

func TestWalkBoltRefusesATruncatedFile(t *testing.T) {
	db := open(t, false)
	file := change(t, db, rand.New(rand.NewPCG(1, 1)), false)
	for _, size := range []int{0, 50, db.Info().PageSize + 100, 5 * db.Info().PageSize} {
		if all, err := walk(file[:size]); err == nil {
			t.Errorf("%d bytes: got %d keys; want an error", size, len(all))
		}
	}
}
