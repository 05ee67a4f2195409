package textfmt

import "testing"

func TestQuote(t *testing.T) {
	for text, want := range map[string]string{
		"/var/lib/zk-1": "/var/lib/zk-1", "": "''", "a b": "'a b'", "$HOME": "'$HOME'", "it's": `'it'\''s'`,
	} {
		if got := ShellQuote(text); got != want {
			t.Errorf("Quote(%q) = %s; want %s", text, got, want)
		}
	}
}
