package quorum

import (
	"context"
	"errors"
	"fmt"

	"github.com/go-zookeeper/zk"

	"github.com/hquorum/hquorum/internal/zk/proto"
	"github.com/hquorum/hquorum/internal/zkclient"
	"github.com/hquorum/hquorum/shim/znode"
)

// explain gives go-zookeeper's error for a refusal upon which nothing has changed, and
// tells others from it.
func explain(err error) error {
	err = zkclient.ToGoZK(err)
	var refused *zkclient.Error
	switch {
	case !errors.As(err, &refused):
		return err
	case refused.Code == proto.SessionClosedRequireSASLAuth:
		return ErrUnproven
	}
	return fmt.Errorf("%w: %w", ErrDisconnected, err)
}

// checked is a path that the quorum takes.
func checked(path string) (znode.Path, error) {
	if znode.Path(path).Validate() != nil {
		return "", zk.ErrInvalidPath
	}
	return znode.Path(path), nil
}

// statOf is a Stat in go-zookeeper's form.
func statOf(s znode.Stat) *zk.Stat {
	return &zk.Stat{
		Czxid: int64(s.Czxid), Mzxid: int64(s.Mzxid), Ctime: s.Ctime, Mtime: s.Mtime, Version: s.Version, Cversion: s.Cversion, Aversion: s.Aversion,
		EphemeralOwner: int64(s.EphemeralOwner), DataLength: s.DataLength, NumChildren: s.NumChildren, Pzxid: int64(s.Pzxid),
	}
}

// Create makes a znode; flags are go-zookeeper's, such as zk.FlagEphemeral. It
// returns the path, which of a sequential znode ends in its number.
//
// With an empty acl, the znode is as protected as its parent: it gets a copy of the parent's ACL. A quorum masks
// digests unless the session has the permission ADMIN there. The copy then has only the session's own digests.
// If the copy would keep the session from deleting the children that it may create, the session gets that right.
func (s *Session) Create(ctx context.Context, path string, data []byte, flags int32, acl []zk.ACL) (string, error) {
	mode, whole := znode.CreateMode(flags), path
	if !mode.Valid() || mode.TTL() {
		return "", zk.ErrInvalidFlags
	}
	if mode.Sequential() {
		whole += "0"
	}
	if _, err := checked(whole); err != nil {
		return "", err
	}
	if len(acl) == 0 {
		made, err := s.createLike(ctx, znode.Path(whole).Parent(), znode.Path(path), data, mode)
		return string(made), explain(err)
	}
	rights := make([]znode.ACL, len(acl))
	for i, a := range acl {
		rights[i] = znode.ACL{Perms: znode.Perms(a.Perms), ID: znode.ID{Scheme: a.Scheme, ID: a.ID}}
	}
	made, err := s.client.Create(ctx, znode.Path(path), data, rights, mode, 0)
	return string(made), explain(err)
}

// Delete deletes a znode that has this version; -1 is any.
func (s *Session) Delete(ctx context.Context, path string, version int32) error {
	p, err := checked(path)
	if err != nil {
		return err
	}
	return explain(s.client.Delete(ctx, p, version))
}

// Set replaces the data of a znode that has this version; -1 is any.
func (s *Session) Set(ctx context.Context, path string, data []byte, version int32) (*zk.Stat, error) {
	p, err := checked(path)
	if err != nil {
		return nil, err
	}
	stat, err := s.client.Set(ctx, p, data, version)
	return statOf(stat), explain(err)
}

// Get reads a znode. What it shows may be as old as the server's view; after Sync
// it is not.
func (s *Session) Get(ctx context.Context, path string) ([]byte, *zk.Stat, error) {
	p, err := checked(path)
	if err != nil {
		return nil, nil, err
	}
	data, stat, err := s.client.Get(ctx, p, false)
	return data, statOf(stat), explain(err)
}

// Children lists the names of a znode's children, in no order.
func (s *Session) Children(ctx context.Context, path string) ([]string, *zk.Stat, error) {
	p, err := checked(path)
	if err != nil {
		return nil, nil, err
	}
	names, stat, err := s.client.Children(ctx, p, false)
	return names, statOf(stat), explain(err)
}

// Sync waits until the server has seen all that was written anywhere before, for
// which it asks the quorum's leader, or etcd. What this session has asked for before is
// decided then, also where the call ended with its context: it is carried out, or never
// will be. And the session lives for its Timeout from this call on at least, also where its
// server is in this process and loses touch with etcd; other calls do not say that.
func (s *Session) Sync(ctx context.Context, path string) error {
	p, err := checked(path)
	if err != nil {
		return err
	}
	return explain(s.client.Sync(ctx, p))
}
