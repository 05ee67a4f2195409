package files

import (
	"bytes"
	"errors"
	"io"
	"syscall"
	"testing"
)

// readerFunc is an io.ReaderAt.
type readerFunc func(b []byte, at int64) (int, error)

func (f readerFunc) ReadAt(b []byte, at int64) (int, error) { return f(b, at) }

func TestCompareFilesReportsOnlyLastingDifferences(t *testing.T) {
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
		if err := compareFiles(t.Context(), bytes.NewReader(whole), test.disk, int64(len(whole))); !errors.Is(err,
			test.want) {
			t.Errorf("compareFiles with %s = %v; want %v", name, err, test.want)
		}
	}
}
