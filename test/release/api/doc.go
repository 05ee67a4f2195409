// Package api checks that a program written against one release compiles with every later one. In testdata, names.txt
// lists what the public packages have exported up to 1.6.0 (a251294), and flags.txt the commands and flags. Every line
// must still be there. added.txt has the names that were exported on purpose since then.
//
// After a release, run `go -C test test ./release/api -write` on its commit, and empty added.txt.
package api
