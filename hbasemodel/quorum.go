package hbasemodel

import (
	"context"
	"errors"
	"time"
)

// Quorum is a Source that can be asked for more than the trees of clusters: the
// whole tree, and what the quorum knows of its clients.
type Quorum interface {
	Source
	// About says what answers.
	About(ctx context.Context) (About, error)
	// Read gives the znode at path and the sorted names of its children. The error
	// matches ErrNoZnode, ErrHidden or ErrBadPath, or says why the quorum could not answer.
	Read(ctx context.Context, path string) (Znode, []string, error)
	// Sessions gives the quorum's sessions. The error matches ErrNotTold where the
	// quorum keeps them for itself.
	Sessions(ctx context.Context) ([]*Session, error)
	// Watches counts watches by session and by path, the latter sorted by path. The
	// error matches ErrNotTold where the quorum keeps them for itself.
	Watches(ctx context.Context) (*Watches, error)
}

// The errors of a Quorum.
var (
	// ErrNoZnode: there is no such znode.
	ErrNoZnode = errors.New("no such znode")
	// ErrHidden: there is one, which whoever asks may not read.
	ErrHidden = errors.New("may not be read")
	// ErrBadPath: it is no path of a znode.
	ErrBadPath = errors.New("not the path of a znode")
	// ErrNotTold: the quorum does not tell this; the error says what would help.
	ErrNotTold = errors.New("the quorum does not report this")
)

// About is what a quorum says of itself.
type About struct {
	// Kind is "hquorum" or "zookeeper".
	Kind string `json:"kind" enum:"hquorum,zookeeper"`
	// Version is as the quorum writes it, empty if it does not say.
	Version string `json:"version,omitempty"`
	// Servers are host:port; those that a client would be given.
	Servers []string `json:"servers,omitempty"`
	// MaxClientCnxns bounds the connections from one address, 0 if there is no
	// bound or it is not known; MaxBuffer is jute.maxbuffer in bytes, 0 likewise.
	MaxClientCnxns int `json:"maxClientCnxns,omitempty"`
	MaxBuffer      int `json:"maxBuffer,omitempty"`
	// MaxMulti is the longest multi that a master or region server may send, in bytes. 0 means MaxBuffer.
	MaxMulti int `json:"maxMulti,omitempty"`
	// KeepsDepartures: the quorum knows why ephemeral znodes are gone.
	KeepsDepartures bool `json:"keepsDepartures"`
	// Copy is nil unless the quorum shows the tree of a ZooKeeper, and serves no clients.
	Copy *Copy `json:"copy,omitempty"`
	// Former names the servers that run again of the ZooKeeper whose place the quorum has taken: clients that
	// find them see the past.
	Former []string `json:"former,omitempty"`
}

// Copy says whose tree a quorum shows.
type Copy struct {
	// Of names the ZooKeeper's servers; none: the tree is about to go back to one.
	Of []string `json:"of"`
	// Connected says that they send their changes.
	Connected bool `json:"connected"`
	// BehindMs is for how long the oldest change waits that is not in the copy yet, and Waiting how
	// many do.
	BehindMs int64 `json:"behindMs"`
	Waiting  int   `json:"waiting"`
	// Compared counts the changes whose digest was ZooKeeper's own, since the start.
	Compared int `json:"compared"`
}

// Role is what a session's client is, going by the ephemeral znodes that it owns.
type Role string

// The roles.
const (
	RoleMaster       Role = "master"
	RoleBackupMaster Role = "backup-master"
	RoleRegionServer Role = "region-server"
	// RoleTool holds back the balancer: hbck 1.
	RoleTool   Role = "tool"
	RoleClient Role = "client"
)

// AllRoles returns the roles, that of the active master first.
func AllRoles() []Role {
	return []Role{RoleMaster, RoleBackupMaster, RoleRegionServer, RoleTool, RoleClient}
}

// Session is a client's session with the quorum.
type Session struct {
	ID SessionID `json:"id"`
	// Address is host:port of the connection, empty if there is none.
	Address   string `json:"address,omitempty"`
	Connected bool   `json:"connected"`
	// TimeoutMs is the negotiated timeout in milliseconds.
	TimeoutMs int64 `json:"timeoutMs"`
	// Established is when the connection was made.
	Established time.Time `json:"established,omitzero"`
	// Heard is when the client was heard last; Expires is when the session ends if
	// it stays silent. Both are zero where the quorum does not tell.
	Heard   time.Time `json:"heard,omitzero"`
	Expires time.Time `json:"expires,omitzero"`
	// SilenceMs is as in Departure.
	SilenceMs int64 `json:"silenceMs,omitempty"`
	// Requests counts those since the connection was made, Queued those that wait.
	Requests int64 `json:"requests"`
	Queued   int   `json:"queued"`
	Watches  int   `json:"watches"`
	// Ephemerals are the znodes that the session owns, sorted.
	Ephemerals []string `json:"ephemerals,omitempty"`
	// Shim is the server that keeps the session.
	Shim string `json:"shim,omitempty"`
	// Member is that server's name, if it is known.
	Member string `json:"member,omitempty" doc:"the name of the server that keeps the session"`
	// Unreachable are the ports, host:port, at which the quorum cannot connect to the client's process, so that a
	// crash of it is noticed by the timeout only.
	Unreachable []string `json:"unreachable,omitempty" doc:"ports at which the quorum cannot connect to the process, so that its crash is noticed late"`
	// Unseen says why a crash of the client's process would be noticed by the timeout only.
	Unseen string `json:"unseen,omitempty" doc:"why a crash of the process would be noticed by the timeout only"`
	// SilentSince is when the client, a server, was heard last if it should have been heard since. Every member of
	// an hquorum knows it.
	SilentSince time.Time `json:"silentSince,omitzero" doc:"when a server that is overdue was heard last"`
	// Paused and MachineLost tell the two causes of a server's silence apart. Every member of an hquorum knows them.
	Paused      bool      `json:"paused,omitempty" doc:"the server is silent while its machine answers"`
	MachineLost time.Time `json:"machineLost,omitzero" doc:"when its machine last answered, if it answers no member"`
	// Spared says why --unreachable-timeout does not end the session, although its machine is lost.
	Spared string `json:"spared,omitempty" doc:"why --unreachable-timeout does not end the session"`
	// Role and Servers are the reader's to fill in (Model.Roles): a process may be
	// a master and a region server.
	Role    Role     `json:"role" enum:"master,backup-master,region-server,tool,client"`
	Servers []string `json:"servers,omitempty"`
	// Cluster is the parent of the cluster that Role is in, empty for a client.
	Cluster string `json:"cluster,omitempty"`
}

// Told says whether the quorum tells how the client is connected. A server knows it of the
// sessions that it keeps itself, and nothing of the others but ID, TimeoutMs, Ephemerals and Shim.
func (s *Session) Told() bool { return s.Connected || !s.Heard.IsZero() }

// Watches counts who waits for what.
type Watches struct {
	Total     int            `json:"total"`
	BySession []SessionCount `json:"bySession"`
	ByPath    []PathCount    `json:"byPath"`
}

// SessionCount is a number of a session's.
type SessionCount struct {
	Session SessionID `json:"session"`
	Count   int       `json:"count"`
}

// PathCount is a number of a znode's.
type PathCount struct {
	Path  string `json:"path"`
	Count int    `json:"count"`
}
