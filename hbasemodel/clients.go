package hbasemodel

import (
	"cmp"
	"fmt"
	"time"

	"github.com/hquorum/hquorum/shim/znode"
)

// This file has what a quorum reports about its clients: their failed attempts, and their watches.

// Traffic is the activity of clients that may point to a problem. Each list is bounded, and keeps the latest entries.
type Traffic struct {
	// Misses are reads of the znodes of a cluster that does not exist, as by a client with the wrong
	// zookeeper.znode.parent.
	Misses []Miss `json:"misses"`
	// Refused are the attempts to resume a session that had expired.
	Refused []Refusal `json:"refused"`
	// Openings counts the sessions opened from an address in the last minute.
	Openings []AddressCount `json:"openings"`
	// Mistakes are the false crash detections that keep crash detection paused, the oldest first.
	Mistakes []Mistake `json:"mistakes,omitempty"`
	// Rejections are the requests that a limit or a setting has refused: each session's latest one at each member.
	Rejections []Rejection `json:"rejections,omitempty"`
	// Logins are the logins by SASL or TLS that each member has refused.
	Logins []RefusedLogin `json:"logins,omitempty"`
}

// RefusedLogin counts the refused logins of one session, or of a host's clients that had none.
type RefusedLogin struct {
	// Address is the client's host.
	Address string    `json:"address"`
	Session SessionID `json:"session,omitzero"`
	// Anonymous means that the client has shown no credentials.
	Anonymous bool `json:"anonymous,omitempty"`
	Count     int  `json:"count"`
	// Why is the last reason. It can quote the client.
	Why   string    `json:"why"`
	First time.Time `json:"first"`
	Last  time.Time `json:"last"`
}

// Rejection is a request that a limit or a setting of the quorum has refused.
type Rejection struct {
	Session SessionID `json:"session"`
	// Cause names the limit or the setting, and Why adds the figures. Release 1.7.0 reports only Why.
	Cause  string    `json:"cause,omitempty"`
	Why    string    `json:"why"`
	Remedy string    `json:"remedy"`
	Last   time.Time `json:"last"`
}

// Mistake is a server that was declared crashed, but came back.
type Mistake struct {
	// Cluster is the parent of its cluster.
	Cluster string `json:"cluster"`
	// Server is host:port.
	Server   string    `json:"server"`
	Session  SessionID `json:"session"`
	Returned time.Time `json:"returned"`
}

// Miss counts the reads of a znode that does not exist.
type Miss struct {
	Path    string    `json:"path"`
	Address string    `json:"address"` // host of the client that asked last
	Count   int       `json:"count"`
	Last    time.Time `json:"last"`
}

// Refusal counts the attempts to resume a session after it had expired.
type Refusal struct {
	Session SessionID `json:"session"`
	Address string    `json:"address"` // host:port
	Count   int       `json:"count"`
	Last    time.Time `json:"last"`
}

// AddressCount is a count for one client host.
type AddressCount struct {
	Address string `json:"address"`
	Count   int    `json:"count"`
}

// Watch holds all the watches of one session on one path.
type Watch struct {
	Path    string    `json:"path"`
	Session SessionID `json:"session"`
	Kinds   []string  `json:"kinds,omitempty" enum:"data,children,persistent,recursive" doc:"if it is known"`
}

// WatchFilter selects watches. The zero value selects all.
type WatchFilter struct {
	// Sessions, unless it is empty, selects the watches of these sessions.
	Sessions []SessionID
	// Path, unless it is empty, selects the watches at that path, and the recursive ones above it.
	Path string
}

// Validate returns an error that matches hbasemodel.ErrBadPath if the path is neither valid nor empty.
func (f WatchFilter) Validate() error {
	if err := znode.Path(cmp.Or(f.Path, "/")).Validate(); err != nil {
		return fmt.Errorf("%q: %w: %w", f.Path, ErrBadPath, err)
	}
	return nil
}

// WatchList is an answer to a WatchFilter, in any order.
type WatchList struct {
	Rows []Watch
	// Missing names the servers that have not answered for their clients.
	Missing []string
	// DataOnly means that the rows come from wchc. That omits watches of children, and names no kinds.
	DataOnly bool
}
