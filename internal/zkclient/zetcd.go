package zkclient

import (
	"context"
	"errors"

	"github.com/hquorum/hquorum/internal/zk/proto"
	"github.com/hquorum/hquorum/shim/znode"
)

// zetcd differs from ZooKeeper in three ways, which a Session hides from its callers:
//
//   - It answers sync with NONODE for the root and for a missing znode, although it has caught up.
//   - It answers getACL with APIERROR, and enforces no ACL.
//   - It takes any four-letter word but ruok for the length of a request, allocates that much, and waits.
//
// ZooKeeper never gives those two answers, so each of them identifies zetcd.

// errNoFourLetterWords is returned by Word instead of sending a four-letter word to zetcd.
var errNoFourLetterWords = errors.New("zetcd answers no four-letter words")

// Zetcd reports whether a reply has shown that the quorum is zetcd. The result is reliable after a Sync of the root.
func (s *Session) Zetcd() bool { return s.zetcd.Load() }

// AvoidsFourLetterWords reports whether four-letter words should be avoided, because the quorum is zetcd or its
// ConnectResponse looks like zetcd's.
func (s *Session) AvoidsFourLetterWords() bool { return s.Zetcd() || s.oldHandshake.Load() }

// detectZetcd reports whether err is the code that only zetcd returns for a request. If so, it records that the quorum
// is zetcd.
func (s *Session) detectZetcd(err error, code proto.Code) bool {
	if !errors.Is(err, code) {
		return false
	}
	s.zetcd.Store(true)
	return true
}

// openACLs is ACLOfEach for zetcd, where everybody may do everything.
func (s *Session) openACLs(ctx context.Context, paths []znode.Path) ([]Result[proto.GetACLResponse], error) {
	stats, err := batch[proto.StatResponse](ctx, s, proto.OpExists, paths, func(p znode.Path) appender {
		return proto.ExistsRequest{Path: p}
	})
	var all []Result[proto.GetACLResponse]
	for _, r := range stats {
		open := proto.GetACLResponse{ACL: znode.OpenACL, Stat: r.Response.Stat}
		all = append(all, Result[proto.GetACLResponse]{r.Path, open, r.Err})
	}
	return all, err
}
