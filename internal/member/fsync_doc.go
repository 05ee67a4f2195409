// Package flush measures how long a disk takes to flush a write, and reports one that is slow, hangs or fails. A fsyncMeter
// is safe for concurrent use.
package member
