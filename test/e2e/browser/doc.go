// Package browser drives the dashboard in a real headless Chromium, over a quorum that plays HBase's part. Play serves
// that quorum to people who work on the page, and shots takes the manual's pictures. Package views runs hbase.mjs
// over a real HBase.
//
// It asks for node, npm and Debian's chromium, which the tests install where they
// may; playwright-core and axe-core are pinned in package.json and fetched by npm ci.
package browser
