// Package disks tests real servers on disks that flip bits, truncate files and lose power. A server
// must either answer with the right data, or exit with advice for the operator.
package disks
