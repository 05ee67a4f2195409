// Package availability tests that a quorum rides out ordinary troubles: slow, stalled and full disks, pauses, network
// outages and failing DNS. It also measures three hquorums beside three ZooKeepers under those troubles.
//
// Each case has a network of its own (package lab), with a machine for each server, two name servers, and a machine
// for ZooKeeper's Java clients. Servers know each other by name. The tests need root and Linux 5.19.
//
//	make test-all SUITE=availability
//	go -C test test ./faults/availability -v -compare -run TestTroubles/outage/30s # both sides, and a table
package availability
