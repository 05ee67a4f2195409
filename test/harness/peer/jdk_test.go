package peer

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/hquorum/hquorum/internal/testkit/suite"
)

// fakeJDK returns a directory whose java and javac only print a version.
func fakeJDK(t *testing.T, version string) string {
	t.Helper()
	bin, err := filepath.EvalSymlinks(t.TempDir())
	script := []byte("#!/bin/sh\necho 'openjdk full version \"" + version + "\"' >&2\n")
	err = errors.Join(err, os.WriteFile(bin+"/java", script, 0o700), os.WriteFile(bin+"/javac", script, 0o700))
	if err != nil {
		t.Fatal(err)
	}
	return bin
}

func TestFindJDKPicksTheFirstSuitableVersion(t *testing.T) {
	suite.In(t, suite.Quick)
	unsuitable, want := []string{t.TempDir(), fakeJDK(t, "25.0.1+8"), fakeJDK(t, "1.8.0_171")}, fakeJDK(t, "21+35")
	if got := findJDK(t.Context(), unsuitable); got != "" {
		t.Errorf("among Java 25 and 8, findJDK = %q; want none", got)
	}
	if got := findJDK(t.Context(), append(unsuitable, want, fakeJDK(t, "17.0.15+6"))); got != want {
		t.Errorf("findJDK = %q; want Java 21 in %q", got, want)
	}
}

func TestEachJDKHasItsOwnClasses(t *testing.T) {
	suite.In(t, suite.Quick)
	t.Setenv("HQUORUM_CACHE", t.TempDir())
	compile := func(version string) string {
		t.Setenv("PATH", fakeJDK(t, version))
		classes, err := CompileJava(t.Context(), "Empty.java", nil, "")
		if err != nil {
			t.Fatal(err)
		}
		return classes
	}
	if first, other, again := compile("21"), compile("17"), compile("21"); first == other || first != again {
		t.Errorf("Java 21, 17 and 21 use %s, %s and %s; want one directory for each version", first, other, again)
	}
}
