package cli

import (
	"fmt"
	"io"
	"os"
	"regexp"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/mattn/go-isatty"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/base/textfmt"
)

// This file formats human-readable output: tables, wrapped paragraphs, colours and times.

// page writes the human-readable output of a command.
type page struct {
	w      io.Writer
	now    time.Time
	zone   *time.Location
	colour bool
	err    error // the first error from w
}

func (p *page) line(format string, args ...any) {
	if _, err := fmt.Fprintf(p.w, format+"\n", args...); err != nil && p.err == nil {
		p.err = err
	}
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

// rows prints a table and the remark from k, which usually explains why the table is empty.
func (p *page) rows(t *table, k hbasemodel.Keeping) {
	if len(t.rows) > 0 {
		p.print(t, "")
	}
	switch {
	case k.Availability == hbasemodel.NotKept && !k.Hidden:
		p.note("not kept in ZooKeeper by %s", k.Reason)
	case k.Reason != "":
		p.note("%s", k.Reason)
	case len(t.rows) == 0:
		p.note("none")
	}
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

// cell is a text in a table.
type cell struct {
	text string
	hue  hue
}

// table holds rows of cells, with optional headings. A column that is empty in every row is left out, so that rare
// columns such as PROBLEM usually take no room.
type table struct {
	heads []string
	rows  [][]cell
}

func newTable(heads ...string) *table { return &table{heads: heads} }

// row adds a row. Values that are not cells are formatted with fmt.Sprint.
func (t *table) row(cells ...any) {
	row := make([]cell, max(len(t.heads), len(cells)))
	for i, c := range cells {
		painted, ok := c.(cell)
		if !ok {
			painted.text = fmt.Sprint(c)
		}
		painted.text = Clean(painted.text)
		row[i] = painted
	}
	t.rows = append(t.rows, row)
}

// widths returns the width of each column in runes, or 0 for a column that is left out.
func (t *table) widths() []int {
	var all []int
	for _, row := range t.rows {
		for len(all) < len(row) {
			all = append(all, 0)
		}
		for i, c := range row {
			all[i] = max(all[i], utf8.RuneCountInString(c.text))
		}
	}
	for i, h := range t.heads {
		if i < len(all) && all[i] > 0 {
			all[i] = max(all[i], utf8.RuneCountInString(h))
		}
	}
	return all
}

// print writes the table, with indent before each line.
func (p *page) print(t *table, indent string) {
	width := t.widths()
	lines := t.rows
	if len(t.heads) > 0 {
		head := make([]cell, len(width))
		for i := range head {
			head[i] = cell{t.heads[i], faint}
		}
		lines = append([][]cell{head}, lines...)
	}
	for _, row := range lines {
		var line strings.Builder
		line.WriteString(indent)
		gap := 0
		for i, c := range row {
			if width[i] == 0 {
				continue
			}
			if c.text != "" {
				line.WriteString(strings.Repeat(" ", gap))
				line.WriteString(p.paint(c))
				gap = 0
			}
			gap += width[i] - utf8.RuneCountInString(c.text) + 2
		}
		p.line("%s", line.String())
	}
}

// printOr prints the table, or the text empty if it has no rows.
func (p *page) printOr(t *table, empty string) {
	if len(t.rows) > 0 {
		p.print(t, "")
	} else {
		p.note("%s", empty)
	}
}

func (p *page) paint(c cell) string {
	if !p.colour || c.hue == plain {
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

// wordOrCommand matches what wrap never breaks: a word, or a command between backticks, which the user may want to
// copy.
var wordOrCommand = regexp.MustCompile("`[^`]+`\\S*|\\S+")

// wrap breaks a text between words into lines of at most width characters. A longer word gets a line of its own.
func wrap(text string, width int) (lines []string) {
	for _, word := range wordOrCommand.FindAllString(text, -1) {
		last := len(lines) - 1
		if last >= 0 && utf8.RuneCountInString(lines[last])+1+utf8.RuneCountInString(word) <= width {
			lines[last] += " " + word
		} else {
			lines = append(lines, word)
		}
	}
	return lines
}

// paragraph prints a text after a label, in as many lines as it needs. Further lines are indented like the first.
func (p *page) paragraph(label string, c cell) {
	indent := utf8.RuneCountInString(label)
	if strings.TrimSpace(label) != "" {
		label = p.paint(cell{label, faint})
	}
	for _, line := range wrap(Clean(c.text), width-indent) {
		p.line("%s%s", label, p.paint(cell{line, c.hue}))
		label = strings.Repeat(" ", indent)
	}
}

// output is the --output flag of commands that do not use the API.
type output struct{ Format }

// lines produces a table by calling row for each row.
type lines func(row func(cells ...any))

// print writes v as JSON, as YAML, or as the table.
func (o *output) print(w io.Writer, v any, t lines) error {
	return o.Print(w, v, func() error { return printRows(w, t) })
}

// printRows writes rows in aligned columns. It replaces control characters with dots.
func printRows(w io.Writer, t lines) error {
	var rows table
	t(rows.row)
	p := page{w: w}
	p.print(&rows, "")
	return p.err
}
