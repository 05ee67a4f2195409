package zksource

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/zk/proto"
	"github.com/hquorum/hquorum/internal/zkclient"
	"github.com/hquorum/hquorum/shim/znode"
)

// askTimeout bounds what a Quorum is asked for, if ctx does not end earlier.
const askTimeout = 5 * time.Second

// Read implements hbasemodel.Quorum; the ACL is told too where the session may
// read it. It goes over the session of a Follow if there is one, else over one of
// its own, and takes five seconds at most. The error matches ErrUnreachable, at once,
// if no server accepts a connection, ErrLost if it broke, and zk.ErrNoAuth beside
// ErrHidden if the session may not read the znode.
func (s *Source) Read(ctx context.Context, path string) (hbasemodel.Znode, []string, error) {
	if znode.Path(path).Validate() != nil {
		return hbasemodel.Znode{}, nil, fmt.Errorf("%q: %w", path, hbasemodel.ErrBadPath)
	}
	caller := ctx
	ctx, cancel := context.WithTimeout(caller, askTimeout)
	defer cancel()
	if l := s.session.Load(); l != nil {
		if z, children, err := l.look(ctx, path); !errors.Is(err, ErrLost) {
			return z, children, err
		}
	}
	l, err := s.connect(ctx)
	if err != nil {
		return hbasemodel.Znode{}, nil, cmp.Or(caller.Err(), err)
	}
	defer l.Close()
	return l.look(ctx, path)
}

// look reads a znode without a watch.
func (l *link) look(ctx context.Context, path string) (hbasemodel.Znode, []string, error) {
	p := znode.Path(path)
	data, stat, err := l.Get(ctx, p, false)
	if err != nil {
		return hbasemodel.Znode{}, nil, lookError(ctx, path, err)
	}
	n := node{path: path, data: data, stat: stat}
	if n.acl, err = l.acl(ctx, p); err != nil {
		return hbasemodel.Znode{}, nil, lookError(ctx, path, err)
	}
	children, _, err := l.Children(ctx, p, false)
	if err != nil && !errors.Is(err, proto.NoAuth) {
		return hbasemodel.Znode{}, nil, lookError(ctx, path, err)
	}
	slices.Sort(children)
	return n.znode(), children, nil
}

func lookError(ctx context.Context, path string, err error) error {
	switch {
	case ctx.Err() != nil:
		return fmt.Errorf("read %s: %w", path, ctx.Err())
	case errors.Is(err, proto.NoNode):
		return fmt.Errorf("%s: %w", path, hbasemodel.ErrNoZnode)
	case errors.Is(err, proto.NoAuth):
		return fmt.Errorf("%s: %w: %w", path, hbasemodel.ErrHidden, zkclient.ToGoZK(err))
	}
	return readError(path, err)
}

// acl is nil if the session may not read it.
func (l *link) acl(ctx context.Context, p znode.Path) ([]hbasemodel.ACLEntry, error) {
	list, _, err := l.ACL(ctx, p)
	if errors.Is(err, proto.NoAuth) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	entries := make([]hbasemodel.ACLEntry, 0, len(list))
	for _, a := range list {
		entries = append(entries, hbasemodel.ACLEntry{Scheme: a.ID.Scheme, ID: a.ID.ID, Perms: a.Perms.String()})
	}
	return entries, nil
}
