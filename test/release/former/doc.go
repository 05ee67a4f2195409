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
// From 1.7.0 on, a release also has directories for three servers. Their archives hold n0/data, n1/data and n2/data:
//
//	release-VERSION-members    members of --members and a secret
//	release-1.7.0-static       members of --initial-cluster, without TLS
//	release-VERSION-etcd       servers on an external etcd, whose own directory is etcd/data
//
// The command record creates such a directory. Build it from the commit whose format you want to record.
package former

import "github.com/hquorum/hquorum/internal/testkit/wire"

// SuperUser may read every znode of the recorded quorums. SuperDigest is its digest, for --super-digest.
const (
	SuperUser   = "super:secret"
	SuperDigest = "super:lK75jTNcA+U9vtVEw5vB51mj/w4="
)

// The settings of the recorded quorums of three. Their data names these ports, which are below those of porttest.
const (
	Members = "n0=127.0.0.1:17380,n1=127.0.0.1:17381,n2=127.0.0.1:17382"
	Secret  = "cCp6U1lSroz1/2d/N6c8RLce+8d7TpGX8mILtAg2Ir0=\n" // it protects nothing
	Etcd    = "127.0.0.1:17379"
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
	// Disputant is the server that has stored a note disputing etcd's data: it has seen writes that etcd lacks.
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
