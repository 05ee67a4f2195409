package api

import (
	"slices"
	"strings"

	"github.com/hquorum/hquorum/internal/web/params"
)

// cut keeps the first rows of a list.
func cut[R any](l *List[R], want params.LimitInput) {
	if want.Limit > 0 && len(l.Rows) > want.Limit {
		l.Rows = l.Rows[:want.Limit]
	}
}

// only keeps the rows of a list that fit, nil for all, and that are wanted.
func only[R any](l *List[R], want params.PageInput, name func(*R) string, fits func(*R) bool) {
	if fits != nil || want.Prefix != "" {
		rows := []*R{} // those of the list are the model's
		for _, r := range l.Rows {
			if strings.HasPrefix(name(r), want.Prefix) && (fits == nil || fits(r)) {
				rows = append(rows, r)
			}
		}
		l.Rows, l.Total = rows, len(rows)
	}
	if want.After != "" {
		first := slices.IndexFunc(l.Rows, func(r *R) bool { return name(r) > want.After })
		if first < 0 {
			first = len(l.Rows)
		}
		l.Rows = l.Rows[first:]
	}
	before := len(l.Rows)
	if cut(l, want.LimitInput); len(l.Rows) < before {
		l.Next = name(l.Rows[len(l.Rows)-1])
	}
}
