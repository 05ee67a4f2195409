package backend

import (
	"context"
	"errors"
	"net/http"
	"os"
	"sync"
	"time"

	"github.com/rs/zerolog"

	"github.com/hquorum/hquorum/internal/etcd/remote"
	"github.com/hquorum/hquorum/internal/member/poll"
)

// ExternalConfig says how to reach an etcd cluster, or TiKV's PD.
type ExternalConfig struct {
	// Endpoints are host:port or URLs of client ports; naming all members lets
	// the client go on when one is lost.
	Endpoints []string
	TLS       TLS
	User      string
	Password  string
	// PasswordFile, if set, has the password in its first line. It is read for every login,
	// so that a changed password needs no restart.
	PasswordFile string
	// Prefix is that of the keys that will be used; what the user may do there is
	// found out. Default: /hquorum/.
	Prefix string
	// MaxBuffer is the shim's jute.maxbuffer in bytes: requests must be able to
	// hold as much.
	MaxBuffer int
	// DialTimeout bounds the first contact; 0 means 5 s.
	DialTimeout time.Duration
	// NoCompaction leaves etcd's history alone, as a program that only inspects etcd should. Otherwise the older part
	// is compacted once half of etcd's quota is used.
	NoCompaction bool
	// Dir, if set, is a directory where Backend.Handle takes requests; it is made.
	Dir string
	// Log receives compactions, changes of the endpoints in use, and the errors of etcd's client.
	Log zerolog.Logger
}

// remote converts c.
func (c ExternalConfig) remote() remote.Config {
	return remote.Config{
		Endpoints: c.Endpoints, TLS: remote.TLS(c.TLS), User: c.User, Password: c.Password,
		PasswordFile: c.PasswordFile, Prefix: c.Prefix, MaxBuffer: c.MaxBuffer, DialTimeout: c.DialTimeout, Log: c.Log,
		NoCompaction: c.NoCompaction,
	}
}

// External connects to a cluster, finds out what it can do, and refuses one that
// cannot do what is needed. At least one member must answer.
func External(ctx context.Context, c ExternalConfig) (*Backend, error) {
	client, err := remote.Connect(ctx, c.remote())
	if err != nil {
		return nil, err
	}
	poller := &poll.Poller{External: client.Describe, Log: c.Log}
	polling, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	running.Go(func() { poller.Run(polling) })
	b := &Backend{
		Conn: client.Conn, Kind: externalKind(client.PD), Version: client.Version, holder: poll.Hold(poller),
		remote:  client,
		closers: []func() error{client.Close, func() error { cancel(); running.Wait(); return nil }},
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
