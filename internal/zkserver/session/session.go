package session

import (
	"errors"
	"time"

	"github.com/hquorum/hquorum/shim/znode"
)

var (
	// ErrExpired: there is no such session, or the password is wrong: nobody
	// learns which.
	ErrExpired = errors.New("session expired")
	// ErrMoved: the session has a newer connection, here or elsewhere.
	ErrMoved = errors.New("session moved")
)

// Session is what a connection needs to act for its client.
type Session struct {
	ID       znode.SessionID
	Password [16]byte
	// Timeout is the negotiated one, in whole milliseconds.
	Timeout time.Duration
	// Epoch goes into every tree.Request of the connection.
	Epoch int64
}

// Conn is the connection of a session. Its methods must neither block nor call
// the Manager; they may be called while the replica is locked.
type Conn interface {
	// Kick closes the connection, because of ErrExpired or ErrMoved.
	Kick(reason error)
	// Busy reports whether requests of the client wait for the store. A session
	// does not expire meanwhile.
	Busy() bool
	// Address is the client's, host:port. It never changes.
	Address() string
}

// Info describes a session to operators.
type Info struct {
	Session
	// Heard is how long ago the client was last heard, less the time in which the store was away.
	Heard time.Duration
	// Silence is the longest that the client was silent in the last 5 to 10 minutes
	// before it was last heard.
	Silence time.Duration
	// Address is that of the client's last connection here, empty without any.
	Address string
	// Connected tells whether the session has a connection here.
	Connected bool
}
