package hbasemodel

import (
	"fmt"
	"time"

	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/hbase/znodes"
)

// SessionID is the id of a session with the quorum, 0 for none.
type SessionID int64

// String gives the id in hexadecimal, as ZooKeeper logs it.
func (s SessionID) String() string { return fmt.Sprintf("0x%x", uint64(s)) }

// MarshalText gives the same as String.
func (s SessionID) MarshalText() ([]byte, error) { return []byte(s.String()), nil }

// Origin is the znode that a row was read from, and how it decoded.
type Origin struct {
	Path string `json:"path"`
	// Writer is the process that wrote the data last, such as "master:16000",
	// empty where the data are not framed.
	Writer string `json:"writer,omitempty"`
	// Session owns the znode, 0 if it is not ephemeral.
	Session SessionID `json:"session,omitzero"`
	Czxid   int64     `json:"czxid"`
	Mzxid   int64     `json:"mzxid"`
	Ctime   time.Time `json:"ctime,omitzero"`
	Mtime   time.Time `json:"mtime,omitzero"`
	Version int32     `json:"version"`
	// Form says how the body was written, Length how long the data are in bytes.
	Form   payload.Form `json:"form"`
	Length int          `json:"length"`
	// Hidden says that the ACL keeps the data from whoever asks. The owner and the times may be
	// unknown then, too.
	Hidden bool `json:"hidden,omitempty" doc:"its ACL hides the data, and perhaps the owner and the times"`
	// Err is why the data or the name mean nothing, nil if they do. It matches
	// one of package payload's errors. Problem is the same as a text, and all that
	// JSON has of it.
	Err     error  `json:"-"`
	Problem string `json:"problem,omitempty"`
}

// node is a znode as the model holds it: decoded, without its bytes.
type node struct {
	origin  Origin
	rel     string // the path below the cluster's parent
	name    string // the last element of it
	kind    znodes.Kind
	server  payload.ServerName // of znodes that are named after one
	message payload.Message
	access  Access
	since   time.Time // when it was written first as it means now
	// candidate means that package election wrote this znode of a master.
	candidate bool
	// closed means that a client without a login may not read it. concealed means that this was true of the znode or
	// of an ancestor when it was written.
	closed, concealed bool
}

// newNode reads a znode. One that is not HBase's has KindUnknown: it counts for
// sizes and access.
func newNode(rel string, z Znode) *node {
	v := znodes.Decode(rel, z.Data)
	if rel == "root-region-server" { // of versions before 1.0
		v.Kind, v.Message = znodes.KindUnknown, nil
	}
	n := &node{rel: rel, name: v.Name, kind: v.Kind, message: v.Message, access: accessOf(z.ACL)}
	n.origin = Origin{
		Path: z.Path, Writer: v.Writer, Session: SessionID(z.Stat.EphemeralOwner),
		Czxid: z.Stat.Czxid, Mzxid: z.Stat.Mzxid, Ctime: payload.Moment(z.Stat.Ctime.UnixMilli()), Mtime: payload.Moment(z.Stat.Mtime.UnixMilli()),
		Version: z.Stat.Version, Form: v.Form, Length: v.Length, Hidden: z.Hidden,
	}
	if z.Hidden && z.Stat.Czxid == 0 {
		n.origin.Ctime, n.origin.Mtime = time.Time{}, time.Time{}
	}
	n.since = n.origin.Mtime
	n.candidate = (n.kind == znodes.KindMaster || n.kind == znodes.KindBackupMaster) && znodes.IsCandidate(z.Data)
	if z.Hidden {
		n.message = nil
	} else {
		n.fail(v.Err)
	}
	switch n.kind {
	case znodes.KindRegionServer, znodes.KindBackupMaster, znodes.KindDraining, znodes.KindReplicator,
		znodes.KindRecoveringStore:
		var err error
		n.server, err = payload.ParseServerName(n.name)
		n.fail(err)
	case znodes.KindMeta:
		_, err := replicaOf(n.name)
		n.fail(err)
	}
	return n
}

// anonymous reports whether the source could not read the znode's Stat, so that its owner is not known.
func (n *node) anonymous() bool { return n.origin.Hidden && n.origin.Czxid == 0 }

// fail notes why a znode means nothing; the first reason stays.
func (n *node) fail(err error) {
	if err != nil && n.origin.Err == nil {
		n.origin.Err, n.origin.Problem = err, err.Error()
	}
}

// as gives the znode's message, the zero value where it has none of that type.
// A missing znode has none.
func as[M payload.Message](n *node) (m M) {
	if n != nil {
		m, _ = n.message.(M)
	}
	return m
}
