// Package gozk helps packages whose interface uses the types and errors of github.com/go-zookeeper/zk. It
// translates a quorum's errors into that library's, and creates and watches znodes in its terms.
package zkclient

import (
	"errors"

	"github.com/go-zookeeper/zk"

	"github.com/hquorum/hquorum/internal/zk/proto"
)

// libraryErrors maps the codes of refused requests, which have changed nothing, to the library's errors.
var libraryErrors = map[proto.Code]error{
	proto.BadArguments:            zk.ErrBadArguments,
	proto.NoNode:                  zk.ErrNoNode,
	proto.NoAuth:                  zk.ErrNoAuth,
	proto.BadVersion:              zk.ErrBadVersion,
	proto.NoChildrenForEphemerals: zk.ErrNoChildrenForEphemerals,
	proto.NodeExists:              zk.ErrNodeExists,
	proto.NotEmpty:                zk.ErrNotEmpty,
	proto.InvalidACL:              zk.ErrInvalidACL,
	proto.AuthFailed:              zk.ErrAuthFailed,
}

// ToGoZK translates a Error into the library's equivalent. If there is none, it returns err.
func ToGoZK(err error) error {
	var refused *Error
	if errors.As(err, &refused) {
		if answer, ok := libraryErrors[refused.Code]; ok {
			return answer
		}
	}
	return err
}
