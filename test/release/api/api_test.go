package api

import (
	"flag"
	"slices"
	"testing"

	"github.com/hquorum/hquorum/internal/testkit/suite"
)

var write = flag.Bool("write", false, "add the names and flags of this checkout to the released ones")

func TestReleasedStays(t *testing.T) {
	suite.In(t, suite.Sample)
	now, err := List("../../..")
	if err != nil {
		t.Fatal(err)
	}
	Compare(t, "testdata/names.txt", now, *write)
}

// TestNamesAreAddedOnPurpose wants each exported name in the last release, or in added.txt. A released name can never
// be taken back.
func TestNamesAreAddedOnPurpose(t *testing.T) {
	suite.In(t, suite.Sample)
	now, err := List("../../..")
	if err != nil {
		t.Fatal(err)
	}
	released, added := readLines(t, "testdata/names.txt"), readLines(t, "testdata/added.txt")
	for _, line := range now {
		if !slices.Contains(released, line) && !slices.Contains(added, line) {
			t.Errorf("got a new exported name; unexport it, or add this line to testdata/added.txt:\n%s", line)
		}
	}
	for _, line := range added {
		if !slices.Contains(now, line) {
			t.Errorf("testdata/added.txt has %q; want only names that exist", line)
		}
	}
}
