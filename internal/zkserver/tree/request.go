package tree

import (
	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/shim/znode"
)

// Request is an Op with its sender and its time.
type Request struct {
	// Session is the client's session, and Epoch the session's epoch as the connection knows it. The request
	// fails with ErrSessionMoved if the session's record has another epoch, and with ErrSessionExpired if
	// there is no record.
	Session znode.SessionID
	Epoch   int64
	// From is the client's address, host:port, for record.Arrival and
	// record.Departure; empty if it is not known.
	From string
	// Identity may be nil if the request is Internal.
	Identity Identity
	// Now is the time of the request in milliseconds since the Unix epoch.
	Now int64
	Op  Op
	// Internal marks a request of the server itself, for which neither session nor permissions are checked.
	Internal bool
	// ForwardedBy names the server that forwarded the request to this one, if any.
	ForwardedBy record.Forwarder
}
