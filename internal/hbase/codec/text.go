package codec

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"
)

// This file formats untrusted bytes and protobuf enums for one-line summaries.

// LineCap is the length in bytes at which a summary truncates a string.
const LineCap = 160

// Clean makes an untrusted string fit on one line. It escapes unprintable characters, and truncates it at LineCap.
func Clean(s string) string {
	cut := len(s) > LineCap
	if cut {
		end := LineCap
		for end > LineCap-utf8.UTFMax && !utf8.RuneStart(s[end]) {
			end--
		}
		s = s[:end]
	}
	if !IsPrintable(s) {
		q := strconv.Quote(s)
		s = strings.ReplaceAll(q[1:len(q)-1], `\"`, `"`)
	}
	if cut {
		s += "…"
	}
	return s
}

// IsPrintable reports whether s is valid UTF-8 without control characters.
func IsPrintable(s string) bool {
	for i, r := range s {
		if !unicode.IsPrint(r) || r == utf8.RuneError && isBadRune(s[i:]) {
			return false
		}
	}
	return true
}

func isBadRune(s string) bool {
	_, n := utf8.DecodeRuneInString(s)
	return n == 1
}

// IsText reports whether b is printable UTF-8 text of one or more lines. It is false for empty input.
func IsText(b []byte) bool {
	if len(b) == 0 || !utf8.Valid(b) {
		return false
	}
	for _, r := range string(b) {
		if !unicode.IsPrint(r) && r != '\n' && r != '\t' && r != '\r' {
			return false
		}
	}
	return true
}

// EnumName returns the name of a protobuf enum's value, or the number if it has no name.
func EnumName(names []string, n int32) string {
	if n >= 0 && int(n) < len(names) && names[n] != "" {
		return names[n]
	}
	return strconv.Itoa(int(n))
}

// BinaryText formats bytes as HBase's Bytes.toStringBinary does. It leaves out the bytes that Clean would truncate.
func BinaryText(b []byte) string {
	return string(AppendBinaryText(nil, b[:min(len(b), LineCap+1)]))
}

// AppendBinaryText appends all of b in the format of BinaryText.
func AppendBinaryText(dst, b []byte) []byte {
	for _, c := range b {
		if c >= ' ' && c <= '~' && c != '\\' {
			dst = append(dst, c)
		} else {
			dst = fmt.Appendf(dst, `\x%02X`, c)
		}
	}
	return dst
}

// List joins the first few elements of a list with commas, and adds the number of the others.
func List[T any](all []T, text func(T) string) string {
	const most = 6
	var s strings.Builder
	for i, x := range all {
		if i == most {
			fmt.Fprintf(&s, " and %d more", len(all)-most)
			break
		}
		if i > 0 {
			s.WriteString(", ")
		}
		s.WriteString(Clean(text(x)))
	}
	return s.String()
}

// ParseEnum is the inverse of EnumName. what names the enum in the error.
func ParseEnum[E ~int32 | ~uint8](e *E, what string, names []string, text []byte) error {
	if i := slices.Index(names, string(text)); i >= 0 && len(text) > 0 {
		*e = E(i)
		return nil
	}
	n, err := strconv.ParseInt(string(text), 10, 32)
	if err != nil || int64(E(n)) != n {
		return fmt.Errorf("%w: %q is no %s", ErrMalformed, Clean(string(text)), what)
	}
	*e = E(n)
	return nil
}
