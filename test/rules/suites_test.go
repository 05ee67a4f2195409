package rules

import (
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// TestEveryTestHasASuite checks that in each folder of test/ either all tests call suite.In, or none does. make test
// runs all tests of a folder without suites, and would miss an unmarked test in any other folder.
func TestEveryTestHasASuite(t *testing.T) {
	test := regexp.MustCompile(`(?m)^func (Test\w*)\(\w+ \*testing\.T\) \{(\s*suite\.In\()?`)
	mark := regexp.MustCompile(`(?m)^\s*suite\.In\(`)
	marked, unmarked := map[string]bool{}, map[string][]string{}
	goFiles(t, func(path string, text []byte) {
		dir := filepath.Dir(path)
		if strings.HasPrefix(path, root+"/test/") && mark.Match(text) {
			marked[dir] = true
		}
		for _, found := range test.FindAllSubmatch(text, -1) {
			if found[2] == nil {
				unmarked[dir] = append(unmarked[dir], string(found[1]))
			}
		}
	})
	if len(marked) == 0 {
		t.Fatal("got no folder that names a suite; want many")
	}
	for dir := range marked {
		for _, name := range unmarked[dir] {
			t.Errorf("%s in %s names no suite; want suite.In as its first line", name, dir)
		}
	}
}
