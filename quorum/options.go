package quorum

import (
	"context"
	"errors"
	"fmt"
	"net"
	"time"

	"github.com/rs/zerolog"

	"github.com/hquorum/hquorum/access"
	"github.com/hquorum/hquorum/internal/zk/hosts"
	"github.com/hquorum/hquorum/internal/zkclient"
)

// The errors of a Session, as errors.Is finds them. What the quorum answers is
// go-zookeeper's: zk.ErrNoNode, zk.ErrNodeExists, zk.ErrBadVersion and so on.
var (
	// ErrDisconnected: the connection broke before the answer came. The request
	// may have been carried out or not.
	ErrDisconnected = zkclient.ErrConnectionLoss
	// ErrExpired: the quorum has ended the session; its ephemeral znodes are gone.
	ErrExpired = zkclient.ErrExpired
	// ErrClosed: Close was called.
	ErrClosed = zkclient.ErrClosed
	// ErrUnproven: the quorum lets in only those who prove who they are, and ends the
	// session (SESSIONCLOSEDREQUIRESASLAUTH).
	ErrUnproven = errors.New("the quorum requires authentication (enforce.auth.schemes)")
	// ErrOptions: Connect cannot use its Options.
	ErrOptions = errors.New("bad options")
)

// DefaultTimeout is what HBase asks for (zookeeper.session.timeout).
const DefaultTimeout = 90 * time.Second

// Options says where the quorum is. One of Servers and Dial must be set.
type Options struct {
	// Servers are the quorum's, host:port; without a port it is 2181. An entry may be a list with commas.
	// Names are looked up at each attempt, and all their addresses are tried, in a random order.
	Servers []string
	// Access is TLS and SASL with Servers. A login in vain (access.Final) ends Connect, unless another
	// server accepts the login. An established session keeps trying.
	Access access.Access
	// Dial makes the connections, if it is set, and nobody connects to Servers. It may be the Dial of a
	// shim.Server in this process.
	Dial func(ctx context.Context) (net.Conn, error)
	// Timeout is the session timeout to ask for: DefaultTimeout if 0. The server
	// may grant less or more.
	Timeout time.Duration
	// Auth is shown to the quorum first, and again after each reconnect.
	Auth []Auth
	// Log receives, at debug level, when the connection comes and goes. It also receives warnings about ACLs.
	Log zerolog.Logger
}

// Auth is what a client proves who it is by.
type Auth struct {
	// Scheme is ZooKeeper's name of the way to do so, such as digest.
	Scheme string
	// Credentials are what the scheme asks for, such as user:password.
	Credentials []byte
}

func (o Options) withDefaults() (Options, error) {
	if o.Timeout == 0 {
		o.Timeout = DefaultTimeout
	}
	o.Servers = hosts.Parse(o.Servers)
	switch {
	case o.Dial == nil && len(o.Servers) == 0:
		return o, fmt.Errorf("quorum: %w: neither servers nor a way to dial", ErrOptions)
	case o.Timeout < time.Millisecond || o.Timeout > 24*time.Hour:
		return o, fmt.Errorf("quorum: %w: a session timeout of %v: it must be between 1 ms and a day", ErrOptions, o.Timeout)
	}
	if len(o.Servers) == 0 {
		o.Servers = []string{"in-process"}
	}
	return o, nil
}
