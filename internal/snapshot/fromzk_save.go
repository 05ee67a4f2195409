package snapshot

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/internal/zk/datatree"
	"github.com/hquorum/hquorum/internal/zk/proto"
	"github.com/hquorum/hquorum/internal/zkclient"
	"github.com/hquorum/hquorum/shim/znode"
)

// This file saves the tree of a running ZooKeeper through a client session. fromzk_doc.go lists what it promises.

// ErrHidden means that the session lacks the permission to read the whole tree.
var ErrHidden = errors.New("may not be read by this session, and a snapshot must be complete; " +
	"log in with --zk-auth (--zk-sasl-user, --zk-cert), or as the super user")

// SaveZooKeeper reads the tree through s, and writes it to out as a snapshot. It holds the whole tree in memory. It
// calls changed for each znode that has changed since it began, and fails if that returns an error.
func SaveZooKeeper(
	ctx context.Context, s *zkclient.Session, out io.Writer, o Options, changed func(znode.Path) error,
) (Info, error) {
	err := s.Sync(ctx, znode.Root)
	if err == nil {
		_, err = s.Exists(ctx, znode.Root, false) // its reply has the zxid that the sync has waited for
	}
	if errors.Is(err, proto.SessionClosedRequireSASLAuth) || errors.Is(err, proto.NoAuth) {
		return Info{}, fmt.Errorf("%s %w", znode.Root, ErrHidden)
	} else if err != nil {
		return Info{}, err
	}
	w := &zkWalk{s: s, tree: datatree.New(), progress: o.Progress, began: s.LastZxid(), changed: changed}
	read := func(paths []znode.Path) ([]zkclient.Listing, error) { return w.read(ctx, paths) }
	if err := zkclient.Walk(znode.Root, read, func(zkclient.Listing) error { return nil }); err != nil {
		return Info{}, err
	}
	return SaveTree(w.tree, out, o)
}

// zkWalk is the state of SaveZooKeeper while it walks the tree.
type zkWalk struct {
	s        *zkclient.Session
	tree     *datatree.Tree
	progress func(int)
	began    znode.Zxid // the moment that the snapshot shows
	changed  func(znode.Path) error
}

// maxDataInFlight bounds the data that one batch asks for, because a server keeps its replies in memory until they are
// sent.
const maxDataInFlight = 4 << 20

// read adds znodes to the tree, and returns their children. It skips those that are ephemeral, or were deleted in the
// meantime. It reads the ACLs first, because their Stats show how much data there is, and which znodes have children.
func (w *zkWalk) read(ctx context.Context, paths []znode.Path) ([]zkclient.Listing, error) {
	acls, err := w.s.ACLOfEach(ctx, paths)
	if err != nil {
		return nil, err
	}
	listings := make([]zkclient.Listing, len(paths))
	var batch []partialZnode
	size := 0
	for i, a := range acls {
		listings[i].Path = a.Path
		if err := w.failure(a.Path, a.Err); err != nil {
			return nil, err
		}
		if a.Err == nil && a.Response.Stat.EphemeralOwner.Kind() != znode.Ephemeral {
			if slices.ContainsFunc(a.Response.ACL, hasMaskedDigest) {
				return nil, fmt.Errorf("%s %w", a.Path, ErrHidden)
			}
			batch = append(batch, partialZnode{&listings[i], a.Response})
			size += int(a.Response.Stat.DataLength)
		}
		if size >= maxDataInFlight || i == len(acls)-1 {
			if err := w.complete(ctx, batch); err != nil {
				return nil, err
			}
			batch, size = batch[:0], 0
		}
	}
	return listings, nil
}

// partialZnode is a znode whose ACL has been read, but not yet its data or children.
type partialZnode struct {
	*zkclient.Listing
	aclResponse proto.GetACLResponse
}

// complete reads the data and the children of znodes, and adds them to the tree.
func (w *zkWalk) complete(ctx context.Context, batch []partialZnode) error {
	var paths, parents []znode.Path
	for _, p := range batch {
		paths = append(paths, p.Path)
	}
	contents, err := w.s.GetEach(ctx, paths)
	if err != nil {
		return err
	}
	for _, c := range contents {
		if c.Response.Stat.NumChildren > 0 {
			parents = append(parents, c.Path)
		}
	}
	listings, err := w.s.ChildrenOfEach(ctx, parents, false)
	if err != nil {
		return err
	}
	for i, c := range contents {
		p := batch[i]
		p.Response.Stat, p.Err = c.Response.Stat, c.Err
		if c.Response.Stat.NumChildren > 0 {
			*p.Listing, listings = listings[0], listings[1:]
		}
		if err := w.failure(p.Path, p.Err); err != nil {
			return err
		}
		switch was, is := p.aclResponse.Stat, c.Response.Stat; {
		case p.Err != nil:
		case is.Czxid == was.Czxid && is.Aversion == was.Aversion:
			err = w.put(p, c.Response.Data, is)
		default: // the data must not be saved with an ACL that it no longer has
			err = w.readAgain(ctx, p)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (w *zkWalk) readAgain(ctx context.Context, p partialZnode) error {
	if err := w.changed(p.Path); err != nil {
		return err
	}
	again, err := w.read(ctx, []znode.Path{p.Path})
	if err == nil {
		*p.Listing = again[0]
	}
	return err
}

func (w *zkWalk) put(p partialZnode, data []byte, stat znode.Stat) error {
	listed := p.Response.Stat
	for _, zxid := range []znode.Zxid{stat.Mzxid, listed.Pzxid} {
		if zxid > w.began && zxid <= w.s.LastZxid() { // after a restore, znodes can have higher zxids
			if err := w.changed(p.Path); err != nil {
				return err
			}
		}
	}
	created := createCount(listed.Cversion, len(p.Response.Children))
	if w.s.Zetcd() { // zetcd's cversion misses expired children; this upper bound repeats no sequence number
		created = listed.Cversion + 1
	}
	w.tree.Put(p.Path, datatree.Node{
		Node: record.Node{
			Data: data, ACL: p.aclResponse.ACL, Czxid: stat.Czxid, Mzxid: stat.Mzxid, Ctime: stat.Ctime,
			Mtime:   stat.Mtime,
			Version: stat.Version, Aversion: stat.Aversion, Owner: stat.EphemeralOwner,
		},
		Creates: created, Pzxid: listed.Pzxid,
	})
	w.tree.Zxid = max(w.tree.Zxid, stat.Czxid, stat.Mzxid, listed.Pzxid)
	if w.progress != nil && w.tree.Len()%1000 == 0 {
		w.progress(w.tree.Len())
	}
	return nil
}

// failure returns the error with which a request about p ends the walk, or nil if it does not.
func (w *zkWalk) failure(p znode.Path, err error) error {
	switch {
	case errors.Is(err, proto.NoNode):
		return w.changed(p)
	case errors.Is(err, proto.NoAuth):
		return fmt.Errorf("%s %w", p, ErrHidden)
	}
	return err
}

// hasMaskedDigest reports whether ZooKeeper has hidden the digest in an ACL entry.
func hasMaskedDigest(a znode.ACL) bool {
	return a.ID.Scheme == "digest" && strings.HasSuffix(a.ID.ID, ":x")
}

// createCount returns how many children a znode has ever had. A Stat's cversion is 2 * creates - children, which
// overflows from 2^30 creates on.
func createCount(cversion int32, children int) int32 {
	return int32((uint32(cversion) + uint32(children)) / 2)
}
