package zkclient

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/hquorum/hquorum/internal/zk/jute"
	"github.com/hquorum/hquorum/internal/zk/proto"
	"github.com/hquorum/hquorum/shim/znode"
)

// withTimeout bounds ctx by Options.CallTimeout.
func (s *Session) withTimeout(ctx context.Context) (context.Context, context.CancelFunc) {
	if s.o.CallTimeout == 0 {
		return context.WithCancel(ctx)
	}
	return context.WithTimeout(ctx, s.o.CallTimeout)
}

// call sends a request as soon as there is a connection, and decodes the reply into
// response unless that is nil.
func (s *Session) call(parent context.Context, op proto.OpCode, path znode.Path, request appender, response decoder) error {
	ctx, cancel := s.withTimeout(parent)
	defer cancel()
	c, err := s.waitForConnection(ctx)
	if err != nil {
		return s.late(parent, err, ErrNoConnection)
	}
	r, err := s.send(ctx, c, op, request)
	if err != nil {
		return s.late(parent, err, ErrNoAnswer)
	}
	return s.decode(r, path, response)
}

// late replaces err with what if Options.CallTimeout has passed, and not the deadline of the caller's ctx.
func (s *Session) late(ctx context.Context, err, what error) error {
	if errors.Is(err, context.DeadlineExceeded) && ctx.Err() == nil {
		return fmt.Errorf("%w within %v", what, s.o.CallTimeout)
	}
	return err
}

// decode returns the error of a reply about path, or decodes its body into response unless that is nil.
func (s *Session) decode(r reply, path znode.Path, response decoder) error {
	switch r.code {
	case proto.OK:
	case proto.SessionExpired:
		s.end(ErrExpired)
		return ErrExpired
	case proto.SessionMoved: // to another connection of this session
		return ErrConnectionLoss
	default:
		return &Error{r.code, path}
	}
	if response == nil {
		return nil
	}
	cursor := jute.NewCursor(r.body)
	response.Decode(&cursor)
	return cursor.Err()
}

// Create makes a znode, with a time to live in milliseconds if its mode has one. It
// returns the path, which of a sequential znode ends in its number.
func (s *Session) Create(ctx context.Context, p znode.Path, data []byte, acl []znode.ACL, mode znode.CreateMode, ttl int64) (znode.Path, error) {
	request := proto.CreateRequest{Path: p, Data: data, ACL: acl, Mode: mode}
	var err error
	var made proto.Create2Response // of the three others too; create answers only a path
	switch {
	case mode.TTL():
		err = s.call(ctx, proto.OpCreateTTL, p, proto.CreateTTLRequest{CreateRequest: request, TTL: ttl}, &made)
	case mode == znode.ModeContainer:
		err = s.call(ctx, proto.OpCreateContainer, p, request, &made)
	default:
		var plain proto.CreateResponse
		err = s.call(ctx, proto.OpCreate, p, request, &plain)
		made.Path = plain.Path
	}
	return made.Path, err
}

// Delete deletes a znode that has this version; -1 is any.
func (s *Session) Delete(ctx context.Context, p znode.Path, version int32) error {
	return s.call(ctx, proto.OpDelete, p, proto.DeleteRequest{Path: p, Version: version}, nil)
}

// DeleteAll deletes znodes in this order, all of them or none.
func (s *Session) DeleteAll(ctx context.Context, paths []znode.Path) error {
	var request proto.MultiRequest
	for _, p := range paths {
		request.Ops = append(request.Ops, proto.MultiOp{Type: proto.OpDelete, Request: proto.DeleteRequest{Path: p, Version: -1}})
	}
	var response proto.MultiResponse
	if err := s.call(ctx, proto.OpMulti, "", request, &response); err != nil {
		return err
	}
	for i, r := range response.Results {
		if r.Err != proto.OK && r.Err != proto.RuntimeInconsistency && i < len(paths) { // the latter: another one failed
			return &Error{r.Err, paths[i]}
		}
	}
	return nil
}

// Exists gives a znode's Stat. With watch the next creation, change or deletion is
// told, also where there is no such znode, which is NoNode.
func (s *Session) Exists(ctx context.Context, p znode.Path, watch bool) (znode.Stat, error) {
	var r proto.StatResponse
	err := s.call(ctx, proto.OpExists, p, proto.ExistsRequest{Path: p, Watch: watch}, &r)
	return r.Stat, err
}

// Get reads a znode; null data are nil.
func (s *Session) Get(ctx context.Context, p znode.Path, watch bool) ([]byte, znode.Stat, error) {
	var r proto.GetDataResponse
	err := s.call(ctx, proto.OpGetData, p, proto.GetDataRequest{Path: p, Watch: watch}, &r)
	return r.Data, r.Stat, err
}

// Children lists the names of a znode's children, in no order.
func (s *Session) Children(ctx context.Context, p znode.Path, watch bool) ([]string, znode.Stat, error) {
	var r proto.GetChildren2Response
	err := s.call(ctx, proto.OpGetChildren2, p, proto.GetChildrenRequest{Path: p, Watch: watch}, &r)
	return r.Children, r.Stat, err
}

// Set replaces the data of a znode that has this version; -1 is any.
func (s *Session) Set(ctx context.Context, p znode.Path, data []byte, version int32) (znode.Stat, error) {
	var r proto.StatResponse
	err := s.call(ctx, proto.OpSetData, p, proto.SetDataRequest{Path: p, Data: data, Version: version}, &r)
	return r.Stat, err
}

// ACL reads a znode's ACL.
func (s *Session) ACL(ctx context.Context, p znode.Path) ([]znode.ACL, znode.Stat, error) {
	var r proto.GetACLResponse
	if !s.Zetcd() {
		err := s.call(ctx, proto.OpGetACL, p, proto.GetACLRequest{Path: p}, &r)
		if !s.detectZetcd(err, proto.APIError) {
			return r.ACL, r.Stat, err
		}
	}
	stat, err := s.Exists(ctx, p, false)
	return slices.Clone(znode.OpenACL), stat, err
}

// SetACL replaces the ACL of a znode whose ACL has this version; -1 is any.
func (s *Session) SetACL(ctx context.Context, p znode.Path, acl []znode.ACL, version int32) (znode.Stat, error) {
	var r proto.StatResponse
	err := s.call(ctx, proto.OpSetACL, p, proto.SetACLRequest{Path: p, ACL: acl, Version: version}, &r)
	return r.Stat, err
}

// Sync waits until the server has seen all that was written anywhere before.
func (s *Session) Sync(ctx context.Context, p znode.Path) error {
	err := s.call(ctx, proto.OpSync, p, proto.SyncRequest{Path: p}, &proto.SyncResponse{})
	if s.detectZetcd(err, proto.NoNode) {
		return nil
	}
	return err
}

// WhoAmI lists the session's identities.
func (s *Session) WhoAmI(ctx context.Context) ([]znode.ID, error) {
	var r proto.WhoAmIResponse
	err := s.call(ctx, proto.OpWhoAmI, "", nil, &r)
	return r.Clients, err
}

// Ephemerals lists the session's ephemeral znodes whose paths start with prefix.
func (s *Session) Ephemerals(ctx context.Context, prefix znode.Path) ([]znode.Path, error) {
	var r proto.GetEphemeralsResponse
	err := s.call(ctx, proto.OpGetEphemerals, prefix, proto.GetEphemeralsRequest{Prefix: prefix}, &r)
	return r.Ephemerals, err
}

// Descendants counts the znodes below one.
func (s *Session) Descendants(ctx context.Context, p znode.Path) (int32, error) {
	var r proto.GetAllChildrenNumberResponse
	err := s.call(ctx, proto.OpGetAllChildrenNumber, p, proto.GetAllChildrenNumberRequest{Path: p}, &r)
	return r.Total, err
}
