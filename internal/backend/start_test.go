package backend

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/rs/zerolog"

	"github.com/hquorum/hquorum/internal/member/peers"
	"github.com/hquorum/hquorum/internal/storage/journal"
	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/internal/testkit/certstest"
)

// TestDamagedDataGivesAdviceInsteadOfAPanic checks that damaged data gives a one-line error with advice instead of a
// panic.
func TestDamagedDataGivesAdviceInsteadOfAPanic(t *testing.T) {
	for name, damage := range map[string]func(dir string) error{
		"database is no database": func(dir string) error {
			return overwrite(filepath.Join(dir, "snap", "db"), 0, 1<<15)
		},
		"pages are overwritten": func(dir string) error {
			return overwrite(filepath.Join(dir, "snap", "db"), 2*int64(os.Getpagesize()), 1<<20)
		},
		"a key is overwritten": func(dir string) error {
			name := filepath.Join(dir, "snap", "db")
			key := []byte("\x00\x00\x00\x00\x00\x00\x00\x02_\x00\x00\x00\x00\x00\x00\x00\x00") // of revision 2
			text, err := os.ReadFile(name)
			text = bytes.ReplaceAll(text, key, bytes.Repeat([]byte("?"), len(key)))
			return errors.Join(err, os.WriteFile(name, text, 0o600))
		},
		"database was cut short": func(dir string) error {
			return os.Truncate(filepath.Join(dir, "snap", "db"), 1<<14)
		},
		"log is overwritten": func(dir string) error {
			return overwrite(filepath.Join(dir, "wal", firstLog), 64, 1<<12)
		},
	} {
		t.Run(name, func(t *testing.T) {
			c := EmbeddedConfig{Dir: t.TempDir(), Log: zerolog.Nop()}
			b, err := Embedded(t.Context(), c)
			if err != nil {
				t.Fatal(err)
			}
			for _, key := range []string{"a", "b"} {
				if err := put(t.Context(), b, key, strings.Repeat("x", 1<<16)); err != nil {
					t.Fatal(err)
				}
			}
			if err := b.Close(); err != nil {
				t.Fatal(err)
			}
			if err := damage(filepath.Join(c.Dir, "etcd", "member")); err != nil {
				t.Fatal(err)
			}
			report, err := Check(t.Context(), Options{Embedded: c})
			if err != nil || report.Usable {
				t.Errorf("it is said to be usable: %+v, %v", report, err)
			}
			b, err = Embedded(t.Context(), c)
			if err == nil {
				b.Close()
			}
			for _, err := range []error{err, Survive(t.Context(), c)} {
				if !errors.Is(err, ErrDir) || !strings.Contains(err.Error(), "snapshot restore") ||
					strings.Contains(err.Error(), "\n") {
					t.Errorf("got %v; want ErrDir, with advice in one line", err)
				}
			}
		})
	}
}

// TestEmptyDatabaseFileDoesNotPreventAStart covers the empty file that an interrupted first start leaves, for example
// on a full disk.
func TestEmptyDatabaseFileDoesNotPreventAStart(t *testing.T) {
	c := EmbeddedConfig{Dir: t.TempDir(), Log: zerolog.Nop()}
	snap := filepath.Join(c.Dir, "etcd", "member", "snap")
	if err := errors.Join(os.MkdirAll(snap, 0o700), os.WriteFile(filepath.Join(snap, "db"), nil, 0o600)); err != nil {
		t.Fatal(err)
	}
	b, err := Embedded(t.Context(), c)
	if err != nil {
		t.Fatal(err)
	}
	if err := b.Close(); err != nil {
		t.Error(err)
	}
}

// TestUnusablePortIsNotBlamedOnTheData checks that an unusable port is not blamed on the data.
func TestUnusablePortIsNotBlamedOnTheData(t *testing.T) {
	c := EmbeddedConfig{Dir: t.TempDir(), Log: zerolog.Nop(), Member: peers.Options{
		List: []string{"127.0.0.1"}, Listen: "https://127.0.0.1:99999",
		SecretFile: certstest.Write(t, t.TempDir(), "secret", peers.NewSecret()),
	}}
	_, err := Embedded(t.Context(), c)
	if err == nil || errors.Is(err, ErrDir) || !strings.Contains(err.Error(), "99999") {
		t.Errorf("got %v; want an error about the port, and not ErrDir", err)
	}
}

// TestRequireDataRefusesAMissingDirectory checks that a directory without data is refused, and is not created.
func TestRequireDataRefusesAMissingDirectory(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "data")
	c := EmbeddedConfig{Dir: dir, RequireData: true, Log: zerolog.Nop()}
	if _, err := Embedded(t.Context(), c); !errors.Is(err, ErrDir) || !strings.Contains(err.Error(), dir) {
		t.Errorf("got %v; want ErrDir, with the directory", err)
	}
	if _, err := os.Stat(dir); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("it was made: %v", err)
	}
}

const firstLog = "0000000000000000-0000000000000000.wal"

func overwrite(name string, at int64, n int) error {
	file, err := os.OpenFile(name, os.O_WRONLY, 0)
	if err != nil {
		return err
	}
	_, err = file.WriteAt([]byte(strings.Repeat("?", n)), at)
	return errors.Join(err, file.Close())
}

// TestDirectoryThatLostItsEtcdIsRefused checks that a directory that has lost only etcd/ does not become an empty
// quorum, unless the caller brings data, or other members may have it.
func TestDirectoryThatLostItsEtcdIsRefused(t *testing.T) {
	for _, trace := range []string{"ZXID", "journal/0", "history/version-2/log.1"} {
		s := stoppedEtcd{t, t.TempDir()}
		name := filepath.Join(s.dir, trace)
		s.must(errors.Join(os.MkdirAll(filepath.Dir(name), 0o700), os.WriteFile(name, nil, 0o600)))
		_, err := Embedded(t.Context(), EmbeddedConfig{Dir: s.dir})
		if !errors.Is(err, ErrDir) || !strings.Contains(err.Error(), "put etcd/ back") {
			t.Errorf("with %s: got %v; want ErrDir, with advice", trace, err)
		}
		if _, err := os.Stat(s.etcd()); !errors.Is(err, os.ErrNotExist) {
			t.Errorf("with %s: etcd/ gives %v; want it not to be made", trace, err)
		}
		member := peers.Options{List: []string{"a", "b"}}
		for _, c := range []EmbeddedConfig{{Dir: s.dir, Replace: true}, {Dir: s.dir, Member: member}} {
			if err := c.memberConfig().Dir.CheckUsable(); err != nil {
				t.Errorf("with %s and %+v: got %v; want no error", trace, c, err)
			}
		}
	}
}

// TestDamagedJournalIsKeptUntilANewOneBegins checks that CheckData reads the journal that etcd names. A start must
// leave damaged files unchanged, and blank them only when a new journal begins.
func TestDamagedJournalIsKeptUntilANewOneBegins(t *testing.T) {
	t.Parallel()
	s := stoppedEtcd{t, t.TempDir()}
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
