package zkclient

import (
	"context"
	"errors"
	"fmt"
	"net"
	"time"

	"github.com/hquorum/hquorum/access"
	"github.com/hquorum/hquorum/internal/zk/hosts"
	"github.com/hquorum/hquorum/internal/zk/proto"
	"github.com/hquorum/hquorum/shim/znode"
)

// The errors of a Session; match them with errors.Is. A request that the quorum refuses returns an *Error, which
// errors.Is matches with its proto.Code.
var (
	// ErrConnectionLoss means that the connection broke before the reply came. The request may or may not have taken
	// effect.
	ErrConnectionLoss = errors.New("the connection broke before the answer came; the request may or may not have " +
		"been carried out")
	// ErrExpired means that the quorum has ended the session, and deleted its ephemeral znodes.
	ErrExpired = errors.New("the session has expired")
	// ErrClosed means that Close was called.
	ErrClosed = errors.New("the session is closed")
	// ErrNoAnswer means that there was no reply within Options.CallTimeout. The request may or may not have taken
	// effect.
	ErrNoAnswer = errors.New("no answer")
	// ErrNoConnection means that there was no connection within Options.CallTimeout. The request was not sent.
	ErrNoConnection = errors.New("no connection")
)

// Error is a request that the quorum refused.
type Error struct {
	Code proto.Code
	Path znode.Path // the request's path, if it concerned a single znode
}

func (e *Error) Error() string { return fmt.Sprintf("%v: %s", e.Code, e.Path) }

// Unwrap returns the code, so that errors.Is(err, proto.NoNode) works.
func (e *Error) Unwrap() error { return e.Code }

// Identity is a client's credentials for addAuth, such as the scheme digest with user:password.
type Identity struct {
	Scheme      string
	Credentials []byte
}

// Options configure a Session. Servers, Dial or Hosts must be set.
type Options struct {
	// Servers lists addresses as host:port. Package hosts chooses among them.
	Servers []string
	// Access configures TLS and SASL for Servers. Until the session has first connected, a login that has failed for
	// good (access.Final) or a refused identity ends it.
	Access access.Access
	// Dial, if set, opens the connections instead. It can be the Dial of a zkserver.Server, for example.
	Dial func(ctx context.Context) (net.Conn, error)
	// Hosts replaces Servers, Access and Dial. It lets a session reuse what an earlier one has learned about the
	// servers.
	Hosts *hosts.List
	// HeadStart is how long a server may be silent before the next one is asked too, which can open a second session
	// for a moment. The default is a second, or less for a short session.
	HeadStart time.Duration
	// Timeout is the session timeout to ask for. It must be positive.
	Timeout time.Duration
	// CallTimeout is how long to wait for a reply. With 0, a call waits until its context ends.
	CallTimeout time.Duration
	// DialTimeout is how long a server may take to accept a connection. The default is CallTimeout.
	DialTimeout time.Duration
	// NoReconnect ends the session when its first connection ends, or when all servers have refused a connection.
	NoReconnect bool
	// Identities are authenticated on each connection.
	Identities []Identity
	// OnEvent, if set, is called with each watch event.
	OnEvent func(Event)
	// OnConnection, if set, is called with nil when the session connects, and with the reason when it disconnects.
	OnConnection func(why error)
}

// Event is a watch that has fired.
type Event struct {
	Type znode.EventType
	Path znode.Path
	Zxid znode.Zxid // the zxid of the change, if the server sends it
}
