// Package judge says whether what happened to some clients is what ZooKeeper
// promises, given everything that they sent and were sent, and everything that
// the store behind their servers went through.
//
// It promises: Check is a function of the History alone. The servers' log gives the one true order;
// it is replayed by a model of ZooKeeper's own (tree.go, ops.go). Each transaction must be what a
// request does that was acknowledged at its zxid or not answered, the end of a session, or the
// removal of a znode that was due to be reaped. Every reply and every event of every connection is
// then compared with what the model says of its zxid.
//
// It asks: that the History is complete, and its Seqs rise in the order in which things happened.
//
// It shares no code with the server that it judges: it decodes what that stores
// by itself (stored.go), from the description of the keyspace.
//
// The properties have names, which reports print:
//
//	P1   an acknowledged write is there, a refused one has left no trace
//	P2   a write is behind all that was acknowledged before it was asked for
//	P4   replies in the order of requests; a client's writes in order or not at all
//	P5   the zxid that a session sees never falls, whichever server it is on
//	P6   a reply says what is true at its zxid
//	P7   what was acknowledged before a sync is seen after it
//	P8   no reply except a ping's shows a tree that was outdated History.Stale before its request
//	P9   a multi is done as a whole, at once
//	P10  watches: nothing missed, nothing twice, nothing strange
//	P11  an event comes before any reply that could show the change
//	P12  what a reconnected client's setWatches tells at once is what changed
//	P13  an ephemeral znode is there if and only if its session is, and no session comes back
//	P14  no session ends before its time, none lives on long after it
//	P16  why an ephemeral znode is gone is kept, and is so
//	P19  a page of the tree holds what the tree was
//
// Some things are not held against a server, because its design has them or
// because nobody can tell:
//
//   - a session may end later by as long as servers did not hear each other, who
//     hand its end to one that writes for all;
//   - the close of a short session may be lost if its server fails in that moment (resume.go);
//   - a write may be answered with later Stats if the server had to read the whole store
//     meanwhile (loaded);
//   - which of several like requests without an answer was done (doubt).
//
// Nothing here is concurrent. The truth is ZooKeeper's Programmer's Guide, and
// the classes DataTree, WatchManager and PrepRequestProcessor.
package judge
