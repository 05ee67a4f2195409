package backend

import (
	"context"
	"errors"
	"net/http"
	"os"
	"time"

	"github.com/rs/zerolog"

	"github.com/hquorum/hquorum/internal/etcd/external"
	"github.com/hquorum/hquorum/internal/member"
)

// ExternalConfig describes an external etcd. The public ExternalConfig explains the first fields.
type ExternalConfig struct {
	Endpoints                    []string
	TLS                          external.TLS
	User, Password, PasswordFile string
	Prefix                       string
	MaxBuffer                    int
	DialTimeout                  time.Duration
	NoCompaction                 bool
	Log                          zerolog.Logger

	// Dir, if set, is the directory for the socket of Backend.Handle. It is created if necessary.
	Dir string
}

// clientConfig converts c to an external.Config.
func (c ExternalConfig) clientConfig() external.Config {
	return external.Config{
		Endpoints: c.Endpoints, TLS: c.TLS, User: c.User, Password: c.Password,
		PasswordFile: c.PasswordFile, Prefix: c.Prefix, MaxBuffer: c.MaxBuffer, DialTimeout: c.DialTimeout, Log: c.Log,
		NoCompaction: c.NoCompaction,
	}
}

// External connects to a cluster, detects its capabilities, and refuses it if it lacks one that hquorum needs. At least
// one member must respond.
func External(ctx context.Context, c ExternalConfig) (*Backend, error) {
	client, err := external.Connect(ctx, c.clientConfig())
	if err != nil {
		return nil, err
	}
	poller := &member.Poller{External: client.Describe, Log: c.Log}
	b := &Backend{
		Conn: client.Conn, Kind: externalKind(client.PD), Version: client.Version, Poller: poller,
		remote: client, closers: []func() error{client.Close},
	}
	if c.Dir == "" {
		return b, nil
	}
	if err = os.MkdirAll(c.Dir, 0o700); err == nil {
		err = b.listen(c.Dir, http.NewServeMux()) // etcdctl manages the members of an external etcd
	}
	if err != nil {
		return nil, errors.Join(err, b.Close())
	}
	return b, nil
}

func externalKind(pd bool) Kind {
	if pd {
		return KindPD
	}
	return KindEtcd
}
