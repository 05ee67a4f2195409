// Package demo tests a new user's first hour: make demo, its tour, and the examples, as they are printed. Each case has
// a network namespace, so that it can use the usual ports.
package demo
