package zkcli

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/hquorum/hquorum/internal/hbase/guard"
	"github.com/hquorum/hquorum/internal/zk/proto"
	"github.com/hquorum/hquorum/internal/zkclient"
	"github.com/hquorum/hquorum/shim/znode"
)

// errorTexts holds two texts for each error code: zkCli's message, and our advice.
var errorTexts = map[proto.Code][2]string{
	proto.NoNode:                       {"Node does not exist: ", "`ls` of its parent shows what exists"},
	proto.NodeExists:                   {"Node already exists: ", "`set` changes its data"},
	proto.NotEmpty:                     {"Node not empty: ", "`deleteall` also deletes its children"},
	proto.NoChildrenForEphemerals:      {"Ephemerals cannot have children: ", "create the parent without -e"},
	proto.NoAuth:                       {"Insufficient permission : ", "`getAcl` shows who has access, `whoami` who you are, and `addauth` (or --zk-auth, --zk-sasl-user, --zk-cert) logs you in; with --guard, hquorum refuses writes that break HBase"},
	proto.BadVersion:                   {"version No is not valid : ", "it was changed by somebody else; `stat` shows its version"},
	proto.InvalidACL:                   {"Acl is not valid : ", "an ACL is scheme:id:perms,… such as world:anyone:r, and auth: needs an addauth before"},
	proto.BadArguments:                 {"Arguments are not valid : ", "the server does not allow this for such a znode"},
	proto.NotReadOnly:                  {"Not a read-only call: ", "this server takes no writes at the moment"},
	proto.QuotaExceeded:                {"Quota has exceeded : ", "`listquota` shows the limit, `setquota` changes it"},
	proto.NoWatcher:                    {"No such watcher for ", "it has fired, or was never set in this session"},
	proto.Unimplemented:                {"Unimplemented for ", "this server does not support it, or only with extendedTypesEnabled"},
	proto.AuthFailed:                   {"Authentication failed ", "the server does not take this scheme or these credentials"},
	proto.EphemeralOnLocalSession:      {"Unable to create ephemeral node on a local session ", "the server keeps this session to itself (localSessionsEnabled)"},
	proto.SessionClosedRequireSASLAuth: {"Session closed because SASL is required ", loginAdvice},
}

const loginAdvice = "this server requires a login (enforce.auth.schemes): use --zk-sasl-user, --zk-cert or --zk-auth"

// explain turns an error from the quorum into one with zkCli's message and our advice.
func explain(err error) error {
	var refused *zkclient.Error
	var already *rewordedError
	switch {
	case errors.As(err, &already):
	case errors.As(err, &refused):
		if w, ok := errorTexts[refused.Code]; ok {
			return &rewordedError{strings.TrimRight(w[0]+string(refused.Path), " ") + "; " + w[1], err}
		}
		return fmt.Errorf("the quorum refused the request: %w", err)
	case errors.Is(err, zkclient.ErrExpired):
		return fmt.Errorf("%w; `connect` opens another", err)
	case errors.Is(err, zkclient.ErrNoConnection):
		return fmt.Errorf("%w (--timeout); nothing was sent; still connecting", err)
	case errors.Is(err, zkclient.ErrNoAnswer):
		return fmt.Errorf("%w (--timeout); the request may or may not have succeeded", err)
	}
	return err
}

// largeRequestBytes is the size above which a server may close the connection. It is a little less than the default of
// jute.maxbuffer.
const largeRequestBytes = 1<<20 - 1<<10

// explainRefusal adds the likely cause to an error. For a lost connection that is the size of a large request, and for
// a refusal by the guard it is the guard. To a permission error it adds the client's identities, if the server reports
// them.
func (c *call) explainRefusal(ctx context.Context, err error) error {
	if size := len(strings.Join(c.args, "")); size > largeRequestBytes && errors.Is(err, zkclient.ErrConnectionLoss) {
		return fmt.Errorf("%w; the request has %d bytes, and servers refuse requests longer than their jute.maxbuffer (--jute-maxbuffer), which is 1048575 by default", err, size)
	}
	if other := c.explainGuard(ctx, err); other != nil {
		return other
	}
	if !errors.Is(err, proto.NoAuth) || c.Session == nil {
		return err
	}
	ids, unknown := c.WhoAmI(ctx)
	if unknown != nil {
		return err
	}
	var names []string
	for _, id := range ids {
		names = append(names, named(id.Scheme+":"+id.ID))
	}
	if len(names) == 0 {
		names = []string{"anonymous"}
	}
	return &rewordedError{err.Error() + "; you are " + strings.Join(names, " and "), err}
}

// rewordedError wraps an error and replaces its text.
type rewordedError struct {
	text  string
	cause error
}

func (t *rewordedError) Error() string { return t.text }
func (t *rewordedError) Unwrap() error { return t.cause }

// These texts explain the guard's refusals, which arrive with error codes that normally mean something else.
const (
	guardLiveServerText = "; hquorum's guard (--guard) refuses it, not the ACL: the server that created this znode " +
		"is alive. Stop that server to remove the znode; the super user can still delete it"
	guardBadDataText = "; HBase could not read this data, so hquorum's guard (--guard) refuses it. " +
		"The server's log says what is wrong; the super user can still write it"
)

// explainGuard rewords err, which explain has already processed, if the guard has caused it. Otherwise it returns nil.
func (c *call) explainGuard(ctx context.Context, err error) error {
	var refused *zkclient.Error
	if c.Session == nil || !errors.As(err, &refused) || !isGuarded(refused.Path) {
		return nil
	}
	why := guardBadDataText
	switch refused.Code {
	case proto.BadArguments:
	case proto.NoAuth:
		if !c.worldCanDelete(ctx, refused.Path.Parent()) {
			return nil
		}
		why = guardLiveServerText
	default:
		return nil
	}
	text := strings.Replace(err.Error(), explain(refused).Error(), "Refused : "+string(refused.Path)+why, 1)
	return &rewordedError{text, err}
}

// worldCanDelete reports whether the ACL of parent lets everybody delete its children.
func (c *call) worldCanDelete(ctx context.Context, parent znode.Path) bool {
	acl, _, err := c.ACL(ctx, parent)
	return err == nil && slices.ContainsFunc(acl, func(a znode.ACL) bool { return a.ID.Scheme == "world" && a.Perms&znode.Delete != 0 })
}

// isGuarded reports whether the guard would check writes to p, for any parent znode of its cluster.
func isGuarded(p znode.Path) bool {
	return slices.ContainsFunc([]znode.Path{p.Parent(), p.Parent().Parent()}, func(parent znode.Path) bool {
		policy, err := guard.New(string(parent))
		return err == nil && policy.Concerns(string(p))
	})
}
