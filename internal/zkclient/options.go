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

// The errors of a Session, as errors.Is finds them. A request that the quorum refuses is an
// *Error with a proto.Code, which errors.Is finds too.
var (
	// ErrConnectionLoss: the connection broke before the answer came. The request may have
	// been carried out or not.
	ErrConnectionLoss = errors.New("the connection broke before the answer came; the request may or may not have " +
		"been carried out")
	// ErrExpired: the quorum has ended the session; its ephemeral znodes are gone.
	ErrExpired = errors.New("the session has expired")
	// ErrClosed: Close was called.
	ErrClosed = errors.New("the session is closed")
	// ErrNoAnswer: there was no answer within Options.CallTimeout. The request may have been
	// carried out or not.
	ErrNoAnswer = errors.New("no answer")
	// ErrNoConnection: there was no connection within Options.CallTimeout. Nothing was asked.
	ErrNoConnection = errors.New("no connection")
)

// Error is a request that the quorum refused.
type Error struct {
	Code proto.Code
	Path znode.Path // what it was about, as far as it was about one znode
}

func (e *Error) Error() string { return fmt.Sprintf("%v: %s", e.Code, e.Path) }

// Unwrap gives the code, so that errors.Is(err, proto.NoNode) finds it.
func (e *Error) Unwrap() error { return e.Code }

// Identity is what a client proves who it is by, such as digest and user:password.
type Identity struct {
	Scheme      string
	Credentials []byte
}

// Options say where the quorum is. Servers, Dial or Hosts must be set.
type Options struct {
	// Servers are host:port. Package hosts chooses among them.
	Servers []string
	// Access is TLS and SASL with Servers. A login in vain (access.Final), or an
	// identity that is refused, ends a Session that has not begun.
	Access access.Access
	// Dial makes connections instead, for example that of a zkserver.Server.
	Dial func(ctx context.Context) (net.Conn, error)
	// Hosts replaces Servers, Access and Dial. It lets a session learn from the one before it.
	Hosts *hosts.List
	// HeadStart is how long a server may be silent before the next one is asked too, which can open a second session
	// for a moment. The default is a second, or less for a short session.
	HeadStart time.Duration
	// Timeout is the session timeout to ask for; more than nothing.
	Timeout time.Duration
	// CallTimeout is how long to wait for an answer; 0: as long as the context of a call
	// lasts.
	CallTimeout time.Duration
	// DialTimeout is how long a server may take to accept a connection; 0: CallTimeout.
	DialTimeout time.Duration
	// NoReconnect ends the session with its first connection, or when all servers have refused one.
	NoReconnect bool
	// Identities are shown at each connection.
	Identities []Identity
	// OnEvent gets each event; it may be nil.
	OnEvent func(Event)
	// OnConnection gets nil when there is a connection, and the reason when it breaks; it
	// may be nil.
	OnConnection func(why error)
}

// Event is a watch that has fired.
type Event struct {
	Type znode.EventType
	Path znode.Path
	Zxid znode.Zxid // of the change, as far as the server tells it
}
