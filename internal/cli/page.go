package cli

import (
	"cmp"
	"fmt"
	"io"
	"os"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/mattn/go-isatty"

	"github.com/hquorum/hquorum/internal/base/textfmt"
)

// This file formats human-readable output: lines, paragraphs, colours and times.

// page writes the human-readable output of a command.
type page struct {
	w      io.Writer
	now    time.Time
	zone   *time.Location
	colour bool
	// terminal is the width of the terminal, or 0 for a pipe or a file.
	terminal int
	err      error // the first error from w
}

// newPage returns a page that writes to w.
func (e environment) newPage(w io.Writer) page {
	return page{w: w, now: e.now().In(e.zone), zone: e.zone, colour: Colours(w, e.lookup), terminal: terminalWidth(w)}
}

// line prints a line. On a terminal that is too narrow for it, it wraps.
func (p *page) line(format string, args ...any) {
	lines := []string{fmt.Sprintf(format, args...)}
	if p.terminal > 0 {
		lines = fitLine(lines[0], p.terminal)
	}
	for _, line := range lines {
		p.write(line)
	}
}

// write prints a line as it is.
func (p *page) write(line string) {
	if _, err := fmt.Fprintln(p.w, line); err != nil && p.err == nil {
		p.err = err
	}
}

// maxSentenceWidth is the width at which paragraphs wrap on a wide terminal, and in a pipe.
const maxSentenceWidth = 100

// sentenceWidth returns the width at which paragraphs wrap.
func (p *page) sentenceWidth() int {
	return min(cmp.Or(p.terminal, maxSentenceWidth), maxSentenceWidth)
}

// Colours reports whether output to w should have colours (no-color.org).
func Colours(w io.Writer, lookup func(string) (string, bool)) bool {
	if v, _ := lookup("NO_COLOR"); v != "" {
		return false
	}
	if v, _ := lookup("TERM"); v == "dumb" {
		return false
	}
	f, ok := w.(*os.File)
	return ok && isatty.IsTerminal(f.Fd())
}

// field prints a name, padded to letters characters, and its value. It prints nothing if the value is empty.
func (p *page) field(letters int, name, value string) {
	if value != "" {
		p.line("%s  %s", p.paint(cell{fmt.Sprintf("%-*s", letters, name), faint}), value)
	}
}

// heading prints the title of a section.
func (p *page) heading(text string) { p.line("%s", p.paint(cell{text, bold})) }

// note prints a remark, usually below a table.
func (p *page) note(format string, args ...any) {
	p.line("%s", p.paint(cell{Clean(fmt.Sprintf(format, args...)), faint}))
}

// hue is the colour or style of a cell on a terminal. It never carries information that the text lacks.
type hue string

const (
	plain hue = ""
	bold  hue = "1"
	faint hue = "2"
	red   hue = "31"
	green hue = "32"
	amber hue = "33"
)

func (p *page) paint(c cell) string {
	if !p.colour || c.hue == plain || c.text == "" {
		return c.text
	}
	return "\x1b[" + string(c.hue) + "m" + c.text + "\x1b[0m"
}

// Clean replaces unprintable characters with dots. Names of znodes may contain anything, including terminal escape
// sequences.
func Clean(text string) string {
	if strings.IndexFunc(text, unprintable) < 0 {
		return text
	}
	return strings.Map(func(r rune) rune {
		if unprintable(r) {
			return '·'
		}
		return r
	}, text)
}

func unprintable(r rune) bool { return !unicode.IsPrint(r) }

// ago returns how long ago t was, or how far it is in the future.
func (p *page) ago(t time.Time) string {
	switch d := p.now.Sub(t); {
	case t.IsZero():
		return ""
	case d < 0 && d > -time.Second, d >= 0 && d < time.Second:
		// The clocks of two machines can easily differ by that much.
		return "just now"
	case d < 0:
		return "in " + textfmt.Duration(d)
	default:
		return textfmt.Duration(d) + " ago"
	}
}

// when returns the time of day of t, with the date unless that is today, and how long ago it was.
func (p *page) when(t time.Time) string {
	if t.IsZero() {
		return ""
	}
	return p.timeOfDay(t) + ", " + p.ago(t)
}

// timeOfDay returns the time of day of t, with the date unless that is today.
func (p *page) timeOfDay(t time.Time) string {
	if t = t.In(p.zone); t.Format(time.DateOnly) == p.now.In(p.zone).Format(time.DateOnly) {
		return t.Format(time.TimeOnly)
	}
	return t.Format(time.DateTime)
}

// lasted returns the time that has passed since a moment, or "" if that moment is unknown.
func (p *page) lasted(since time.Time) string {
	if since.IsZero() {
		return ""
	}
	return textfmt.Duration(max(p.now.Sub(since), 0))
}

// millis formats a duration in milliseconds. It returns "" for 0.
func millis(ms int64) string {
	if ms == 0 {
		return ""
	}
	return textfmt.Duration(time.Duration(ms) * time.Millisecond)
}

// clock formats t like a timestamp in a log, in the user's time zone.
func (p *page) clock(t time.Time) string {
	if t.IsZero() {
		return ""
	}
	return t.In(p.zone).Format("2006-01-02 15:04:05.000")
}

// paragraph prints a text after a label, in as many lines as it needs. Further lines are indented like the first.
func (p *page) paragraph(label string, c cell) {
	indent := utf8.RuneCountInString(label)
	if strings.TrimSpace(label) != "" {
		label = p.paint(cell{label, faint})
	}
	for _, line := range wrap(Clean(c.text), p.sentenceWidth()-indent) {
		p.line("%s%s", label, p.paint(cell{line, c.hue}))
		label = strings.Repeat(" ", indent)
	}
}
