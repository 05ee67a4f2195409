package dashboard

import (
	"slices"
	"strconv"
	"strings"

	"github.com/hquorum/hquorum/hbasemodel"
)

// perPage is how many rows a list shows at once.
const perPage = 50

// paging is where in a list a page is.
type paging struct {
	From, To, Total int // the rows shown are From to To, of Total that match
	All             int // before filtering
	Previous, Next  string
}

// Cut says that not all is shown.
func (p paging) Cut() bool { return p.To-p.From+1 < p.Total }

// paged filters rows and gives those of the page that is asked for by the
// parameter named name.
func paged[R any](v *pageView, name string, rows []R, matches func(R) bool) ([]R, paging) {
	return pagedBy(v, name, perPage, rows, matches)
}

// pagedBy is paged with another number of rows.
func pagedBy[R any](v *pageView, name string, perPage int, rows []R, matches func(R) bool) ([]R, paging) {
	var kept []R
	if matches == nil {
		kept = rows
	} else {
		for _, row := range rows {
			if matches(row) {
				kept = append(kept, row)
			}
		}
	}
	page, p := pageOf(v, name, perPage, kept, len(kept))
	p.All = len(rows)
	return page, p
}

// maxPageNumber keeps the number of a page's first row from overflowing.
const maxPageNumber = 1 << 24

// pageNumber returns the page that the parameter named name asks for, from 0.
func (v *pageView) pageNumber(name string) int {
	at, _ := strconv.Atoi(v.Ask(name)) // what is no number is the first page
	return max(0, min(at, maxPageNumber))
}

// pageOf is like pagedBy without a filter, for the first rows of a list with total rows.
func pageOf[R any](v *pageView, name string, perPage int, rows []R, total int) ([]R, paging) {
	p := paging{Total: total, All: total}
	if len(rows) == 0 {
		return nil, p
	}
	at := min(v.pageNumber(name), (len(rows)-1)/perPage)
	first := at * perPage
	last := min(first+perPage, len(rows))
	p.From, p.To = first+1, last
	if at > 0 {
		p.Previous = v.with(name, strconv.Itoa(at-1))
	}
	if last < total {
		p.Next = v.with(name, strconv.Itoa(at+1))
	}
	return rows[first:last], p
}

// part is what a card shows of a view: the rows of a page, and why there may be none.
type part[R any] struct {
	Keeping hbasemodel.Keeping
	Rows    []R
	Paging  paging
}

// partOf is paged for a view.
func partOf[R any](v *pageView, name string, all *hbasemodel.View[R], matches func(*R) bool) part[*R] {
	rows, p := paged(v, name, all.Rows, matches)
	return part[*R]{all.Keeping, rows, p}
}

// firstThose returns the rows that are wanted, followed by the others. It does not change rows.
func firstThose[R any](rows []R, wanted func(R) bool) []R {
	if !slices.ContainsFunc(rows, wanted) {
		return rows
	}
	unwanted := func(r R) bool { return !wanted(r) }
	return append(slices.DeleteFunc(slices.Clone(rows), unwanted), slices.DeleteFunc(slices.Clone(rows), wanted)...)
}

// with gives a link to this page with one parameter changed.
func (v *pageView) with(name, value string) string {
	pairs := []any{name, value}
	for key := range v.query {
		if key != name && key != "cluster" && key != "page" && key != "have" {
			pairs = append(pairs, key, v.query.Get(key))
		}
	}
	return v.To(v.Page.path, pairs...)
}

// sought gives what is looked for, in lower case.
func (v *pageView) sought() string { return strings.ToLower(strings.TrimSpace(v.Ask("q"))) }

// contains finds a server as the pages write it, host:port, and as HBase does,
// host,port,startcode.
func contains(text, sought string) bool {
	return sought == "" || strings.Contains(colons.Replace(strings.ToLower(text)), colons.Replace(sought))
}

var colons = strings.NewReplacer(",", ":")
