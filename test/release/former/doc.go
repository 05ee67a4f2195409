// Package former holds data that released builds of hquorum have written, and checks that this
// build opens all of it: every znode with its data, ACL and stat, the open sessions with their
// ephemeral znodes, and the schema of a Go cluster.
//
// testdata has one directory for each stored format, and for each release from 1.2.0 on. None is ever regenerated:
//
//	data.tar.gz    the data directory of a server that was killed (kill -9)
//	quorum.snap    hquorum snapshot save of the same quorum, a moment earlier
//	expected.json  (gzipped) what that server returned over ZooKeeper's protocol, a moment earlier
//
// The command record creates such a directory. Build it from the commit whose format you want to record.
package former

import "github.com/hquorum/hquorum/internal/testkit/wire"

// SuperUser may read every znode of the recorded quorums. SuperDigest is its digest, for --super-digest.
const (
	SuperUser   = "super:secret"
	SuperDigest = "super:lK75jTNcA+U9vtVEw5vB51mj/w4="
)

// Expected describes the contents of a recorded quorum.
type Expected struct {
	Commit   string    // of the build that wrote it
	Znodes   []Znode   // sorted by path
	Sessions []Session // that were open
	// Late are sessions that were opened after the snapshot. In format 3 the last one is only in the journal.
	Late   []Session
	Tables []string // of the Go cluster below GoParent
	// Lost is the zxid at which LostPath was created. It is 0 before release 1.6.0.
	Lost int64
}

// From release 1.6.0 on, the data directory has the traces of a restore of etcd.
const (
	// LostPath is a znode that only history/abandoned.1 has. Its data is its path.
	LostPath = "/lost-in-a-restore"
	// Disputant is the server that has left the note of a dispute.
	Disputant = "zk9"
)

// GoParent is the parent znode of the cluster whose master was a Go program.
const GoParent = "/go"

// Znode is one znode as a client sees it.
type Znode struct {
	Path string
	Data []byte
	ACL  []wire.ACL
	Stat wire.Stat
}

// Session is a session that a client can resume.
type Session struct {
	ID         int64
	Password   []byte
	Timeout    int32 // milliseconds
	Ephemerals []string
}
