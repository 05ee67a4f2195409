// Package textfmt formats text for people in the same way on every screen: numbers, durations, sentences, shell
// commands, and advice that names a setting. It is safe for concurrent use.
package textfmt

import (
	"fmt"
	"math"
	"regexp"
	"strconv"
	"strings"
	"time"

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

const day = 24 * time.Hour

// Duration formats d with at most two units: 250 ms, 3.4 s, 90 s, 2 min 5 s, 7 h, 1 d 4 h. It rounds down, so that
// it never overstates how long something lasted.
func Duration(d time.Duration) string {
	switch d = d.Abs(); {
	case d < time.Second:
		return fmt.Sprintf("%d ms", d.Milliseconds())
	case d < 100*time.Second:
		return strconv.FormatFloat(d.Truncate(100*time.Millisecond).Seconds(), 'f', -1, 64) + " s"
	case d < time.Hour:
		return units(d, time.Minute, "min", time.Second, "s")
	case d < day:
		return units(d, time.Hour, "h", time.Minute, "min")
	}
	return units(d, day, "d", time.Hour, "h")
}

func units(d, large time.Duration, name string, small time.Duration, rest string) string {
	text := fmt.Sprintf("%d %s", d/large, name)
	if n := d % large / small; n > 0 {
		text += fmt.Sprintf(" %d %s", n, rest)
	}
	return text
}

var plainPattern = regexp.MustCompile(`^[\w@%+:,./-]+$`)

// ShellQuote quotes text as one word for a shell. The source of truth is POSIX's Shell Command Language.
func ShellQuote(text string) string {
	if plainPattern.MatchString(text) {
		return text
	}
	return "'" + strings.ReplaceAll(text, "'", `'\''`) + "'"
}

// Rate formats a number per second: "0.4" or "1,250". Only a number below 10 has a decimal.
func Rate(x float64) string {
	if x < 10 {
		return humanize.FtoaWithDigits(x, 1)
	}
	return Number(int(math.Round(x)))
}

// RegionSize formats the size of regions, which HBase reports in whole MiB.
func RegionSize(bytes int64) string {
	if bytes < 1<<20 {
		return "< 1 MiB"
	}
	return humanize.IBytes(uint64(bytes))
}
