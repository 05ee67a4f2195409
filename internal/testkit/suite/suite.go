// Package suite decides when a test runs. A test names its suites with In, and each suite belongs to one of three
// tiers: make test, CI, or make test-all. A test that names none belongs to Quick.
//
// The variable TEST_SUITE selects a suite. Without it, go test runs the tests of the first two tiers.
package suite

import (
	"cmp"
	"os"
	"slices"
	"strconv"
	"testing"
)

func selected() Name { return Name(os.Getenv("TEST_SUITE")) }

func (n Name) inCI() bool { return slices.Contains([]Name{Quick, Sample, Alone, Race}, n) }

// Runs reports whether the tests of any of these suites are to run.
func Runs(suites ...Name) bool {
	if selected() == "" {
		return slices.ContainsFunc(suites, Name.inCI)
	}
	return slices.Contains(suites, selected())
}

// In skips a test or a subtest unless one of its suites runs. A subtest's suites must be among its parent's.
func In(t testing.TB, suites ...Name) {
	t.Helper()
	if len(suites) == 0 {
		t.Fatal("the test names no suite, so it would never run")
	}
	if !Runs(suites...) {
		t.Skipf("belongs to another suite: make test-all SUITE=%s", suites[0])
	}
}

// Size returns small in make test, in CI and under the race detector, and full in the other suites.
func Size[T any](small, full T) T {
	if cmp.Or(selected(), Quick).inCI() || selected() == LongRace {
		return small
	}
	return full
}

// Seed returns the first seed of a random test: TEST_SEED, which make test-all sets, or else 1.
func Seed() uint64 {
	seed, err := strconv.ParseUint(cmp.Or(os.Getenv("TEST_SEED"), "1"), 10, 63)
	if err != nil {
		panic("TEST_SEED: " + err.Error())
	}
	return seed
}

// Lacks ends a test for which this machine lacks a privilege or a facility, such as "root". It skips the test, and the
// summary of the run says so. If the variable CI is set, the test fails instead.
func Lacks(t testing.TB, what any) {
	t.Helper()
	if os.Getenv("CI") != "" {
		t.Fatalf("CI must run this test, but the machine lacks something: %v", what)
	} else {
		t.Skipf("the machine lacks something: %v", what)
	}
}
