package textfmt

import "testing"

func TestNumbers(t *testing.T) {
	for n, want := range map[int]string{
		0: "0 tables, 0 times", 1: "1 table, once", 2: "2 tables, twice", 1000: "1,000 tables, 1,000 times",
	} {
		if got := Count(n, "table", "tables") + ", " + Times(n); got != want {
			t.Errorf("Count and Times of %d = %q; want %q", n, got, want)
		}
	}
}
