package backend

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/rs/zerolog"
	"go.etcd.io/bbolt"
	"go.etcd.io/etcd/server/v3/storage/schema"
	"go.etcd.io/etcd/server/v3/storage/wal"

	"github.com/hquorum/hquorum/internal/etcd/files"
	"github.com/hquorum/hquorum/internal/etcd/verify"
)

func walDir(etcd string) string { return filepath.Join(etcd, "member", "wal") }

// stoppedEtcd is the data directory of a stopped etcd.
type stoppedEtcd struct {
	t   *testing.T
	dir string
}

func (s stoppedEtcd) must(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}

func (s stoppedEtcd) etcd() string { return filepath.Join(s.dir, "etcd") }
func (s stoppedEtcd) wal() string  { return filepath.Join(walDir(s.etcd()), firstLog) }
func (s stoppedEtcd) db() string   { return files.DatabaseFile(s.etcd()) }

func (s stoppedEtcd) copyFor(t *testing.T) stoppedEtcd {
	t.Helper()
	other := stoppedEtcd{t, t.TempDir()}
	other.must(exec.Command("cp", "-a", s.dir+"/.", other.dir).Run())
	return other
}

// place returns the offset of the first occurrence of text in the WAL.
func (s stoppedEtcd) place(text string) int64 { return s.placeAfter(0, text) }

func (s stoppedEtcd) placeAfter(from int64, text string) int64 {
	s.t.Helper()
	file, err := os.Open(s.wal())
	s.must(err)
	defer file.Close()
	b := make([]byte, 1<<20)
	_, err = file.ReadAt(b, from)
	s.must(err)
	at := bytes.Index(b, []byte(text))
	if at < 0 {
		s.t.Fatalf("the WAL does not have %q", text)
	}
	return from + int64(at)
}

// record returns the offset of the WAL record that contains text.
func (s stoppedEtcd) record(text string) int64 { return s.recordAt(s.place(text)) }

func (s stoppedEtcd) recordAt(place int64) int64 {
	s.t.Helper()
	file, err := os.Open(s.wal())
	s.must(err)
	defer file.Close()
	for at := int64(0); ; {
		var frame uint64 // the length of the record, and of its padding in the last byte
		s.must(binary.Read(io.NewSectionReader(file, at, 8), binary.LittleEndian, &frame))
		next := at + 8 + int64(frame<<8>>8) + int64(frame>>56&7)
		if next > place {
			return at
		}
		at = next
	}
}

func (s stoppedEtcd) write(name string, at int64, b []byte) {
	s.t.Helper()
	file, err := os.OpenFile(name, os.O_WRONLY, 0)
	s.must(err)
	_, err = file.WriteAt(b, at)
	s.must(errors.Join(err, file.Close()))
}

// set changes a byte of the WAL. cut truncates the WAL.
func (s stoppedEtcd) set(at int64, b byte) { s.write(s.wal(), at, []byte{b}) }
func (s stoppedEtcd) cut(at int64)         { s.must(os.Truncate(s.wal(), at)) }

// zeroFrom makes the WAL look as if nothing was written after an offset.
func (s stoppedEtcd) zeroFrom(at int64) {
	s.must(errors.Join(os.Truncate(s.wal(), at), os.Truncate(s.wal(), wal.SegmentSizeBytes)))
}

func (s stoppedEtcd) update(bucket fmt.Stringer, change func(*bbolt.Bucket) error) {
	s.t.Helper()
	db, err := bbolt.Open(s.db(), 0o600, &bbolt.Options{NoSync: true})
	s.must(err)
	err = db.Update(func(tx *bbolt.Tx) error { return change(tx.Bucket([]byte(bucket.String()))) })
	s.must(errors.Join(err, db.Close()))
}

// shiftApplied adds by to the database's consistent index.
func (s stoppedEtcd) shiftApplied(by int64) {
	s.update(schema.Meta, func(b *bbolt.Bucket) error {
		index := binary.BigEndian.Uint64(b.Get(schema.MetaConsistentIndexKeyName)) + uint64(by)
		return b.Put(schema.MetaConsistentIndexKeyName, binary.BigEndian.AppendUint64(nil, index))
	})
}

// endsWithTwoPutsOf reports whether the two newest revisions of the database both contain mark.
func (s stoppedEtcd) endsWithTwoPutsOf(mark string) (both bool) {
	s.update(schema.Key, func(b *bbolt.Bucket) error {
		revisions := b.Cursor()
		_, last := revisions.Last()
		_, previous := revisions.Prev()
		both = bytes.Contains(last, []byte(mark)) && bytes.Contains(previous, []byte(mark))
		return nil
	})
	return both
}

// putMarks puts the keys k/from to k/to-1, whose values have 3 kB and begin with "mark<number>.".
func putMarks(t *testing.T, b *Backend, from, to int) {
	t.Helper()
	for i := from; i < to; i++ {
		value := fmt.Sprint("mark", i, ".", strings.Repeat("x", 3000))
		if err := put(t.Context(), b, fmt.Sprint("k/", i), value); err != nil {
			t.Fatal(err)
		}
	}
}

// marked returns the directory of a single etcd with 30 marks, and a copy of its database from when it had 10.
func marked(t *testing.T) (s stoppedEtcd, olderDatabase []byte) {
	s = stoppedEtcd{t, t.TempDir()}
	for _, span := range [][2]int{{0, 10}, {10, 30}} {
		olderDatabase, _ = os.ReadFile(s.db()) // there is none at first
		b, err := Embedded(t.Context(), EmbeddedConfig{Dir: s.dir, UnsafeNoSync: true, Log: zerolog.Nop()})
		s.must(err)
		putMarks(t, b, span[0], span[1])
		s.must(b.Close())
	}
	return s, olderDatabase
}

// TestFilesOfSingleServer checks that damaged files are refused, also by the next start, and that the remains of a
// crash are accepted.
func TestFilesOfSingleServer(t *testing.T) {
	t.Parallel()
	template, older := marked(t)
	unapplied := func(s stoppedEtcd) { s.must(os.WriteFile(s.db(), older, 0o600)) }
	zeroBlock := func(s stoppedEtcd, text string) { s.write(s.wal(), s.place(text)&^4095, make([]byte, 4096)) }
	revisions := func(change func(*bbolt.Cursor) error) func(stoppedEtcd) {
		return func(s stoppedEtcd) { s.update(schema.Key, func(b *bbolt.Bucket) error { return change(b.Cursor()) }) }
	}
	for name, damage := range map[string]func(stoppedEtcd){
		"a hole":                      func(s stoppedEtcd) { zeroBlock(s, "mark5.") },
		"a hole in unapplied entries": func(s stoppedEtcd) { unapplied(s); zeroBlock(s, "mark20.") },
		"the end is zeros":            func(s stoppedEtcd) { s.zeroFrom(s.record("mark29.")) },
		"unapplied entries are cut":   func(s stoppedEtcd) { unapplied(s); s.cut(s.place("mark20.")) },
		"the last length is wrong":    func(s stoppedEtcd) { unapplied(s); s.set(s.record("mark29.")+2, 1) },
		"the last entry is wrong":     func(s stoppedEtcd) { unapplied(s); s.set(s.place("mark29."), 'n') },
		"an entry is a hard state":    func(s stoppedEtcd) { unapplied(s); s.set(s.record("mark29.")+9, 3) },
		"the WAL is empty":            func(s stoppedEtcd) { s.cut(0) },
		"the WAL's file is gone":      func(s stoppedEtcd) { s.must(os.Remove(s.wal())) },
		"the WAL is gone":             func(s stoppedEtcd) { s.must(os.RemoveAll(walDir(s.etcd()))) },
		"the index is after the end":  func(s stoppedEtcd) { s.shiftApplied(64) },
		"the index skips entries":     func(s stoppedEtcd) { unapplied(s); s.shiftApplied(8) },
		"the index repeats entries":   func(s stoppedEtcd) { s.shiftApplied(-4) },
		"the last revision is gone":   revisions(func(c *bbolt.Cursor) error { c.Last(); return c.Delete() }),
		"a revision is gone":          revisions(func(c *bbolt.Cursor) error { c.Last(); c.Prev(); return c.Delete() }),
		"a revision is another one": revisions(func(c *bbolt.Cursor) error {
			_, value := c.First()
			key, _ := c.Next()
			return c.Bucket().Put(slices.Clone(key), slices.Clone(value))
		}),
		"a member is another one": func(s stoppedEtcd) {
			s.update(schema.Members, func(b *bbolt.Bucket) error {
				key, value := b.Cursor().First()
				return b.Put(slices.Clone(key), bytes.Replace(value, []byte(`"id"`), []byte(`"ie"`), 1))
			})
		},
	} {
		t.Run(name, func(t *testing.T) {
			s := template.copyFor(t)
			damage(s)
			b, err := Embedded(t.Context(), EmbeddedConfig{Dir: s.dir, Log: zerolog.Nop()})
			if err == nil {
				s.must(b.Close())
			}
			for _, err := range []error{err, CheckData(s.dir)} {
				if !errors.Is(err, ErrDir) || !strings.Contains(err.Error(), "snapshot restore") {
					t.Errorf("got %v; want ErrDir, with advice", err)
				}
			}
		})
	}
	for name, c := range map[string]struct {
		crash func(stoppedEtcd)
		keys  int64
	}{
		"entries are not applied": {unapplied, 30},
		"the last entry is torn": {func(s stoppedEtcd) {
			unapplied(s)
			s.zeroFrom(s.place("mark29.")&^511 + 512)
		}, 29},
		"a sector of the last entry is not written": {func(s stoppedEtcd) {
			unapplied(s)
			s.write(s.wal(), s.place("mark29.")&^511+1024, make([]byte, 512))
		}, 29},
		"etcd was about to clear the rest of the WAL": {func(s stoppedEtcd) {
			unapplied(s)
			s.cut(s.record("mark29."))
		}, 29},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := template.copyFor(t)
			c.crash(s)
			s.must(CheckData(s.dir))
			b := mustEmbed(t, EmbeddedConfig{Dir: s.dir, UnsafeNoSync: true})
			defer b.Close()
			if got := count(t, b, "k/"); got != c.keys {
				t.Errorf("got %d keys; want %d", got, c.keys)
			}
		})
	}
}

// TestFirstStartInterrupted checks that a directory in which etcd has stored nothing yet counts as empty.
func TestFirstStartInterrupted(t *testing.T) {
	t.Parallel()
	for name, interrupt := range map[string]func(stoppedEtcd){
		"the WAL has no entries": func(s stoppedEtcd) {
			w, err := wal.Create(nil, walDir(s.etcd()), []byte{8, 1, 16, 1})
			s.must(err)
			s.must(w.Close())
		},
		"the database has no pages": func(s stoppedEtcd) { s.must(os.WriteFile(s.db(), make([]byte, 16<<10), 0o600)) },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := stoppedEtcd{t, t.TempDir()}
			s.must(os.MkdirAll(filepath.Dir(s.db()), 0o700))
			interrupt(s)
			b := mustEmbed(t, EmbeddedConfig{Dir: s.dir, UnsafeNoSync: true})
			defer b.Close()
			s.must(put(t.Context(), b, "a", "b"))
		})
	}
}

// TestFollowerAhead covers a follower that crashed while its database had entries that its WAL lacks. It must start,
// and must not help to elect a leader without those entries.
func TestFollowerAhead(t *testing.T) {
	c := newTrio(t, nil)
	c.start("n1", "n2", "n3")
	putMarks(t, c.running["n1"], 0, 2)
	c.stop("n1")
	c.await("n2", "a leader that runs", func(Cluster) bool {
		return c.running["n2"].Leads() || c.running["n3"].Leads()
	})
	putMarks(t, c.running["n2"], 2, 12)
	c.stop("n2")
	c.stop("n3")
	s := stoppedEtcd{t, c.configs["n2"].Dir}
	for name, damage := range map[string]func(stoppedEtcd){
		"a hole":             func(s stoppedEtcd) { s.write(s.wal(), s.place("mark5.")&^4095, make([]byte, 4096)) },
		"cut at an entry":    func(s stoppedEtcd) { s.cut(s.record("mark5.")) },
		"cut within another": func(s stoppedEtcd) { s.cut(s.place("mark5.")) },
	} {
		damaged := s.copyFor(t)
		if damage(damaged); !errors.Is(CheckData(damaged.dir), ErrDir) {
			t.Errorf("%s: got %v; want ErrDir", name, CheckData(damaged.dir))
		}
	}
	torn := s.record("mark5.")
	s.zeroFrom(s.place("mark5.")&^511 + 512)
	stoppedEtcd{t, c.configs["n3"].Dir}.shiftApplied(1 << 20) // it looks the same, but its keys do not confirm it
	c.start("n1", "n2")
	putMarks(t, c.running["n1"], 12, 30)
	c.start("n3")
	for name, b := range c.running {
		if got := count(t, b, "k/"); got != 30 {
			t.Errorf("%s has %d keys; want 30", name, got)
		}
	}
	c.stop("n2")
	s.must(CheckData(s.dir))
	// No put after the snapshot is left, to compare the database with. The first one begins a generation.
	s.zeroFrom(s.recordAt(s.placeAfter(torn, verify.GenerationsKey)))
	if err := CheckData(s.dir); !errors.Is(err, ErrDir) {
		t.Errorf("ahead of a snapshot: got %v; want ErrDir", err)
	}
}

// TestDamagedIndexAfterRepeatedPut covers a database whose last two puts are equal, so that they do not show which
// entry it ends with. A member that trusted a damaged index would skip all later entries.
func TestDamagedIndexAfterRepeatedPut(t *testing.T) {
	c := newTrio(t, nil)
	c.start("n1", "n2", "n3")
	s := stoppedEtcd{t, c.configs["n1"].Dir}
	for {
		putMarks(t, c.running["n1"], 0, 2)
		putMarks(t, c.running["n1"], 1, 2)
		c.stop("n1")
		if s.endsWithTwoPutsOf("mark1.") {
			break
		}
		c.start("n1") // a new leader has put its generation between the marks, or after them
	}
	s.must(CheckData(s.dir))
	s.shiftApplied(1 << 51)
	if err := CheckData(s.dir); !errors.Is(err, ErrDir) {
		t.Errorf("CheckData() = %v; want ErrDir", err)
	}
}
