// Package zksource shows hbasemodel the tree of any quorum of ZooKeeper's
// protocol, 3.4 or newer. It only reads.
//
// It promises what hbasemodel.Quorum says, with these bounds. States of a znode
// that follow each other faster than they can be read are told as one; the last
// one always is. A znode that was deleted and created again is told as deleted
// first. ZooKeeper has no reads of several znodes at once: Ready is told when
// all znodes were read and none has changed since, which is one state; under
// changes that never pause it is told every other second all the same, and some
// znodes may then be newer than others. Its zxid is the highest that the znodes told
// show. The zxid of a deletion is known if the parent shows that nothing else
// happened to its children. A znode that the session may not read is told as Hidden, and
// nothing below it; whether it may is asked again when a sibling comes or goes.
// A root that may not be read
// is an error.
//
// ACLs are read with the data, but without a login only at most two levels below a root. When
// they alone change, only RecheckACLs notices.
// Why ephemeral znodes are gone is never told.
//
// One Follow is one session. It ends when the connection is lost, since
// everything must be read again after that: then call it again. Follow itself
// waits before it connects, longer with each failure, up to ten seconds, or two where
// no server gave a session, so a caller may call it in a loop. If all servers refuse, it ends
// at once. If some are silent or hang up, it ends after a few seconds. It waits for two thirds
// of the session timeout if a server says that it serves, or if the call before has met silence
// too. Its error says what each server did.
//
// ZooKeeper before 3.6 has no persistent watches, so there is a one-shot data
// watch and child watch for each znode (data alone for an ephemeral one). A
// change costs one read; a child that comes or goes costs a read of its
// parent's list. Memory is that of the tree; goroutines are a fixed number, and
// are gone when Follow returns.
//
// Sessions, Watches and About come from four-letter words, each over a connection
// of its own: srvr and conf, cons and dump, wchc or wchp, as far as the servers
// allow them (4lw.commands.whitelist; a ZooKeeper's default is srvr alone). All that
// is asked for ends within seconds, and at once where nobody listens.
//
// A Source may be shared, but one Follow at a time is what it is made for.
//
// The truth is the ZooKeeper Programmer's Guide, "ZooKeeper Watches" and
// "Consistency Guarantees": a client sees the event of a watch before it sees
// what has changed.
package zksource
