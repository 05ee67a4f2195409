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
	"github.com/hquorum/hquorum/internal/testkit/certstest"
)

// TestDamaged checks that damaged data gives a one-line error with advice instead of a panic.
func TestDamaged(t *testing.T) {
	for name, damage := range map[string]func(dir string) error{
		"database is no database": func(dir string) error { return overwrite(filepath.Join(dir, "snap", "db"), 0, 1<<15) },
		"pages are overwritten": func(dir string) error {
			return overwrite(filepath.Join(dir, "snap", "db"), 2*int64(os.Getpagesize()), 1<<20)
		},
		"a key is overwritten": func(dir string) error {
			name, key := filepath.Join(dir, "snap", "db"), []byte("\x00\x00\x00\x00\x00\x00\x00\x02_\x00\x00\x00\x00\x00\x00\x00\x00") // of revision 2
			text, err := os.ReadFile(name)
			return errors.Join(err, os.WriteFile(name, bytes.ReplaceAll(text, key, bytes.Repeat([]byte("?"), len(key))), 0o600))
		},
		"database was cut short": func(dir string) error { return os.Truncate(filepath.Join(dir, "snap", "db"), 1<<14) },
		"log is overwritten":     func(dir string) error { return overwrite(filepath.Join(dir, "wal", firstLog), 64, 1<<12) },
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
				if !errors.Is(err, ErrDir) || !strings.Contains(err.Error(), "snapshot restore") || strings.Contains(err.Error(), "\n") {
					t.Errorf("%v", err)
				}
			}
		})
	}
}

// TestEmptyDatabase covers the empty file that an interrupted first start leaves, for example on a full disk.
func TestEmptyDatabase(t *testing.T) {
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

// TestPortRefused checks that an unusable port is not blamed on the data.
func TestPortRefused(t *testing.T) {
	c := EmbeddedConfig{Dir: t.TempDir(), Log: zerolog.Nop(), Member: peers.Options{
		List: []string{"127.0.0.1"}, Listen: "https://127.0.0.1:99999",
		SecretFile: certstest.Write(t, t.TempDir(), "secret", peers.NewSecret()),
	}}
	if _, err := Embedded(t.Context(), c); err == nil || errors.Is(err, ErrDir) || !strings.Contains(err.Error(), "99999") {
		t.Errorf("%v", err)
	}
}

// TestRequireData checks that a directory without data is refused, and is not created.
func TestRequireData(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "data")
	c := EmbeddedConfig{Dir: dir, RequireData: true, Log: zerolog.Nop()}
	if _, err := Embedded(t.Context(), c); !errors.Is(err, ErrDir) || !strings.Contains(err.Error(), dir) {
		t.Errorf("%v", err)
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
