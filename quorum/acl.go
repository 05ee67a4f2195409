package quorum

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/hquorum/hquorum/internal/zk/proto"
	"github.com/hquorum/hquorum/shim/znode"
)

// creator stands for the session's own logins in an ACL (ZooDefs.Ids.AUTH_IDS).
var creator = znode.ID{Scheme: "auth"}

// createLike creates a znode that is as protected as parent. If the session may not read the ACL of parent, only its
// own logins get rights.
func (s *Session) createLike(
	ctx context.Context, parent, path znode.Path, data []byte, mode znode.CreateMode,
) (znode.Path, error) {
	acl, _, err := s.client.ACL(ctx, parent)
	if err == nil {
		return s.createWithCopy(ctx, parent, path, data, acl, mode)
	}
	if !errors.Is(err, proto.NoAuth) {
		return "", err
	}
	made, refused := s.client.Create(ctx, path, data, []znode.ACL{{Perms: znode.All, ID: creator}}, mode, 0)
	if errors.Is(refused, proto.InvalidACL) { // the session has no login
		return "", fmt.Errorf("read the ACL of %s: %w", parent, err)
	}
	return made, refused
}

// createWithCopy creates a znode with the ACL of its parent. If that would let the session create children but not
// delete them, the session's logins get all rights too. A session without a login cannot be distinguished from
// others, so those who may create children without a login may then delete them.
func (s *Session) createWithCopy(
	ctx context.Context, parent, path znode.Path, data []byte, acl []znode.ACL, mode znode.CreateMode,
) (znode.Path, error) {
	acl = s.unmask(parent, acl)
	if mode.Ephemeral() || !slices.ContainsFunc(acl, onlyCreates) {
		return s.client.Create(ctx, path, data, acl, mode, 0)
	}
	// Only the quorum knows all identities of the session. It checks the parent's ACL before it looks for the child,
	// and no child has this version.
	switch err := s.client.Delete(ctx, parent.Child("hquorum-permission-check"), math.MinInt32); {
	case errors.Is(err, proto.NoNode), errors.Is(err, proto.BadVersion):
		return s.client.Create(ctx, path, data, acl, mode, 0)
	case !errors.Is(err, proto.NoAuth):
		return "", err
	}
	made, err := s.client.Create(ctx, path, data, append(acl, znode.ACL{Perms: znode.All, ID: creator}), mode, 0)
	if !errors.Is(err, proto.InvalidACL) {
		return made, err
	}
	for i, entry := range acl {
		if onlyCreates(entry) && (entry.ID == znode.Anyone || entry.ID.Scheme == "ip") {
			acl[i].Perms |= znode.Delete
		}
	}
	return s.client.Create(ctx, path, data, acl, mode, 0)
}

func onlyCreates(a znode.ACL) bool { return a.Perms&(znode.Create|znode.Delete) == znode.Create }

// unmask makes the ACL of parent fit for a new znode. A client without the permission ADMIN sees each digest as
// "user:x", which no password matches. unmask restores the session's own digests, and leaves out the others.
func (s *Session) unmask(parent znode.Path, acl []znode.ACL) []znode.ACL {
	var usable []znode.ACL
	for _, entry := range acl {
		user, masked := strings.CutSuffix(entry.ID.ID, ":x")
		switch {
		case entry.ID.Scheme != "digest" || !masked:
			usable = append(usable, entry)
		case slices.Contains(s.digestUsers, user):
			usable = append(usable, znode.ACL{Perms: entry.Perms, ID: creator})
		default:
			s.log.Warn().Str("parent", string(parent)).Str("user", user).Msg(
				"a new znode gives this user no rights: copying a digest needs the permission ADMIN on the parent")
		}
	}
	return usable
}
