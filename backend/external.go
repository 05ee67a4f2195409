package backend

import (
	"context"
	"time"

	"github.com/rs/zerolog"

	whole "github.com/hquorum/hquorum/internal/backend"
	"github.com/hquorum/hquorum/internal/etcd/external"
)

// ExternalConfig says how to reach an etcd cluster, or TiKV's PD. Only Endpoints is required.
type ExternalConfig struct {
	// Endpoints are the client ports, as host:port or URLs. Name all members, so that the client survives the loss of
	// one.
	Endpoints []string
	// TLS has the certificates for the client ports.
	TLS TLS
	// User and Password log in, if etcd requires that.
	User, Password string
	// PasswordFile has the password in its first line. It is read for every login, so a change needs no restart.
	PasswordFile string
	// Prefix is the prefix of hquorum's keys, to which User must have access. Default: /hquorum/.
	Prefix string
	// MaxBuffer is the server's jute.maxbuffer in bytes. etcd must accept requests of that size.
	MaxBuffer int
	// DialTimeout bounds the first contact. Default: 5 s.
	DialTimeout time.Duration
	// NoCompaction leaves etcd's history alone, as a program that only inspects etcd should. Otherwise the older part
	// is compacted once hquorum's own revisions fill half of the room in etcd's quota.
	NoCompaction bool
	// Log receives compactions, changes of the endpoints in use, and the errors of etcd's client.
	Log zerolog.Logger
}

// TLS names PEM files. With the zero value, https endpoints are verified by the system's CAs, and others use no TLS.
type TLS struct {
	CA        string // the authorities to trust, instead of the system's
	Cert, Key string // this program's certificate; set both or neither
	Insecure  bool   // trust any certificate
}

// External connects to a cluster, and checks that hquorum can work on it. At least one member must answer.
func External(ctx context.Context, c ExternalConfig) (*Backend, error) {
	return wrap(whole.External(ctx, whole.ExternalConfig{
		Endpoints: c.Endpoints, TLS: external.TLS(c.TLS), User: c.User, Password: c.Password,
		PasswordFile: c.PasswordFile, Prefix: c.Prefix, MaxBuffer: c.MaxBuffer, DialTimeout: c.DialTimeout,
		NoCompaction: c.NoCompaction, Log: c.Log,
	}))
}
