package conn

import (
	"time"

	"github.com/hquorum/hquorum/shim/znode"
)

// Traffic lists client activity that an operator may want to look at. Each list holds at most 256 entries, the latest
// first.
type Traffic struct {
	// Misses are the paths that clients have read although they do not exist.
	Misses []Miss
	// Refused are the sessions that clients asked for and did not get.
	Refused []Refusal
	// Openings says which hosts have opened sessions in the last minute.
	Openings []Opening
	// Rejections are the requests that a limit or a setting has refused, the latest one of each session.
	Rejections []Rejection
	// Logins are the logins by SASL or TLS that were refused.
	Logins []RefusedLogin
}

// RefusedLogin counts the refused logins of one session, or of a host's clients that had none.
type RefusedLogin struct {
	Address     string          // the host
	Session     znode.SessionID // the one that the client has resumed, or 0
	Anonymous   bool            // the client has shown no credentials
	Count       int             // how many were refused
	Why         string          // the last reason, which can quote the client
	First, Last time.Time       // when the first and the last one were refused
}

// Rejection is a request that a limit or a setting has refused.
type Rejection struct {
	Session     znode.SessionID
	Cause       string    // Why without its figures
	Why, Remedy string    // clauses for operators, without any text from the client
	Last        time.Time // when it was refused
}

// Miss is a path that zkserver.Config.Sought selects, and that a client has read although it does not exist.
type Miss struct {
	Path    znode.Path
	Address string    // the host of the client that read it last
	Count   int       // how often it was read
	Last    time.Time // when it was read last
}

// Refusal is a session that a client asked for although it has ended, or with a wrong password.
type Refusal struct {
	Session znode.SessionID
	Address string    // host:port of the client that asked last
	Count   int       // how often it was asked for
	Last    time.Time // when it was asked for last
}

// Opening is a host whose clients have opened sessions in the last minute.
type Opening struct {
	Address string    // the host
	Count   int       // how many sessions
	Last    time.Time // when the last one was opened
}
