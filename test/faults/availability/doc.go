// Package availability puts quorums through troubles, and checks what their clients are promised.
//
// A site is a network of its own (package lab), with a machine for each server, two name servers, and a machine for
// ZooKeeper's Java clients. Its tests need root and Linux 5.19. Setups, victims, troubles and promises are each written
// once, in the files of those names. Two tests combine them:
//
//   - TestTroubles runs the table. Each cell measures one trouble under a light load. A new case is one line.
//   - TestRobust runs rounds of short, random faults under a heavy load. A seed fixes the requests and the faults, but
//     not the scheduling. A round with too little traffic, or with a fault that touched nothing, is invalid.
//
// Both judge what recorded clients were told. A round on external etcds also compares that with etcd's history. There
// an answer enters the record only after all that was committed before it.
//
//	make test-all SUITE=bad-member TEST=TestTroubles/members/flapping
//	make bench NAME=availability CASES=members/offline/all/30s
//	go -C test test ./faults/availability -v -run TestRobust -rounds 3 -seed 7
package availability
