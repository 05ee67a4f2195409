package backend

import (
	"errors"
	"path/filepath"
	"strings"
	"testing"

	"github.com/rs/zerolog"

	"github.com/hquorum/hquorum/internal/storage/journal"
	"github.com/hquorum/hquorum/internal/storage/record"
)

// TestDamagedJournal checks that CheckData reads the journal that etcd names. A start must leave damaged files
// unchanged, and blank them only when a new journal begins.
func TestDamagedJournal(t *testing.T) {
	t.Parallel()
	s := stopped{t, t.TempDir()}
	c := EmbeddedConfig{Dir: s.dir, Journal: t.TempDir(), UnsafeNoSync: true, Log: zerolog.Nop()}
	useJournal := func() {
		t.Helper()
		b, err := Embedded(t.Context(), c)
		s.must(err)
		j := b.Journal("/x/")
		id, err := j.Start()
		s.must(err)
		s.must(put(t.Context(), b, "/x/"+record.HeadKey, string(record.Head{Zxid: 1}.Append(nil))))
		s.must(put(t.Context(), b, "/x/"+record.MetaKey, string(record.JournalMeta(id))))
		rec := record.Record{Before: 1, Head: record.Head{Zxid: 2}, Txns: []record.Txn{{}}}
		s.must(errors.Join(j.Append(rec.Append(nil)), b.Close(), CheckData(s.dir)))
	}
	useJournal()
	s.write(filepath.Join(s.dir, journal.Link, "0"), 2<<12, []byte("where the next record would be"))
	b, err := Embedded(t.Context(), c)
	s.must(err)
	s.must(b.Close())
	if err := CheckData(s.dir); !errors.Is(err, journal.ErrDamaged) || !strings.Contains(err.Error(), c.Journal) {
		t.Errorf("got %v; want ErrDamaged, with the journal's directory", err)
	}
	useJournal()
}
