// Package availability injects faults into quorums, and checks the guarantees that their clients are given.
//
// A site is a network of its own (package lab), with a machine for each server, two name servers, and a machine for
// ZooKeeper's Java clients. The tests need root and Linux 5.19. They are built from four parts, each defined in the
// file of that name. A setup is a way to run a quorum, a trouble is a fault that lasts for a given time, the victims
// are the servers that it hits, and a promise is an assertion on what was measured. Two tests combine them:
//
//   - TestTroubles runs the table. Each cell measures one trouble under a light load. A new case is one line.
//   - TestRobust runs rounds of short, random faults under a heavy load. A seed fixes the requests and the faults, but
//     not the scheduling. A round with too little traffic, or with a fault that touched nothing, is invalid.
//
// Both check the responses that the recorded clients received. A round on external etcds also compares them with etcd's
// history. In such a round, a response is recorded only after everything that was committed before it.
//
//	make test-all SUITE=bad-member TEST=TestTroubles/members/flapping
//	make bench NAME=availability CASES=members/offline/all/30s
//	TEST_SUITE=robust go -C test test ./faults/availability -v -run TestRobust -rounds 3 -seed 7
package availability
