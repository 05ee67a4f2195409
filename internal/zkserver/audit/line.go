package audit

import (
	"strings"
	"time"
	"unicode"
)

// field is a key and its value; an empty one is left out.
type field struct{ name, value string }

// appendLine appends a line as logback writes it with the pattern
// "%d{ISO8601} %p %c{2}: %m%n", in local time.
func appendLine(dst []byte, at time.Time, r Result, fields []field) []byte {
	dst = at.AppendFormat(dst, "2006-01-02 15:04:05,000")
	level := " INFO"
	if r == Failure {
		level = " ERROR"
	}
	dst = append(append(dst, level...), " o.a.z.a.Slf4jAuditLogger: "...)
	for _, f := range fields {
		if f.value != "" {
			dst = append(append(append(dst, f.name...), '='), strings.Map(printable, f.value)...)
			dst = append(dst, '\t')
		}
	}
	return append(append(append(dst, "result="...), r...), '\n')
}

// printable keeps a value from ending its field, or its line.
func printable(r rune) rune {
	if unicode.IsControl(r) || r == '\u2028' || r == '\u2029' {
		return '?'
	}
	return r
}
