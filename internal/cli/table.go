package cli

import (
	"fmt"
	"io"
	"slices"
	"strings"

	pretty "github.com/jedib0t/go-pretty/v6/table"
	"github.com/jedib0t/go-pretty/v6/text"

	"github.com/hquorum/hquorum/hbasemodel"
)

// This file prints tables. In a pipe, a table has all its columns and one line for each row. On a terminal that is too
// narrow for that, it leaves out its minor columns, and then wraps the cells of its last or widest column.

const (
	// columnGap separates two columns.
	columnGap = "  "
	// minSentenceWidth is the width below which a last column is not worth wrapping.
	minSentenceWidth = 28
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
	// minor has the headings of the columns that a narrow terminal may leave out, the least important first.
	minor []string
}

func newTable(heads ...string) *table { return &table{heads: heads} }

// withMinor sets the minor columns, and returns t.
func (t *table) withMinor(heads ...string) *table {
	t.minor = heads
	return t
}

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

// column is a column of a table that is printed.
type column struct {
	index, width int
	head         string
}

// columns returns the columns that are not empty.
func (t *table) columns() (all []column) {
	for _, row := range t.rows {
		for len(all) < len(row) {
			all = append(all, column{index: len(all)})
		}
		for i, c := range row {
			all[i].width = max(all[i].width, widthOf(c.text))
		}
	}
	all = slices.DeleteFunc(all, func(c column) bool { return c.width == 0 })
	for i, c := range all {
		if c.index < len(t.heads) {
			all[i].head, all[i].width = t.heads[c.index], max(c.width, widthOf(t.heads[c.index]))
		}
	}
	return all
}

// fit narrows columns to a width. It returns those that remain, and the headings of the others.
func (t *table) fit(all []column, width int) (kept []column, omitted []string) {
	excess := func() int {
		sum := -len(columnGap)
		for _, c := range all {
			sum += c.width + len(columnGap)
		}
		return sum - width
	}
	wrappable := func() int { // by how much the last column may shrink
		if last := all[len(all)-1]; !slices.Contains(t.minor, last.head) {
			return max(last.width-minSentenceWidth, 0)
		}
		return 0
	}
	for _, head := range t.minor {
		i := slices.IndexFunc(all, func(c column) bool { return c.head == head })
		if i >= 0 && len(all) > 1 && excess() > wrappable() {
			all, omitted = slices.Delete(all, i, i+1), append(omitted, head)
		}
	}
	all[len(all)-1].width -= max(min(excess(), wrappable()), 0)
	for range excess() {
		widest := 0
		for i, c := range all {
			if c.width >= all[widest].width {
				widest = i
			}
		}
		all[widest].width = max(all[widest].width-1, 1)
	}
	return all, omitted
}

// print writes the table, with indent before each line.
func (p *page) print(t *table, indent string) {
	columns := t.columns()
	if len(columns) == 0 {
		return
	}
	var omitted []string
	layout := pretty.NewWriter()
	if p.terminal > 0 {
		columns, omitted = t.fit(columns, p.terminal-len(indent))
		limits := make([]pretty.ColumnConfig, len(columns))
		for i, c := range columns {
			limits[i] = pretty.ColumnConfig{Number: i + 1, WidthMax: c.width, WidthMaxEnforcer: text.WrapSoft}
		}
		layout.SetColumnConfigs(limits)
	}
	layout.SetStyle(pretty.Style{Box: pretty.BoxStyle{PaddingRight: columnGap}})
	add := func(cellOf func(column) cell) {
		row := make(pretty.Row, len(columns))
		for i, c := range columns {
			row[i] = p.paint(cellOf(c))
		}
		layout.AppendRow(row)
	}
	if len(t.heads) > 0 {
		add(func(c column) cell { return cell{c.head, faint} })
	}
	for _, row := range t.rows {
		add(func(c column) (found cell) {
			if c.index < len(row) {
				found = row[c.index]
			}
			return found
		})
	}
	for line := range strings.Lines(layout.Render()) {
		p.write(indent + strings.TrimRight(line, " \n"))
	}
	if len(omitted) > 0 {
		p.note("No room for %s. A pipe gets all columns.", strings.Join(omitted, ", "))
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

// section is a table with an optional heading above it, and notes below.
type section struct {
	heading string
	table   *table
	notes   []string
}

// listSection returns the section for a view's rows, with the remark from k, which usually explains why there are none.
func listSection(heading string, t *table, k hbasemodel.Keeping) section {
	s := section{heading: heading, table: t}
	switch {
	case k.Availability == hbasemodel.NotKept && !k.Hidden:
		s.notes = []string{"not kept in ZooKeeper by " + k.Reason}
	case k.Reason != "":
		s.notes = []string{k.Reason}
	case len(t.rows) == 0:
		s.notes = []string{"none"}
	}
	return s
}

// sections prints sections, with empty lines between them.
func (p *page) sections(all ...section) {
	for i, s := range all {
		if i > 0 {
			p.line("")
		}
		if s.heading != "" {
			p.heading(s.heading)
		}
		p.print(s.table, "")
		for _, note := range s.notes {
			p.note("%s", note)
		}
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
	p := page{w: w, terminal: terminalWidth(w)}
	p.print(&rows, "")
	return p.err
}
