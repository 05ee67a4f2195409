// Package api checks that a program written against one release compiles with every later one. Each file in testdata
// lists what the public packages of one release export, and every line must still be there. The list of 70f9f03 has
// only the packages that its manual documented. The list of 4644aa5 omits what ca39d41 spells differently: types
// that moved to a public package, and lookout.Difference.Rows, whose elements now embed the old type.
//
// The files COMMIT-flags.txt list the commands and flags in the same way. added.txt has the names that were exported on
// purpose since the last release.
//
// After a release, add both lists with `go -C test test ./release/api -write COMMIT`, while that commit is checked out.
package api
