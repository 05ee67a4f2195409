// Package rules tests the project's own rules: which imports are forbidden and why, how long a file may be, that
// nothing registers itself, and that the manual's links work.
package rules
