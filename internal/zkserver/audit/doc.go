// Package audit writes ZooKeeper's audit log: one line for each attempt to change a znode. The lines are those of
// ZooKeeper 3.9's Slf4jAuditLogger, in the layout of its logback.xml.
//
// Callers never wait for the writer. Up to about 16 MiB of lines wait in memory, and failed writes are retried.
// Further lines are dropped, and one line reports how many.
//
// It differs from ZooKeeper on purpose: control characters become "?", an ACL's digests have no hashes, and a write
// with an unknown outcome is "invoked".
//
// Everything is safe for concurrent use, and a nil *Log writes nothing. The source of truth is ZooKeeper's package
// org.apache.zookeeper.audit.
package audit
