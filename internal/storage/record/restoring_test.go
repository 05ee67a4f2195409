package record

import (
	"errors"
	"testing"
)

// TestRestoring: what stands instead of a Meta is told from one, by this build and by
// those that know nothing of it.
func TestRestoring(t *testing.T) {
	want := Restoring{Floor: 77 << 12, Time: 1_700_000_000_000}
	b := want.Append(nil)
	if got, err := DecodeRestoring(b); err != nil || got != want {
		t.Errorf("%+v, %v", got, err)
	}
	if _, err := FormatOf(b); !errors.Is(err, ErrRestoring) {
		t.Errorf("as a Meta: %v", err)
	}
	if c := open(b); !errors.Is(c.err, ErrVersion) {
		t.Errorf("to an older build: %v", c.err)
	}
	if _, err := DecodeRestoring(b[:3]); !errors.Is(err, ErrCorrupt) {
		t.Errorf("cut off: %v", err)
	}
	if _, err := DecodeRestoring(Meta{Base: 4096}.Append(nil)); err == nil {
		t.Error("a Meta is taken for one")
	}
}
