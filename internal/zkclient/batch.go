package zkclient

import (
	"context"
	"slices"

	"github.com/hquorum/hquorum/internal/zk/proto"
	"github.com/hquorum/hquorum/shim/znode"
)

// This file pipelines requests: a batch sends many at once, and then collects their replies. Walk uses batches to
// traverse a tree in few round trips.

// Window is how many requests a batch should have at most. It is half of ZooKeeper's default globalOutstandingLimit,
// beyond which a server throttles its clients.
const Window = 500

// Result is the response to one request of a batch.
type Result[R any] struct {
	Path     znode.Path
	Response R
	Err      error // why the quorum refused this request
}

// Listing holds the names of a znode's children.
type Listing = Result[proto.GetChildren2Response]

// ChildrenOfEach is Children for a batch of znodes. A batch sends all its requests at once, and returns their results
// in the same order. An error from the batch itself means that replies are missing.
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
	replies, err := s.sendBatch(ctx, op, requests)
	if err != nil {
		return nil, err
	}
	for range paths {
		r, err := s.nextReply(ctx, replies)
		if err != nil {
			return nil, err
		}
		result := &results[r.index]
		result.Err = s.decode(r, result.Path, D(&result.Response))
	}
	return results, nil
}

// sendBatch sends requests as soon as there is a connection.
func (s *Session) sendBatch(parent context.Context, op proto.OpCode, requests []appender) (<-chan reply, error) {
	ctx, cancel := s.withTimeout(parent)
	defer cancel()
	c, err := s.waitForConnection(ctx)
	if err != nil {
		return nil, s.late(parent, err, ErrNoConnection)
	}
	replies, err := s.enqueue(ctx, c, op, requests...)
	return replies, s.late(parent, err, ErrNoAnswer)
}

// nextReply returns the next reply of a batch. Each reply gets the full Options.CallTimeout, so that a batch succeeds
// on a slow server wherever single calls would.
func (s *Session) nextReply(parent context.Context, replies <-chan reply) (reply, error) {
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

// Walk calls visit for root and its descendants, parents first and siblings by name, until list or visit fails. It gets
// their children from list, which must return one Listing for each path. Walk passes list only paths from among the
// next Window znodes to be visited, so it is at most that far ahead of visit on each level of the tree.
func Walk(root znode.Path, list func([]znode.Path) ([]Listing, error), visit func(Listing) error) error {
	for todo := []walkEntry{{path: root}}; len(todo) > 0; {
		var err error
		if next := todo[len(todo)-1]; next.listing == nil {
			todo, err = listAhead(todo, list)
		} else {
			todo, err = slices.Delete(todo, len(todo)-1, len(todo)), visit(*next.listing)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// walkEntry is a znode that Walk has not visited yet.
type walkEntry struct {
	path    znode.Path
	listing *Listing // nil until the znode has been listed and its children added as steps
}

// listAhead lists the znodes near the top of the stack todo, and inserts their children.
func listAhead(todo []walkEntry, list func([]znode.Path) ([]Listing, error)) ([]walkEntry, error) {
	rest := max(len(todo)-Window, 0)
	ahead := slices.Clone(todo[rest:])
	var paths []znode.Path
	for _, s := range slices.Backward(ahead) {
		if s.listing == nil {
			paths = append(paths, s.path)
		}
	}
	listings, err := list(paths)
	if err != nil {
		return nil, err
	}
	todo = todo[:rest]
	for _, s := range ahead {
		if s.listing == nil {
			last := len(listings) - 1
			s.listing, listings = &listings[last], listings[:last]
			slices.Sort(s.listing.Response.Children)
			for _, name := range slices.Backward(s.listing.Response.Children) {
				todo = append(todo, walkEntry{path: s.path.Child(name)})
			}
		}
		todo = append(todo, s)
	}
	return todo, nil
}
