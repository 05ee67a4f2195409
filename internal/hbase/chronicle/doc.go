// Package chronicle defines what a quorum with a history tells a lookout about its past: the changes of znodes, and how
// busy it was. Package internal/history/past implements it.
package chronicle
