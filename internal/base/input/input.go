// Package input reads the text that people write for hquorum: configurations, passwords, certificates, scripts
// and environment variables, whichever program saved them.
//
// It removes a byte order mark, and converts UTF-16 that has one to UTF-8. Text in a non-Unicode encoding is left
// unchanged, because nothing in such a file identifies its code page. Callers that use its values should reject it
// with the error of Check.
package input

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"strings"
	"unicode/utf8"

	"github.com/spf13/pflag"
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

// ErrEncoding means that Check has found text that is not UTF-8.
var ErrEncoding = errors.New("not in UTF-8, but perhaps in Latin-1 or Windows-1252: save it as UTF-8 (iconv -f " +
	"WINDOWS-1252 -t UTF-8)")

// ErrBinary means that text has a zero byte.
var ErrBinary = errors.New("it is not text, or it is in UTF-32, or in UTF-16 without a byte order mark: " +
	"save it as UTF-8")

// NewReader returns a reader of r's text as UTF-8 without a byte order mark. After the first three bytes, it
// passes on the available input without waiting for more.
func NewReader(r io.Reader) io.Reader {
	return transform.NewReader(r, unicode.BOMOverride(transform.Nop))
}

// Decode converts text as NewReader does, and also turns every line end into "\n". Its error is ErrBinary.
func Decode(text []byte) ([]byte, error) {
	text, err := io.ReadAll(NewReader(bytes.NewReader(text)))
	if err != nil || bytes.IndexByte(text, 0) >= 0 {
		return nil, ErrBinary
	}
	text = bytes.ReplaceAll(text, []byte("\r\n"), []byte("\n"))
	return bytes.ReplaceAll(text, []byte("\r"), []byte("\n")), nil
}

// These limits are far above any real file. They catch a log, an archive or a device that was named by mistake.
const (
	maxTextBytes   = 4 << 20
	maxBinaryBytes = 32 << 20
)

// ReadBytes is os.ReadFile for a file that a user has named, such as a certificate or a keytab. It refuses a huge one.
func ReadBytes(path string) ([]byte, error) { return readAtMost(path, maxBinaryBytes) }

func readAtMost(path string, limit int64) ([]byte, error) {
	file, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	content, err := io.ReadAll(io.LimitReader(file, limit+1))
	if int64(len(content)) > limit {
		tooLarge := fmt.Errorf("it is larger than %d MiB: check that it is the right file", limit>>20)
		return nil, &fs.PathError{Op: "read", Path: path, Err: tooLarge}
	}
	return content, err
}

// ReadFile reads a text file, unless it is huge, and converts it with Decode.
func ReadFile(path string) ([]byte, error) {
	text, err := readAtMost(path, maxTextBytes)
	if err != nil {
		return nil, err
	}
	if text, err = Decode(text); err != nil {
		return nil, &fs.PathError{Op: "read", Path: path, Err: err}
	}
	return text, nil
}

// Check returns the number of the first line that is not UTF-8, and ErrEncoding. For valid text it returns 0 and nil.
func Check(text []byte) (line int, err error) {
	for rest := text; len(rest) > 0; {
		r, size := utf8.DecodeRune(rest)
		if r == utf8.RuneError && size == 1 {
			return 1 + bytes.Count(text[:len(text)-len(rest)], []byte("\n")), ErrEncoding
		}
		rest = rest[size:]
	}
	return 0, nil
}

// ReadSecret returns the first line of a file that holds a password.
func ReadSecret(path string) (string, error) {
	text, err := ReadFile(path)
	if err != nil {
		return "", err
	}
	if line, err := Check(text); err != nil {
		return "", fmt.Errorf("%s:%d: %w", path, line, err)
	}
	first, _, _ := strings.Cut(string(text), "\n")
	return first, nil
}

// LookupEnv is like os.LookupEnv, but strips a leading byte order mark and trailing line ends. Environment
// files, and secrets created with echo, leave those in a value.
func LookupEnv(name string) (string, bool) {
	value, ok := os.LookupEnv(name)
	return strings.TrimRight(strings.TrimPrefix(value, "\ufeff"), "\r\n"), ok
}

// EnvName returns the name of a flag's environment variable.
func EnvName(flag string) string {
	return "HQUORUM_" + strings.ToUpper(strings.ReplaceAll(flag, "-", "_"))
}

// FillFlags sets each flag that was not given on the command line from its environment variable.
func FillFlags(flags *pflag.FlagSet, lookup func(string) (string, bool)) (err error) {
	flags.VisitAll(func(f *pflag.Flag) {
		value, _ := lookup(EnvName(f.Name))
		if err != nil || value == "" || f.Changed {
			return
		}
		if err = f.Value.Set(value); err == nil {
			return
		}
		if f.Value.Type() == "bool" {
			err = errors.New("must be true or false")
		}
		err = fmt.Errorf("%s=%s: %w", EnvName(f.Name), value, err)
	})
	return err
}

// Given returns the name of the first flag in flags that was set, or "" if none was.
func Given(flags *pflag.FlagSet) (name string) {
	flags.VisitAll(func(f *pflag.Flag) {
		if f.Changed && name == "" {
			name = f.Name
		}
	})
	return name
}
