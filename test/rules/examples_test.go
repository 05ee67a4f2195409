package rules

import (
	"go/doc"
	"go/parser"
	"go/token"
	"os"
	"path/filepath"
	"regexp"
	"testing"
)

// TestFirstPackagesHaveWholeExamples checks the packages in the first table of docs/go.md. An example is whole if
// go/doc can make a program of it, which fails if it needs another file.
func TestFirstPackagesHaveWholeExamples(t *testing.T) {
	page, err := os.ReadFile("../../docs/go.md")
	if err != nil {
		t.Fatal(err)
	}
	var names []string
	table := regexp.MustCompile(`(?m)(^\|.*\n)+`).Find(page)
	for _, row := range regexp.MustCompile("(?m)`(\\w+)` \\|$").FindAllSubmatch(table, -1) {
		names = append(names, string(row[1]))
	}
	if len(names) < 9 {
		t.Fatalf("got the packages %q; want at least 9", names)
	}
	for _, name := range names {
		dir, runs := filepath.Join("../..", name), false
		if name == "hquorum" {
			dir = "../.."
		}
		files, _ := filepath.Glob(dir + "/example*_test.go") // the pattern is valid
		for _, file := range files {
			parsed, err := parser.ParseFile(token.NewFileSet(), file, nil, parser.ParseComments)
			if err != nil {
				t.Fatal(err)
			}
			for _, example := range doc.Examples(parsed) {
				if runs = runs || example.Output != ""; example.Play == nil {
					t.Errorf("%s: Example%s uses names of other files; want a whole program", file, example.Name)
				}
			}
		}
		if !runs {
			t.Errorf("package %s has no example with an output; want one that go test runs", name)
		}
	}
}
