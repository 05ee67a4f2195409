package api

import (
	"flag"
	"os/exec"
	"testing"

	"github.com/hquorum/hquorum/internal/testkit/suite"
)

var write = flag.String("write", "", "write the list of the release at this commit")

func TestReleasedStays(t *testing.T) {
	suite.In(t, suite.Sample)
	now, err := List("../../..")
	if err != nil {
		t.Fatal(err)
	}
	for _, release := range []string{"70f9f03", "4644aa5", "ca39d41", "7b9c15d", "9cd8f0a"} {
		t.Run(release, func(t *testing.T) { Compare(t, "testdata/"+release+".txt", now, false) })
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
