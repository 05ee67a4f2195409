// Package zksource reads the znodes of HBase from hquorum, or from ZooKeeper 3.4 or later. It never writes. Give it to
// a lookout, a locator or a watcher of liveness:
//
//	source, err := zksource.New(zksource.Options{Servers: []string{"zk1:2181,zk2:2181,zk3:2181"}})
//	l := lookout.New(lookout.Options{Quorum: source})
//
// A reader may miss states of a znode that follow each other quickly, but always gets the last one. A znode that was
// deleted and created again is reported as deleted first. Ready means that all znodes were read, and that none has
// changed since. If changes never pause, Ready still comes every two seconds, and some znodes may be newer than others.
//
// A znode that the session may not read is reported as Hidden, without its children. An unreadable root is an error.
// Without a login or RecheckACLs, ACLs are read only down to two levels below a root. Only RecheckACLs notices a
// change of an ACL alone.
//
// hquorum reports why a master or region server has left, unless ACLs hide that from the session. The cause comes
// before the deletion. A correction, such as an abort, comes within a second, or within ten if nobody has left for
// half a minute. That costs one read each time. ZooKeeper reports no causes, and is asked only once.
//
// Each call of Follow is one session, and ends when the connection is lost. Its error says what each server did. You
// may call it in a loop, because it waits for up to ten seconds after failures. Use one Follow at a time.
//
// Follow keeps the tree in memory, and sets up to two watches on each znode. A change costs one read, and a new or
// deleted child also costs a listing of its parent.
//
// Sessions, Watches and About use the four-letter words srvr, conf, cons, dump, and wchc or wchp, as far as the
// servers' 4lw.commands.whitelist allows them.
//
// The source of truth is the ZooKeeper Programmer's Guide: "ZooKeeper Watches" and "Consistency Guarantees".
package zksource
