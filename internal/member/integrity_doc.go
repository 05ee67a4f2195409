// Package integrity checks the data of a running embedded etcd: against its checksums, against the disk, and against
// the other members. A damaged member stops, so that it cannot pass its data on. A single server goes on, and says what
// to do. A checksum that is wrong on all members is the writer's fault: the members withdraw it, and go on.
//
// A integrityChecker is safe for concurrent use.
package member
