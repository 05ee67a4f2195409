package config

import (
	"encoding/csv"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/dustin/go-humanize"
	"github.com/spf13/pflag"
)

// value implements pflag.Value for an option. read parses the text as people type it, and its error says what is
// expected.
type value[T any] struct {
	to   *T
	kind string
	read func(text string) (T, error)
	// validate returns the reason why a parsed value is invalid, or "". It may be nil.
	validate func(T) string
	given    string // the text that it was last set to
}

func define[T any](fs *pflag.FlagSet, to *T, name string, initial T, usage, kind string,
	read func(string) (T, error), validate func(T) string,
) option {
	*to = initial
	return option{fs.VarPF(&value[T]{to: to, kind: kind, read: read, validate: validate}, name, "", usage)}
}

// checkValues returns an error for the first option in fs that has an invalid value.
func checkValues(fs *pflag.FlagSet) (err error) {
	fs.VisitAll(func(f *pflag.Flag) {
		if v, checked := f.Value.(interface{ check() string }); checked && err == nil {
			if wrong := v.check(); wrong != "" {
				err = refuseValue(f, wrong)
			}
		}
	})
	return err
}

// refuseValue returns the error for an option's invalid value, with a hint if it seems to lack a unit.
func refuseValue(f *pflag.Flag, wrong string) error {
	if hint := missingUnit(f); hint != "" {
		wrong += "; " + hint
	}
	return fmt.Errorf("--%s %v %s", f.Name, f.Value, wrong)
}

func (v *value[T]) check() string {
	if v.validate == nil {
		return ""
	}
	return v.validate(*v.to)
}

// atLeast returns a check for a lower bound on a number or a duration.
func atLeast[T int | int64 | time.Duration](least T) func(T) string {
	return func(is T) string {
		if is < least {
			return fmt.Sprintf("is too small: at least %v", least)
		}
		return ""
	}
}

// Set implements pflag.Value.
func (v *value[T]) Set(text string) error {
	read, err := v.read(text)
	if err == nil {
		*v.to, v.given = read, text
	}
	return err
}

func (v *value[T]) text() string { return v.given }

// String implements pflag.Value.
func (v *value[T]) String() string { return fmt.Sprint(*v.to) }

// Type returns the placeholder for the value in --help.
func (v *value[T]) Type() string { return v.kind }

// textVar declares a string. Surrounding spaces are ignored, and so are quotes, which environment files may leave in.
func textVar(fs *pflag.FlagSet, to *string, name, initial, usage string) option {
	read := func(text string) (string, error) { return unquote(text), nil }
	return define(fs, to, name, initial, usage, "string", read, nil)
}

// wordVar declares a case-insensitive word. If there are choices, it must be one of them.
func wordVar(fs *pflag.FlagSet, to *string, name, initial, usage string, choices ...string) option {
	read := func(text string) (string, error) { return strings.ToLower(unquote(text)), nil }
	return define(fs, to, name, initial, usage, "string", read, func(word string) string {
		if len(choices) == 0 || slices.Contains(choices, word) {
			return ""
		}
		last := len(choices) - 1
		return "is not valid: use " + strings.Join(choices[:last], ", ") + " or " + choices[last]
	})
}

// secretVar declares a password or another secret. Only a trailing newline is removed.
func secretVar(fs *pflag.FlagSet, to *string, name, usage string) option {
	read := func(text string) (string, error) { return strings.TrimRight(text, "\r\n"), nil }
	return define(fs, to, name, "", usage, "string", read, nil).secret()
}

// pathVar declares the name of a file or directory.
func pathVar(fs *pflag.FlagSet, to *string, name, initial, usage string) option {
	return define(fs, to, name, initial, usage, "string", Path, nil)
}

func boolVar(fs *pflag.FlagSet, to *bool, name string, initial bool, usage string) option {
	o := define(fs, to, name, initial, usage, "bool", readBool, nil)
	o.NoOptDefVal = "true"
	return o
}

func intVar(fs *pflag.FlagSet, to *int, name string, initial, least int, usage string) option {
	return define(fs, to, name, initial, usage, "int", readInt, atLeast(least))
}

// sizeVar declares a number of bytes.
func sizeVar[T int | int64](fs *pflag.FlagSet, to *T, name string, initial, least T, usage string) option {
	return define(fs, to, name, initial, usage, fmt.Sprintf("%T", initial), func(text string) (T, error) {
		n, err := readSize(text)
		return T(n), err
	}, atLeast(least)).shownAs(formatSize(int64(initial)))
}

// formatSize formats a number of bytes in the largest unit that divides it.
func formatSize(n int64) string {
	for _, name := range []string{"GiB", "GB", "MiB", "MB", "KiB"} {
		if unit, _ := readSize("1" + name); n != 0 && n%unit == 0 {
			return fmt.Sprint(n/unit, name)
		}
	}
	return fmt.Sprint(n)
}

// Duration formats d as flags accept it, in the largest unit that divides it: 7d, 3m, 90s.
func Duration(d time.Duration) string {
	if d == 0 {
		return "0"
	}
	for i, unit := range []time.Duration{24 * time.Hour, time.Hour, time.Minute, time.Second} {
		if d%unit == 0 {
			return fmt.Sprintf("%d%c", d/unit, "dhms"[i])
		}
	}
	return d.String()
}

// fractionVar declares a fraction between 0 and 1.
func fractionVar(fs *pflag.FlagSet, to *float64, name string, initial float64, usage string) option {
	return define(fs, to, name, initial, usage, "float64", readFraction, func(part float64) string {
		if part < 0 || part > 1 {
			return "must be between 0 and 1"
		}
		return ""
	})
}

// millisVar declares a duration that may also be a bare number of milliseconds.
func millisVar(fs *pflag.FlagSet, to *time.Duration, name string, initial, least time.Duration, usage string) option {
	return define(fs, to, name, initial, usage, "duration", readMillis, atLeast(least)).shownAs(Duration(initial))
}

// unquote removes surrounding spaces and one pair of quotes.
func unquote(text string) string {
	text = strings.TrimSpace(text)
	if n := len(text); n > 1 && text[0] == text[n-1] && (text[0] == '"' || text[0] == '\'') {
		text = text[1 : n-1]
	}
	return text
}

// Path parses the name of a file or directory as people type it. It expands ~/ to the home directory, because no
// shell does that in a file or a variable. A path that exists exactly as given is returned unchanged.
func Path(text string) (string, error) {
	if _, err := os.Lstat(text); err == nil {
		return text, nil
	}
	text = unquote(text)
	rest, home := strings.CutPrefix(text, "~")
	if _, err := os.Lstat(text); err == nil || !home {
		return text, nil
	}
	dir, err := os.UserHomeDir()
	if err != nil || rest != "" && !os.IsPathSeparator(rest[0]) {
		return "", fmt.Errorf("%q: write the whole path; only ~/ is expanded, and only if HOME is set", text)
	}
	return filepath.Join(dir, rest), nil
}

func readBool(text string) (bool, error) {
	switch strings.ToLower(unquote(text)) {
	case "true", "t", "yes", "y", "on", "1":
		return true, nil
	case "false", "f", "no", "n", "off", "0":
		return false, nil
	}
	return false, fmt.Errorf("%q is neither true nor false", text)
}

// readInteger parses an integer. As in a zoo.cfg, leading zeros do not make it octal.
func readInteger(text string, bits int) (int64, error) {
	if n, err := strconv.ParseInt(text, 10, bits); err == nil {
		return n, nil
	}
	return strconv.ParseInt(text, 0, bits)
}

func readInt(text string) (int, error) {
	n, err := readInteger(unquote(text), strconv.IntSize)
	if err != nil {
		return 0, fmt.Errorf("%q is not a whole number, such as 60", text)
	}
	return int(n), nil
}

// sizePattern matches a size with a binary unit of IEC 80000-13 or Kubernetes, or with a decimal one. A bare K, M or G
// is not accepted, because it is binary in some programs and decimal in others.
var sizePattern = regexp.MustCompile(`(?i)^\d+(\.\d+)?\s*(b|[kmgt](b|i|ib))$`)

func readSize(text string) (int64, error) {
	plain := unquote(text)
	if n, err := readInteger(plain, 64); err == nil {
		return n, nil
	}
	if n, err := humanize.ParseBytes(plain); err == nil && n < math.MaxInt64 && sizePattern.MatchString(plain) {
		return int64(n), nil
	}
	return 0, fmt.Errorf("%q is not a size, such as 8589934592, 8GiB or 500MB", text)
}

func readFraction(text string) (float64, error) {
	plain, percent := strings.CutSuffix(unquote(text), "%")
	n, err := strconv.ParseFloat(strings.TrimSpace(plain), 64)
	if err != nil || math.IsNaN(n) || math.IsInf(n, 0) {
		return 0, fmt.Errorf("%q is not a fraction, such as 0.01 or 1%%", text)
	}
	if percent {
		n /= 100
	}
	return n, nil
}

var days = regexp.MustCompile(`^([0-9]+)d`)

func readMillis(text string) (time.Duration, error) {
	plain := strings.ReplaceAll(unquote(text), " ", "")
	fail := fmt.Errorf("%q is neither a duration such as 90s, 5m or 7d nor a number of milliseconds", text)
	const most = math.MaxInt64 / int64(time.Millisecond)
	if n, err := strconv.ParseInt(plain, 10, 64); err == nil {
		if n > most || n < -most {
			return 0, fail
		}
		return time.Duration(n) * time.Millisecond, nil
	}
	var whole time.Duration
	if found := days.FindStringSubmatch(plain); found != nil {
		n, err := strconv.ParseInt(found[1], 10, 16)
		if err != nil {
			return 0, fail
		}
		whole, plain = time.Duration(n)*24*time.Hour, plain[len(found[0]):]
		if plain == "" {
			return whole, nil
		}
	}
	rest, err := time.ParseDuration(plain)
	if err != nil {
		return 0, fail
	}
	return whole + rest, nil
}

// list is an option with several values, separated by commas or newlines. The first use replaces the default, and
// later uses append.
type list struct {
	to     *[]string
	secret bool // keep trailing spaces, which may be part of a password
	given  bool
}

func listVar(fs *pflag.FlagSet, to *[]string, name string, initial []string, usage string) option {
	*to = initial
	return option{fs.VarPF(&list{to: to}, name, "", usage)}.shownAs(strings.Join(initial, ","))
}

// onePath matches a znode's path that contains a comma, rather than a list of paths.
var onePath = regexp.MustCompile(`^/.*,\s*[^/\s]`)

// unquoteList removes the quotes around a whole list, which Compose and environment files leave in.
func unquoteList(text string) string {
	if inner := unquote(text); !strings.ContainsAny(inner, `"'`) && !onePath.MatchString(inner) {
		return inner
	}
	return text
}

// Set implements pflag.Value. Its error never quotes the values, which may be secret.
func (l *list) Set(text string) error {
	if !l.secret {
		text = unquoteList(text)
	}
	reader := csv.NewReader(strings.NewReader(text))
	reader.FieldsPerRecord, reader.TrimLeadingSpace = -1, true
	lines, err := reader.ReadAll()
	if err != nil {
		return fmt.Errorf(`quotes go around a whole item of a list, as in "a,b",c`)
	}
	if !l.given {
		*l.to, l.given = []string{}, true
	}
	for _, items := range lines {
		for _, item := range items {
			plain := strings.TrimSpace(item)
			switch {
			case plain == "":
			case l.secret:
				*l.to = append(*l.to, item)
			default:
				*l.to = append(*l.to, unquote(plain))
			}
		}
	}
	return nil
}

// String implements pflag.Value.
func (l *list) String() string {
	var b strings.Builder
	w := csv.NewWriter(&b)
	_ = w.Write(*l.to) // a strings.Builder never fails
	w.Flush()
	return "[" + strings.TrimSuffix(b.String(), "\n") + "]"
}

// Type returns the same type name as pflag's own lists.
func (l *list) Type() string { return "stringSlice" }

// GetSlice returns the values. Its presence makes cobra treat the flag as repeatable.
func (l *list) GetSlice() []string { return *l.to }
