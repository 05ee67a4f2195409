package api

import (
	"flag"
	"os/exec"
	"slices"
	"testing"

	"github.com/hquorum/hquorum/internal/testkit/suite"
)

var write = flag.String("write", "", "write the list of the release at this commit")

// latest is the commit of the last release.
const latest = "5acc029"

func TestReleasedStays(t *testing.T) {
	suite.In(t, suite.Sample)
	now, err := List("../../..")
	if err != nil {
		t.Fatal(err)
	}
	for _, release := range []string{"70f9f03", "4644aa5", "ca39d41", "7b9c15d", "9cd8f0a", "ce64330", latest} {
		t.Run(release, func(t *testing.T) { Compare(t, "testdata/"+release+".txt", now, false) })
	}
}

// TestNamesAreAddedOnPurpose wants each exported name in the last release, or in added.txt. A released name can never
// be taken back.
func TestNamesAreAddedOnPurpose(t *testing.T) {
	suite.In(t, suite.Sample)
	now, err := List("../../..")
	if err != nil {
		t.Fatal(err)
	}
	released, added := readLines(t, "testdata/"+latest+".txt"), readLines(t, "testdata/added.txt")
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

func TestWrite(t *testing.T) {
	suite.In(t, suite.Sample)
	if *write == "" {
		t.Skip("only with -write")
	}
	dir := t.TempDir()
	export := exec.Command("sh", "-c", `git -C ../../.. archive "$1" | tar -x -C "$2"`, "sh", *write, dir)
	if said, err := export.CombinedOutput(); err != nil {
		t.Fatalf("exporting %s: %v: %s", *write, err, said)
	}
	then, err := List(dir)
	if err != nil {
		t.Fatal(err)
	}
	Compare(t, "testdata/"+*write+".txt", then, true)
}
