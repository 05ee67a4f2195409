package snapshot_test

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"syscall"
	"testing"
	"testing/iotest"
	"time"

	"github.com/hquorum/hquorum/internal/snapshot"
	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/shim/znode"
)

// made is a snapshot of some records.
func made(t *testing.T, packing snapshot.Packing, records ...snapshot.Record) []byte {
	t.Helper()
	var out bytes.Buffer
	w, err := snapshot.NewWriter(&out, snapshot.Header{Made: time.Unix(1_700_000_000, 0).UTC(), Prefix: "/x/", Hquorum: "test", Packing: packing})
	if err != nil {
		t.Fatal(err)
	}
	for _, r := range records {
		if err := w.Put(r); err != nil {
			t.Fatal(err)
		}
	}
	if _, err := w.Close(7, 0, 7<<12); err != nil {
		t.Fatal(err)
	}
	return out.Bytes()
}

// several are so many that there are several chunks.
func several() []snapshot.Record {
	all := []snapshot.Record{{Key: "c/", Value: record.Counter{Creates: 2, Children: 2}.Append(nil), Revision: 3}}
	for i := range 3 {
		n := record.Node{
			Data: bytes.Repeat([]byte{byte(i)}, 700_000), ACL: znode.OpenACL,
			Czxid: record.PendingZxid(i), Mzxid: record.PendingZxid(i),
		}
		all = append(all, snapshot.Record{Key: fmt.Sprintf("z/n%d", i), Value: record.AppendNode(nil, n), Revision: 5})
	}
	return all
}

func TestRoundTrip(t *testing.T) {
	for _, packing := range []snapshot.Packing{snapshot.Gzip, snapshot.Plain} {
		want := several()
		file := made(t, packing, want...)
		var got []snapshot.Record
		info, err := snapshot.Read(bytes.NewReader(file), func(r snapshot.Record) error { got = append(got, r); return nil })
		if err != nil {
			t.Fatal(err)
		}
		if !slices.EqualFunc(got, want, func(a, b snapshot.Record) bool {
			return a.Key == b.Key && bytes.Equal(a.Value, b.Value) && a.Revision == b.Revision
		}) {
			t.Errorf("%s: other records", packing)
		}
		if info.Znodes != 3 || info.DataBytes != 2_100_000 || info.Bytes != int64(len(file)) || info.Revision != 7 || info.Packing != packing {
			t.Errorf("%+v", info)
		}
		if packing == snapshot.Gzip && len(file) > 20_000 {
			t.Errorf("%d bytes packed", len(file))
		}
	}
	stop := errors.New("enough")
	if _, err := snapshot.Read(bytes.NewReader(made(t, "", several()...)), func(snapshot.Record) error { return stop }); !errors.Is(err, stop) {
		t.Errorf("%v", err)
	}
}

func TestKeysRise(t *testing.T) {
	w, err := snapshot.NewWriter(&bytes.Buffer{}, snapshot.Header{})
	if err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(w.Put(snapshot.Record{Key: "b"}), w.Put(snapshot.Record{Key: "a"})); err == nil {
		t.Error("a key that falls is taken")
	}
}

// TestEveryBitCounts flips each bit of a snapshot, and cuts it off everywhere: each is
// noticed, and almost everywhere the place is named.
func TestEveryBitCounts(t *testing.T) {
	for _, packing := range []snapshot.Packing{snapshot.Gzip, snapshot.Plain} {
		file := made(t, packing, snapshot.Record{Key: "c/", Value: record.Counter{Children: 1}.Append(nil), Revision: 3},
			snapshot.Record{Key: "z/", Value: record.AppendNode(nil, record.Node{Data: []byte("hello"), ACL: znode.OpenACL}), Revision: 5})
		for i := range file {
			for bit := range 8 {
				bad := bytes.Clone(file)
				bad[i] ^= 1 << bit
				check(t, fmt.Sprintf("%s: byte %d, bit %d", packing, i, bit), bad)
			}
			check(t, fmt.Sprintf("%s: cut to %d", packing, i), file[:i])
		}
		check(t, "more behind it", append(bytes.Clone(file), 0))
	}
}

func check(t *testing.T, what string, file []byte) {
	t.Helper()
	_, err := snapshot.Read(bytes.NewReader(file), nil)
	switch {
	case errors.Is(err, snapshot.ErrDamaged) && strings.Contains(err.Error(), "at byte "):
	case errors.Is(err, snapshot.ErrForeign), errors.Is(err, snapshot.ErrNewer):
	default:
		t.Errorf("%s: %v", what, err)
	}
}

// TestDamagedInTheMiddle: chunks that were exchanged, left out or taken from another
// snapshot are noticed, each sound by itself.
func TestDamagedInTheMiddle(t *testing.T) {
	file := made(t, snapshot.Plain, several()...)
	first := bytes.Index(file, []byte("C\x00"))
	second := first + 1 + bytes.Index(file[first+1:], []byte("C\x00"))
	for what, bad := range map[string][]byte{
		"left out": slices.Concat(file[:first], file[second:]),
		"twice":    slices.Concat(file[:second], file[first:]),
	} {
		if _, err := snapshot.Read(bytes.NewReader(bad), nil); !errors.Is(err, snapshot.ErrDamaged) || !strings.Contains(err.Error(), "frame") {
			t.Errorf("%s: %v", what, err)
		}
	}
}

// TestReadFails: an error of the reader, as of a full disk behind io.TeeReader, is told as such.
func TestReadFails(t *testing.T) {
	for n := range 12 {
		in := io.MultiReader(strings.NewReader("hqsnap\x00\x01H\x00\x00\x00"[:n]), iotest.ErrReader(syscall.ENOSPC))
		if _, err := snapshot.Read(in, nil); !errors.Is(err, syscall.ENOSPC) {
			t.Errorf("after %d bytes: %v", n, err)
		}
	}
}

// FuzzRead: whatever is read, it ends.
func FuzzRead(f *testing.F) {
	f.Add([]byte("hqsnap\x00\x01"))
	f.Add([]byte("hqsnap\x00\x01H\x00\x00\x00\x02\x00\x00\x00\x02{}"))
	f.Fuzz(func(t *testing.T, file []byte) {
		if _, err := snapshot.Read(bytes.NewReader(file), nil); err == nil && len(file) < 100 {
			t.Errorf("%q is a snapshot", file)
		}
	})
}

func TestCompare(t *testing.T) {
	tree := func(nodes map[znode.Path]record.Node) *snapshot.Tree {
		var all []snapshot.Record
		for p, n := range nodes {
			all = append(all, snapshot.Record{Key: record.NodeKey(p), Value: record.AppendNode(nil, n), Revision: 1})
		}
		slices.SortFunc(all, func(a, b snapshot.Record) int { return strings.Compare(a.Key, b.Key) })
		opened, err := snapshot.Open(bytes.NewReader(made(t, "", all...)))
		if err != nil {
			t.Fatal(err)
		}
		return opened
	}
	root := record.Node{ACL: znode.OpenACL}
	data := record.Node{ACL: znode.OpenACL, Data: []byte("x")}
	later := record.Node{ACL: znode.OpenACL, Ctime: 5}
	read := record.Node{ACL: znode.ReadACL}
	from := tree(map[znode.Path]record.Node{"/": root, "/a": root, "/b": root, "/c": root, "/d": root, "/gone": root})
	to := tree(map[znode.Path]record.Node{"/": root, "/a": data, "/b": later, "/c": read, "/d": root, "/new": root})
	want := []snapshot.Difference{{Path: "/a", Change: snapshot.Data}, {Path: "/b", Change: snapshot.Replaced}, {Path: "/c", Change: snapshot.Rights}, {Path: "/gone", Change: snapshot.Removed}, {Path: "/new", Change: snapshot.Added}}
	if got := snapshot.Compare(from, to, "/"); !slices.Equal(got, want) {
		t.Errorf("%v", got)
	}
	if got := snapshot.Compare(from, to, "/b"); !slices.Equal(got, want[1:2]) {
		t.Errorf("below /b: %v", got)
	}
}
