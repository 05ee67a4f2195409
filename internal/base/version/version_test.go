package version

import (
	"os"
	"strings"
	"testing"
)

func TestOnlyReleasesBeforeOldestAreTooOld(t *testing.T) {
	for release, want := range map[string]bool{
		"1.1.0": true, "1.6.9": true, Oldest: false, Number: false, "1.10.0": false, "": false, "unknown": false,
	} {
		if got := TooOld(release); got != want {
			t.Errorf("TooOld(%q) = %t; want %t", release, got, want)
		}
	}
}

// The first section of CHANGELOG.md must be for this release.
func TestChangelogBeginsWithThisRelease(t *testing.T) {
	text, err := os.ReadFile("../../../CHANGELOG.md")
	if err != nil {
		t.Fatal(err)
	}
	_, first, _ := strings.Cut(string(text), "\n## ")
	if first, _, _ = strings.Cut(first, "\n"); first != Number {
		t.Errorf("it begins with %q, and this is %s", first, Number)
	}
}
