package zkcli

import (
	"io"
	"strings"
	"testing"

	"golang.org/x/text/encoding/unicode"
)

func TestScriptsRunInAnyUnicodeEncoding(t *testing.T) {
	const script = "help quit\r\n# für alle\r\nhistory\r\n"
	wide, err := unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().String(script)
	if err != nil {
		t.Fatal(err)
	}
	for name, in := range map[string]string{"with a mark": "\ufeff" + script, "UTF-16": wide} {
		var out, errOut strings.Builder
		if err := Run(t.Context(), Options{In: strings.NewReader(in), Out: &out, Err: &errOut}); err != nil {
			t.Errorf("%s: %v", name, err)
		}
		if !strings.Contains(out.String(), "0 - help quit\n1 - history\n") {
			t.Errorf("%s: %q", name, out.String())
		}
	}
	err = Run(t.Context(), Options{In: strings.NewReader(wide[2:]), Out: io.Discard, Err: io.Discard})
	if err == nil || !strings.Contains(err.Error(), "UTF-16 without a byte order mark") {
		t.Errorf("UTF-16 without a mark: got %v; want an error that says so", err)
	}
}

// TestLatin1Script checks that bytes that are not UTF-8 are accepted as data, with a warning.
func TestLatin1Script(t *testing.T) {
	var errOut strings.Builder
	err := Run(t.Context(), Options{In: strings.NewReader("# f\xfcr alle\nhelp f\xfcr\n"), Out: t.Output(), Err: &errOut})
	if stderr := errOut.String(); err == nil || strings.Contains(stderr, "line 1") ||
		!strings.Contains(stderr, "line 2: not in UTF-8") {
		t.Errorf("got %q, %v; want an error, and a warning only for line 2", stderr, err)
	}
}
