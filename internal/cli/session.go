package cli

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"strings"
	"sync"

	"github.com/go-zookeeper/zk"
	"github.com/rs/zerolog"

	"github.com/hquorum/hquorum/internal/backend"
	"github.com/hquorum/hquorum/internal/hbase/znodepaths"
	"github.com/hquorum/hquorum/internal/instance"
	"github.com/hquorum/hquorum/internal/zk/hosts"
	"github.com/hquorum/hquorum/internal/zkserver"
	"github.com/hquorum/hquorum/quorum"
	"github.com/hquorum/hquorum/shim/znode"
)

// target is a quorum to open sessions with.
type target struct {
	options  quorum.Options     // without the session timeout
	name     string             // for messages
	instance *instance.Instance // the server in this process; nil with --zk
	close    func() error
}

// findTarget returns the quorum that the flags name. Its errors say what to do.
func (o *options) findTarget(ctx context.Context) (*target, error) {
	ctx, cancel := context.WithTimeout(ctx, o.timeout)
	defer cancel()
	if len(o.zk) == 0 {
		t, err := o.serveEtcd(ctx)
		if err != nil && errors.Is(ctx.Err(), context.DeadlineExceeded) {
			err = fmt.Errorf("%s did not answer within %v (--timeout): %w", strings.Join(o.etcd.Endpoints, ","), o.timeout, err)
		}
		return t, err
	}
	if err := o.credentials.Probe(ctx, o.zk, o.timeout); err != nil {
		return nil, err
	}
	return &target{options: quorum.Options{Servers: o.zk, Access: o.credentials.Access()}, name: strings.Join(o.zk, ","), close: func() error { return nil }}, nil
}

// serveEtcd makes this process a server of the quorum at --etcd-endpoints. The server has no listener.
func (o *options) serveEtcd(ctx context.Context) (*target, error) {
	o.etcd.Log, o.etcd.NoCompaction = zerolog.Nop(), true
	host, _ := os.Hostname() // only for display
	// Containers can share a host name and a process id, but servers must not take each other's sessions for their own.
	id := fmt.Sprintf("%s-%d-%.6s", cmp.Or(host, "hquorum"), os.Getpid(), rand.Text())
	own, err := instance.Open(ctx, instance.Options{
		Backend: backend.Options{External: o.etcd}, Prefix: o.etcd.Prefix, ID: id,
		Configure: func(*instance.Instance) (zkserver.Config, error) {
			anywhere, there := znodepaths.Filter(nil), znodepaths.Filter([]string{o.cluster})
			return zkserver.Config{
				ID: id, Noted: func(p znode.Path) bool { return anywhere(p) || there(p) }, Log: zerolog.Nop(),
			}, nil
		},
	})
	if err != nil {
		return nil, err
	}
	return &target{
		options: quorum.Options{Dial: own.Dial}, name: strings.Join(o.etcd.Endpoints, ","), instance: own,
		close: own.Close,
	}, nil
}

// errQuorumUnusable means that this process cannot use the quorum again, so waiting is pointless.
var errQuorumUnusable = errors.New("this process cannot use the quorum again")

// whileUsable returns a context that ends with the cause errOut when the server in this process needs a restart.
func (t *target) whileUsable(ctx context.Context) (_ context.Context, release func()) {
	ctx, cancel := context.WithCancelCause(ctx)
	var watching sync.WaitGroup
	if t.instance != nil {
		watching.Go(func() {
			if why := t.instance.AwaitEnd(ctx); why != nil {
				cancel(fmt.Errorf("%w: %w", errQuorumUnusable, why))
			}
		})
	}
	return ctx, func() { cancel(nil); watching.Wait() }
}

// openSession opens a session. --timeout applies only to the first one: later ones wait for the quorum to return.
func (o *options) openSession(ctx context.Context, t *target, first bool) (*quorum.Session, error) {
	starting, cancel := ctx, context.CancelFunc(func() {})
	if first {
		starting, cancel = context.WithTimeout(ctx, o.timeout)
	}
	defer cancel()
	s := t.options
	s.Timeout = o.sessionTimeout
	for _, i := range o.credentials.identities {
		s.Auth = append(s.Auth, quorum.Auth(i))
	}
	session, err := quorum.Connect(starting, s)
	if err != nil && ctx.Err() == nil && errors.Is(starting.Err(), context.DeadlineExceeded) {
		return nil, fmt.Errorf("%s opened no session within %v (--timeout): %w", t.name, o.timeout, hosts.Cause(err))
	}
	return session, err
}

// inSession calls do with a new session, and with a context that ends after --timeout.
func (o *options) inSession(ctx context.Context, do func(context.Context, *quorum.Session) error) (err error) {
	t, err := o.findTarget(ctx)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, t.close()) }()
	session, err := o.openSession(ctx, t, true)
	if err != nil {
		return err
	}
	defer session.Close()
	limited, cancel := context.WithTimeout(ctx, o.timeout)
	defer cancel()
	return o.explainTimeout(ctx, t, do(limited, session))
}

// explainTimeout replaces an exceeded deadline with an error that names --timeout.
func (o *options) explainTimeout(ctx context.Context, t *target, err error) error {
	if ctx.Err() == nil && errors.Is(err, context.DeadlineExceeded) {
		return fmt.Errorf("%s did not answer within %v (--timeout)", t.name, o.timeout)
	}
	return err
}

// explainDenied adds the possible causes and the client's identity to a permission error.
func (o *options) explainDenied(doing string, err error) error {
	if errors.Is(err, zk.ErrNoAuth) {
		return fmt.Errorf("%s: permission denied by the znode's ACL, or by hquorum serve --guard because that server is alive; you are %v", doing, &o.credentials)
	}
	return err
}
