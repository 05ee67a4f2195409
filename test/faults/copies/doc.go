// Package copies clones, restores and wipes the data directories of real servers, as happens to virtual machines.
// make test-all SUITE=copies runs many random rounds.
package copies
