// Package deploy is what hquorum is installed and watched with: a unit for systemd, an
// image, manifests for Kubernetes, a dashboard for Grafana, rules for Prometheus, and
// the command that makes the archives of a release. docs/install.md tells how they
// are used. The package itself has only the tests that they fit the program.
package deploy
