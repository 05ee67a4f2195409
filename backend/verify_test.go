package backend

import (
	"bytes"
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hquorum/hquorum/internal/shim/record"
)

// No checksum covers this key, so only the other members can tell that it is wrong.
func TestMemberThatDiffersDoesNotStart(t *testing.T) {
	c := newTrio(t, nil)
	c.start("n1", "n2", "n3")
	for _, kv := range [][2]string{{"balance", "amount=1000"}, {"later", "1"}, {"last", "2"}} {
		if err := put(t.Context(), c.running["n3"], kv[0], kv[1]); err != nil {
			t.Fatal(err)
		}
	}
	c.stop("n3")
	name := databaseFile(filepath.Join(c.configs["n3"].Dir, "etcd"))
	db, err := os.ReadFile(name)
	if err == nil {
		err = os.WriteFile(name, bytes.ReplaceAll(db, []byte("amount=1000"), []byte("amount=9000")), 0o600)
	}
	if err != nil {
		t.Fatal(err)
	}
	b, err := Open(t.Context(), Options{Embedded: c.configs["n3"]})
	if err == nil { // the others were too busy to answer at its start
		c.running["n3"] = b
		for end := time.Now().Add(together); err == nil && time.Now().Before(end); {
			err = b.Verify(t.Context())
		}
	}
	if !errors.Is(err, record.ErrDamaged) || !strings.Contains(err.Error(), "member remove n3") {
		t.Errorf("Open and Verify = %v; want ErrDamaged with advice", err)
	}
	for _, name := range []string{"n1", "n2"} {
		if err := c.running[name].Verify(t.Context()); err != nil {
			t.Errorf("Verify of %s = %v; want nil", name, err)
		}
	}
}

// readerFunc is an io.ReaderAt.
type readerFunc func(b []byte, at int64) (int, error)

func (f readerFunc) ReadAt(b []byte, at int64) (int, error) { return f(b, at) }

func TestCompareFiles(t *testing.T) {
	whole := bytes.Repeat([]byte("page"), compareBytes/2+1024)
	flipped := bytes.Clone(whole)
	flipped[len(flipped)-1] ^= 1
	reads := 0
	for name, test := range map[string]struct {
		disk io.ReaderAt
		want error
	}{
		"the same":  {bytes.NewReader(whole), nil},
		"a flip":    {bytes.NewReader(flipped), errOtherBytes},
		"bad block": {readerFunc(func([]byte, int64) (int, error) { return 0, syscall.EIO }), syscall.EIO},
		"a write under way": {readerFunc(func(b []byte, at int64) (int, error) {
			if reads++; reads <= 3 {
				return bytes.NewReader(flipped).ReadAt(b, at)
			}
			return bytes.NewReader(whole).ReadAt(b, at)
		}), nil},
	} {
		if err := compareFiles(t.Context(), bytes.NewReader(whole), test.disk, int64(len(whole))); !errors.Is(err, test.want) {
			t.Errorf("compareFiles with %s = %v; want %v", name, err, test.want)
		}
	}
}

func TestReadEndsWithItsContext(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := &direct{crashes: &crashes{happened: make(chan struct{})}, reads: make(chan struct{}, 2)}
		disk, calls := make(chan struct{}), make(chan struct{}, 5)
		for range cap(calls) {
			ctx, cancel := context.WithTimeout(t.Context(), time.Second)
			_, err := read(ctx, d, func() (int, error) { calls <- struct{}{}; <-disk; return 1, nil })
			if cancel(); !errors.Is(err, context.DeadlineExceeded) {
				t.Errorf("read on a hung disk = %v; want DeadlineExceeded", err)
			}
		}
		if len(calls) != cap(d.reads) {
			t.Errorf("%d goroutines wait for the disk; want %d", len(calls), cap(d.reads))
		}
		close(disk)
		d.abandoned.Wait()
		if _, err := read(t.Context(), d, func() (int, error) { panic("a bad page") }); err == nil || d.crashes.why() == nil {
			t.Errorf("read of a bad page = %v, with the crash %v; want both", err, d.crashes.why())
		}
	})
}

func TestFlushMeter(t *testing.T) {
	const fast, slow = time.Millisecond, 600 * time.Millisecond
	for _, test := range []struct {
		flushes []time.Duration
		pending time.Duration
		want    string
	}{
		{[]time.Duration{slow, slow}, 0, ""},
		{[]time.Duration{fast, slow, fast, slow, fast}, time.Second, ""},
		{[]time.Duration{fast, fast, slow, slow, slow}, 0, "the disk of /d is slow: a flush takes 600ms"},
		{[]time.Duration{slow, slow, slow, slow, slow, fast, fast, fast}, 0, ""},
		{nil, 5 * time.Second, "the disk of /d hangs: a flush has been waiting for 5s"},
	} {
		f, now := &flushMeter{dir: "/d"}, time.Now()
		for _, took := range test.flushes {
			f.begin(now)
			f.end(now.Add(took), nil)
		}
		f.begin(now)
		got := ""
		if problem := f.state(now.Add(test.pending)).Problem; problem != nil {
			got = problem.Error()
		}
		if got != test.want {
			t.Errorf("after %v and %v more: %q; want %q", test.flushes, test.pending, got, test.want)
		}
	}
}
