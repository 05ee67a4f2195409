// Package version holds the number of the release that these sources are, or will become. It is the only source
// of the version for the program, its API and metrics, and the packages that are built from it.
package version

import "github.com/coreos/go-semver/semver"

// Number is the release's version, as defined by https://semver.org/.
const Number = "1.9.0"

// Oldest is the oldest release that may run beside this one.
const Oldest = "1.8.0"

// TooOld reports whether release is a version before Oldest.
func TooOld(release string) bool {
	v, err := semver.NewVersion(release)
	return err == nil && v.LessThan(*semver.New(Oldest))
}
