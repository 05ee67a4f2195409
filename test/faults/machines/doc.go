// Package machines tests --unreachable-timeout with three members and nine machines, which real nftables rules cut off
// from each other. In every round one region server is paused, and must keep its session.
//
// Consecutive seeds go through all faults. The seed also chooses the victims and the moments.
//
//	TEST_SUITE=robust go -C test test ./faults/machines -v -timeout 0 -for 1h -seed 7
package machines
