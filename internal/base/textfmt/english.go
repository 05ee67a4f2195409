// Package english writes numbers and sentences in the same way on every screen.
package textfmt

import (
	"strings"

	"github.com/dustin/go-humanize"
)

// Number returns n with commas between the thousands: 1,000.
func Number(n int) string { return humanize.Comma(int64(n)) }

// Count returns "1 table" or "1,000 tables".
func Count(n int, one, many string) string {
	if n == 1 {
		return "1 " + one
	}
	return Number(n) + " " + many
}

// Times returns "once", "twice" or "3 times".
func Times(n int) string {
	switch n {
	case 1:
		return "once"
	case 2:
		return "twice"
	}
	return Number(n) + " times"
}

// Capitalize begins a sentence with a capital letter, unless its first word is a name such as hbase:meta.
func Capitalize(text string) string {
	if text == "" || text[0] < 'a' || text[0] > 'z' || strings.HasPrefix(text, "hbase") ||
		strings.HasPrefix(text, "hquorum") {
		return text
	}
	return strings.ToUpper(text[:1]) + text[1:]
}
