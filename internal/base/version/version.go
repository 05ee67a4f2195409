// Package version holds the number of the release that these sources are, or will become. It is the only source
// of the version for the program, its API and metrics, and the packages that are built from it.
package version

// Number is the release's version, as defined by https://semver.org/.
const Number = "1.8.0"
