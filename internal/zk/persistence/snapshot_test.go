package persistence

import (
	"bytes"
	"errors"
	"io"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"github.com/klauspost/compress/snappy/xerial"

	"github.com/hquorum/hquorum/internal/zk/datatree"
)

func TestSnappyOfManyBlocks(t *testing.T) {
	want := bytes.Repeat([]byte("hquorum"), 100_000)
	r, err := newSnappyReader(bytes.NewReader(xerial.Encode(nil, want)))
	if err != nil {
		t.Fatal(err)
	}
	if got, err := io.ReadAll(r); err != nil || !bytes.Equal(got, want) {
		t.Errorf("got %d bytes and %v; want the %d that were compressed", len(got), err, len(want))
	}
}

func TestSnapshotsThatLieAboutTheirSize(t *testing.T) {
	const (
		stream   = "\x82SNAPPY\x00\x00\x00\x00\x01\x00\x00\x00\x01"
		claim    = "\xff\xff\xff\xff\x07\x00" // a block of 2 GB
		length   = "\x7f\xff\xff\xff"
		upToPath = "ZKSN\x00\x00\x00\x02" + "\xff\xff\xff\xff\xff\xff\xff\xff" + "\x00\x00\x00\x00\x00\x00\x00\x00"
	)
	more := strings.Repeat("x", 8<<20)
	for name, content := range map[string]string{
		"content.snappy":   stream + "\x00\x00\x00\x06" + claim,
		"block.snappy":     stream + length + more,
		"no-header.snappy": claim + more,
		"cut.snappy":       stream[:10],
		"path":             upToPath + length + more,
	} {
		path := filepath.Join(t.TempDir(), name)
		if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		_, err := readSnapshot(file{path: path})
		runtime.ReadMemStats(&after)
		if took := after.TotalAlloc - before.TotalAlloc; !errors.Is(err, datatree.ErrDamaged) || took > 4<<20 {
			t.Errorf("%s: got %v, with %d bytes allocated; want %v, with little", name, err, took, datatree.ErrDamaged)
		}
	}
}
