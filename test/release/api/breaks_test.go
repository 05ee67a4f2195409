package api

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/hquorum/hquorum/internal/testkit/suite"
)

// A breakingChange is an intended incompatibility with the last release.
type breakingChange struct {
	// what is a regular expression for the whole name of the broken feature, as a test failure prints it: "hquorum
	// serve --alone", "key alone", "variable HQUORUM_ALONE", "route /v1/about", "parsing hquorum stay".
	what string
	// changelog is a part of the line under "Upgrading" that tells users what to do.
	changelog string
	// For Go code, what matches a file or a block, such as "docs/go.md#3". The upgrade replaces old with new there,
	// and the result must work.
	old, new string
}

var breaks = []breakingChange{}

func (c breakingChange) covers(what string) bool {
	return regexp.MustCompile("^(?:" + c.what + ")$").MatchString(what)
}

func isIntendedBreak(what string) bool {
	return slices.ContainsFunc(breaks, func(c breakingChange) bool { return c.covers(what) })
}

// checkKept fails t if a feature is broken (err is not nil) but not listed in breaks, or listed but not broken.
func checkKept(t *testing.T, what string, err error) {
	t.Helper()
	switch {
	case err != nil && !isIntendedBreak(what):
		t.Errorf("%s: %v\nThat worked in %s. Repair it, or list it in breaks_test.go.", what, err, version)
	case err == nil && isIntendedBreak(what):
		t.Errorf("%s works; want no exception for it in breaks_test.go", what)
	}
}

// applyUpgrade returns a file of the release after the steps that the changelog asks for.
func applyUpgrade(t *testing.T, file, text string) string {
	t.Helper()
	for _, c := range breaks {
		if c.covers(file) {
			if !strings.Contains(text, c.old) {
				t.Errorf("%s lacks %q; want only steps that apply in breaks_test.go", file, c.old)
			}
			text = strings.ReplaceAll(text, c.old, c.new)
		}
	}
	return text
}

func TestBreaksAreInTheChangelog(t *testing.T) {
	suite.In(t, suite.Upgrade, suite.Sample)
	since, _, found := strings.Cut(read(t, checkout+"/CHANGELOG.md"), "\n## "+version)
	if !found {
		t.Fatalf("CHANGELOG.md has no section %s", version)
	}
	var steps []string
	for _, section := range strings.Split(since, "\n### Upgrading\n")[1:] {
		section = regexp.MustCompile(`\n#{2,3} `).Split(section, 2)[0] // with its subsections
		steps = append(steps, strings.Fields(section)...)
	}
	for _, c := range breaks {
		if c.changelog == "" || !strings.Contains(strings.Join(steps, " "), c.changelog) {
			t.Errorf("%s is an intended break; want %q under Upgrading in CHANGELOG.md", c.what, c.changelog)
		}
	}
}
