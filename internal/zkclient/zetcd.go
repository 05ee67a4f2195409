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

// errNoWords is why Word asks zetcd nothing.
var errNoWords = errors.New("zetcd answers no four-letter words")

// Zetcd reports whether an answer has shown that the quorum is zetcd. After a Sync of the root, that is known.
func (s *Session) Zetcd() bool { return s.zetcd.Load() }

// NoWords reports whether four-letter words should be left alone, because the quorum is zetcd or greets like it.
func (s *Session) NoWords() bool { return s.Zetcd() || s.oldGreeting.Load() }

// isZetcds reports whether err is the answer that only zetcd gives to a request, and remembers that.
func (s *Session) isZetcds(err error, answer proto.Code) bool {
	if !errors.Is(err, answer) {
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
