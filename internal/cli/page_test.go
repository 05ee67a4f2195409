package cli

import (
	"strings"
	"testing"
)

// A row whose last cells are empty must not shift the columns of later rows.
func TestColumnsStayAlignedAfterEmptyCells(t *testing.T) {
	var b strings.Builder
	err := printRows(&b, func(row func(...any)) {
		row("NAME", "ANSWERS", "ETCD")
		row("(not started)", "no", "")
		row("n1", "it was asked", "3.7.4")
	})
	const want = `NAME           ANSWERS       ETCD
(not started)  no
n1             it was asked  3.7.4
`
	if err != nil || b.String() != want {
		t.Errorf("%v, got\n%s\nwant\n%s", err, b.String(), want)
	}
}
