package zkclient

import (
	"context"

	"github.com/hquorum/hquorum/internal/zk/proto"
	"github.com/hquorum/hquorum/shim/znode"
)

// Window is how many requests a batch should have at most. It is half of ZooKeeper's default globalOutstandingLimit,
// beyond which a server throttles its clients.
const Window = 500

// Result is the answer to one request of a batch.
type Result[R any] struct {
	Path     znode.Path
	Response R
	Err      error // why the quorum refused this request
}

// Listing holds the names of a znode's children.
type Listing = Result[proto.GetChildren2Response]

// ChildrenOfEach is Children for a batch of znodes. A batch sends all its requests at once, and returns their results
// in the same order. Its error means that replies are missing.
func (s *Session) ChildrenOfEach(ctx context.Context, paths []znode.Path, watch bool) ([]Listing, error) {
	return batch[proto.GetChildren2Response](ctx, s, proto.OpGetChildren2, paths, func(p znode.Path) appender {
		return proto.GetChildrenRequest{Path: p, Watch: watch}
	})
}

// GetEach is Get for a batch of znodes.
func (s *Session) GetEach(ctx context.Context, paths []znode.Path) ([]Result[proto.GetDataResponse], error) {
	return batch[proto.GetDataResponse](ctx, s, proto.OpGetData, paths, func(p znode.Path) appender {
		return proto.GetDataRequest{Path: p}
	})
}

// ACLOfEach is ACL for a batch of znodes. On zetcd, it needs a Sync of the root first.
func (s *Session) ACLOfEach(ctx context.Context, paths []znode.Path) ([]Result[proto.GetACLResponse], error) {
	if s.Zetcd() {
		return s.openACLs(ctx, paths)
	}
	return batch[proto.GetACLResponse](ctx, s, proto.OpGetACL, paths, func(p znode.Path) appender {
		return proto.GetACLRequest{Path: p}
	})
}

// SetACLOfEach is SetACL for a batch of znodes. Each request succeeds or fails by itself.
func (s *Session) SetACLOfEach(
	ctx context.Context, paths []znode.Path, acl []znode.ACL, version int32,
) ([]Result[proto.StatResponse], error) {
	return batch[proto.StatResponse](ctx, s, proto.OpSetACL, paths, func(p znode.Path) appender {
		return proto.SetACLRequest{Path: p, ACL: acl, Version: version}
	})
}

// decoderOf is a pointer to a response.
type decoderOf[R any] interface {
	*R
	decoder
}

func batch[R any, D decoderOf[R]](
	ctx context.Context, s *Session, op proto.OpCode, paths []znode.Path, request func(znode.Path) appender,
) ([]Result[R], error) {
	if len(paths) == 0 {
		return nil, nil
	}
	results, requests := make([]Result[R], len(paths)), make([]appender, len(paths))
	for i, p := range paths {
		results[i].Path, requests[i] = p, request(p)
	}
	replies, err := s.start(ctx, op, requests)
	if err != nil {
		return nil, err
	}
	for range paths {
		r, err := s.next(ctx, replies)
		if err != nil {
			return nil, err
		}
		result := &results[r.index]
		result.Err = s.decode(r, result.Path, D(&result.Response))
	}
	return results, nil
}

// start sends requests as soon as there is a connection.
func (s *Session) start(parent context.Context, op proto.OpCode, requests []appender) (<-chan reply, error) {
	ctx, cancel := s.withTimeout(parent)
	defer cancel()
	c, err := s.waitForConnection(ctx)
	if err != nil {
		return nil, s.late(parent, err, ErrNoConnection)
	}
	replies, err := s.post(ctx, c, op, requests...)
	return replies, s.late(parent, err, ErrNoAnswer)
}

// next returns the next reply of a batch. Each has Options.CallTimeout, so that a batch succeeds on a slow server
// wherever single calls would.
func (s *Session) next(parent context.Context, replies <-chan reply) (reply, error) {
	select {
	case r := <-replies: // most have arrived already, and need no timer
		return r, r.err
	default:
	}
	ctx, cancel := s.withTimeout(parent)
	defer cancel()
	r, err := s.await(ctx, replies)
	return r, s.late(parent, err, ErrNoAnswer)
}
