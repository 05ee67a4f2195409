// Package api checks the promise that whatever follows the last release's manual keeps working. Its tests read that
// manual and the release's examples from git, and try them on this checkout:
//
//   - The examples and the manual's Go snippets compile and run.
//   - The manual's command lines are accepted, and the read-only ones succeed.
//   - The documented flags, keys, variables, routes and metrics exist.
//
// CI only compiles the examples, and uses a fake HBase. The suite upgrade runs them, and starts a real HBase.
//
// breaks_test.go lists what was broken on purpose. testdata/added.txt lists the names that were exported on purpose.
// readable_test.go keeps internal types out of public signatures.
//
// Git does not have the release's --help, so testdata/flags.txt and keys.txt are recorded from it. After a release,
// run `go -C test test ./release/api -run 'TestFlags|TestKeys' -write` on its commit. Then change the constants in
// release_test.go, empty the list of breaks and added.txt, and fit testdata/snippets.tmpl to the new manual.
package api
