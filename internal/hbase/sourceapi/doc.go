// Package chronicle defines what a quorum with a history tells a lookout about its past: the changes of znodes, and how
// busy it was. Package internal/monitor/replay implements it.
package sourceapi
