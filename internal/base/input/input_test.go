package input

import (
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"unicode/utf16"

	"github.com/hquorum/hquorum/internal/testkit/suite"
)

// wide returns text in UTF-16.
func wide(text string, high, low int) string {
	var b []byte
	for _, unit := range utf16.Encode([]rune(text)) {
		pair := [2]byte{}
		pair[high], pair[low] = byte(unit>>8), byte(unit)
		b = append(b, pair[:]...)
	}
	return string(b)
}

func TestDecodeConvertsMarkedTextToUTF8(t *testing.T) {
	const text, plain = "dataDir=/srv/Zürich\r\n# 𝄞\r\n", "dataDir=/srv/Zürich\n# 𝄞\n"
	for name, saved := range map[string]string{
		"UTF-8":             text,
		"line ends of old":  strings.ReplaceAll(plain, "\n", "\r"),
		"UTF-8 with a mark": "\ufeff" + text,
		"UTF-16, little":    wide("\ufeff"+text, 1, 0),
		"UTF-16, big":       wide("\ufeff"+text, 0, 1),
	} {
		got, err := Decode([]byte(saved))
		if err != nil || string(got) != plain {
			t.Errorf("%s: %q, %v", name, got, err)
		}
	}
	for _, unmarked := range []string{wide(text, 1, 0), wide(text, 0, 1)} {
		if got, err := Decode([]byte(unmarked)); !errors.Is(err, ErrBinary) {
			t.Errorf("Decode(%q) = %q, %v; want ErrBinary", unmarked, got, err)
		}
	}
	for _, as := range []string{"", "x", "\n", "\xfc", "Z\xfcrich\n"} { // text that is not Unicode stays unchanged
		if got, err := Decode([]byte(as)); err != nil || string(got) != as {
			t.Errorf("%q: %q, %v", as, got, err)
		}
	}
}

// A script that comes through a pipe runs line by line.
func TestReaderDoesNotWaitForMore(t *testing.T) {
	r, w := io.Pipe()
	defer r.Close()
	go func() { _, _ = io.WriteString(w, "ls /\n") }()
	got := make([]byte, 100)
	n, err := io.ReadAtLeast(NewReader(r), got, 5)
	if err != nil || string(got[:n]) != "ls /\n" {
		t.Errorf("%q, %v", got[:n], err)
	}
}

func TestCheckFindsTheFirstLineThatIsNotUTF8(t *testing.T) {
	if line, err := Check([]byte("a\nZürich\n")); line != 0 || err != nil {
		t.Errorf("UTF-8: line %d, %v", line, err)
	}
	if line, err := Check([]byte("a: ü\r\nb\r\nZ\xfcrich\r\n")); line != 3 || !errors.Is(err, ErrEncoding) {
		t.Errorf("Latin-1: line %d, %v", line, err)
	}
}

func TestReadSecretReturnsTheFirstLine(t *testing.T) {
	path := filepath.Join(t.TempDir(), "password")
	for saved, want := range map[string]string{
		"hunter 2":                      "hunter 2",
		"hunter2 \r\n":                  "hunter2 ",
		"\ufeffhünter2\n\n":             "hünter2",
		wide("\ufeffhunter2\r\n", 1, 0): "hunter2",
		"":                              "",
	} {
		if err := os.WriteFile(path, []byte(saved), 0o600); err != nil {
			t.Fatal(err)
		}
		if got, err := ReadSecret(path); err != nil || got != want {
			t.Errorf("%q: %q, %v", saved, got, err)
		}
	}
	if err := os.WriteFile(path, []byte("\xff\xfe\x00\x00h\x00\x00\x00"), 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := ReadSecret(path); !errors.Is(err, ErrBinary) {
		t.Errorf("UTF-32: %v", err)
	}
	if err := os.WriteFile(path, []byte("h\xfcnter2\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := ReadSecret(path); !errors.Is(err, ErrEncoding) || !strings.Contains(err.Error(), path+":1: ") ||
		strings.Contains(err.Error(), "nter2") {
		t.Errorf("Latin-1: %v", err)
	}
}

func TestLookupEnvStripsByteOrderMarkAndLineEnd(t *testing.T) {
	t.Setenv("HQUORUM_TEST", "\ufeff a b \r\n")
	if got, ok := LookupEnv("HQUORUM_TEST"); got != " a b " || !ok {
		t.Errorf("%q, %v", got, ok)
	}
	if _, ok := LookupEnv("HQUORUM_NONE"); ok {
		t.Error("a variable that is not set is found")
	}
}

func TestHugeFilesAreRefused(t *testing.T) {
	suite.In(t, suite.Quick, suite.LongRace)
	path := filepath.Join(t.TempDir(), "file")
	for limit, read := range map[int]func(string) ([]byte, error){maxTextBytes: ReadFile, maxBinaryBytes: ReadBytes} {
		if err := os.WriteFile(path, []byte(strings.Repeat("#", limit)), 0o600); err != nil {
			t.Fatal(err)
		}
		if got, err := read(path); err != nil || len(got) != limit {
			t.Errorf("a file at the limit gives %d bytes and %v; want %d bytes", len(got), err, limit)
		}
		if err := os.Truncate(path, int64(limit)+1); err != nil {
			t.Fatal(err)
		}
		for _, huge := range []string{path, "/dev/zero"} {
			if _, err := read(huge); err == nil || !strings.Contains(err.Error(), huge+": it is larger than") {
				t.Errorf("reading %s gives %v; want an error that names the file and the limit", huge, err)
			}
		}
	}
}
