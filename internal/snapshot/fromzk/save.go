package fromzk

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/hquorum/hquorum/internal/shim/record"
	"github.com/hquorum/hquorum/internal/snapshot"
	"github.com/hquorum/hquorum/internal/zk/client"
	"github.com/hquorum/hquorum/internal/zk/datatree"
	"github.com/hquorum/hquorum/internal/zk/proto"
	"github.com/hquorum/hquorum/shim/znode"
)

// ErrHidden means that the session lacks the permission to read the whole tree.
var ErrHidden = errors.New("may not be read by this session, and a snapshot must be complete; " +
	"log in with --zk-auth (--zk-sasl-user, --zk-cert), or as the super user")

// Save reads the tree through s, and writes it to out as a snapshot. It holds the whole tree in memory.
func Save(ctx context.Context, s *client.Session, out io.Writer, o snapshot.Options) (snapshot.Info, error) {
	if err := s.Sync(ctx, znode.Root); errors.Is(err, proto.SessionClosedRequireSASLAuth) {
		return snapshot.Info{}, fmt.Errorf("%s %w", znode.Root, ErrHidden)
	} else if err != nil {
		return snapshot.Info{}, err
	}
	w := &walk{s: s, tree: datatree.New(), progress: o.Progress}
	if err := w.visit(ctx, znode.Root); err != nil {
		return snapshot.Info{}, err
	}
	return snapshot.SaveTree(w.tree, out, o)
}

type walk struct {
	s        *client.Session
	tree     *datatree.Tree
	progress func(int)
}

// visit reads p and its descendants. It skips znodes that are deleted in the meantime.
func (w *walk) visit(ctx context.Context, p znode.Path) error {
	names, err := w.read(ctx, p)
	switch {
	case errors.Is(err, proto.NoNode):
		return nil
	case errors.Is(err, proto.NoAuth):
		return fmt.Errorf("%s %w", p, ErrHidden)
	case err != nil:
		return err
	}
	if w.progress != nil && w.tree.Len()%1000 == 0 {
		w.progress(w.tree.Len())
	}
	slices.Sort(names)
	for _, name := range names {
		if err := w.visit(ctx, p.Child(name)); err != nil {
			return err
		}
	}
	return nil
}

// read adds p to the tree once all its parts have been read, and returns the names of its children.
func (w *walk) read(ctx context.Context, p znode.Path) ([]string, error) {
	data, stat, err := w.s.Get(ctx, p, false)
	if err != nil || stat.EphemeralOwner.Kind() == znode.Ephemeral {
		return nil, err
	}
	acl, _, err := w.s.ACL(ctx, p)
	if err != nil {
		return nil, err
	}
	for _, a := range acl {
		if a.ID.Scheme == "digest" && strings.HasSuffix(a.ID.ID, ":x") { // ZooKeeper has masked the digest
			return nil, &client.Error{Code: proto.NoAuth, Path: p}
		}
	}
	names, listed, err := w.s.Children(ctx, p, false)
	if err != nil {
		return nil, err
	}
	w.tree.Put(p, datatree.Node{
		Node: record.Node{
			Data: data, ACL: acl, Czxid: stat.Czxid, Mzxid: stat.Mzxid, Ctime: stat.Ctime, Mtime: stat.Mtime,
			Version: stat.Version, Aversion: stat.Aversion, Owner: stat.EphemeralOwner,
		},
		Creates: creates(listed.Cversion, len(names)), Pzxid: listed.Pzxid,
	})
	w.tree.Zxid = max(w.tree.Zxid, stat.Czxid, stat.Mzxid, listed.Pzxid)
	return names, nil
}

// creates returns how many children a znode has ever had. A Stat's cversion is 2 * creates - children, which overflows
// from 2^30 creates on.
func creates(cversion int32, children int) int32 {
	return int32((uint32(cversion) + uint32(children)) / 2)
}
