package api

import (
	"os"
	"slices"
	"strings"
	"testing"
)

// Compare reports each line of file that is missing from now, which must be sorted. If write is
// true and none is missing, now replaces the file. So a file can only grow.
func Compare(t *testing.T, file string, now []string, write bool) {
	t.Helper()
	before := readLines(t, file)
	if len(before) < 300 {
		t.Fatalf("%s has %d lines", file, len(before))
	}
	for _, line := range before {
		if _, found := slices.BinarySearch(now, line); !found {
			t.Errorf("users may rely on this: %s", line)
		}
	}
	if write && !t.Failed() {
		if err := os.WriteFile(file, []byte(strings.Join(now, "\n")+"\n"), 0o644); err != nil {
			t.Fatal(err)
		}
	}
}

func readLines(t *testing.T, file string) []string {
	t.Helper()
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	return strings.FieldsFunc(string(text), func(r rune) bool { return r == '\n' })
}
