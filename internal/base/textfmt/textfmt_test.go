package textfmt

import (
	"testing"
	"time"
)

func TestCountAndTimesMatchTheirNumber(t *testing.T) {
	for n, want := range map[int]string{
		0: "0 tables, 0 times", 1: "1 table, once", 2: "2 tables, twice", 1000: "1,000 tables, 1,000 times",
	} {
		if got := Count(n, "table", "tables") + ", " + Times(n); got != want {
			t.Errorf("Count and Times of %d = %q; want %q", n, got, want)
		}
	}
}

func TestDurationRoundsDownToTwoUnits(t *testing.T) {
	for _, c := range []struct {
		d    time.Duration
		want string
	}{
		{0, "0 ms"},
		{999 * time.Millisecond, "999 ms"},
		{-time.Second, "1 s"},
		{12399 * time.Millisecond, "12.3 s"},
		{90 * time.Second, "90 s"},
		{2*time.Minute - time.Millisecond, "1 min 59 s"},
		{2 * time.Minute, "2 min"},
		{2*time.Minute + 5*time.Second, "2 min 5 s"},
		{time.Hour - time.Second, "59 min 59 s"},
		{24*time.Hour - time.Second, "23 h 59 min"},
		{24*time.Hour + 59*time.Minute, "1 d"},
		{75 * time.Hour, "3 d 3 h"},
	} {
		if got := Duration(c.d); got != c.want {
			t.Errorf("%v: %q, want %q", c.d, got, c.want)
		}
	}
}

func TestShellQuoteQuotesOnlyWhatAShellWouldInterpret(t *testing.T) {
	for text, want := range map[string]string{
		"/var/lib/zk-1": "/var/lib/zk-1", "": "''", "a b": "'a b'", "$HOME": "'$HOME'", "it's": `'it'\''s'`,
	} {
		if got := ShellQuote(text); got != want {
			t.Errorf("Quote(%q) = %s; want %s", text, got, want)
		}
	}
}
