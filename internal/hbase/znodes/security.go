package znodes

import (
	"fmt"
	"slices"
	"strings"

	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/hbase/codec"
	"github.com/hquorum/hquorum/internal/hbase/pb"
)

// This file decodes the znodes of the AccessController and the VisibilityController.

// Permissions is AccessControl.proto's UsersAndPermissions: the data of
// acl/TABLE, acl/@NAMESPACE and acl/hbase:acl (global), 1.x to 3.x with the
// AccessController (ZKPermissionWatcher, PermissionStorage).
type Permissions struct {
	Users   []UserPermissions `json:"users"`
	Unknown payload.Bytes     `json:"unknown,omitempty"`
}

// UserPermissions are the permissions of one user, or of a group if the name starts with '@'.
type UserPermissions struct {
	User    string        `json:"user"`
	Grants  []Grant       `json:"grants"`
	Unknown payload.Bytes `json:"unknown,omitempty"`
}

// Grant is a Permission, merged with its GlobalPermission, NamespacePermission or TablePermission, depending on the
// scope.
type Grant struct {
	Scope     GrantScope `json:"scope"`
	Namespace string     `json:"namespace,omitempty"`
	// Table, Family and Qualifier are zero values if the grant does not name them.
	Table     payload.TableName `json:"table,omitzero"`
	Family    string            `json:"family,omitempty"`
	Qualifier string            `json:"qualifier,omitempty"`
	Actions   []Action          `json:"actions"`
	Unknown   payload.Bytes     `json:"unknown,omitempty"`
}

// DecodePermissions decodes the body of such a znode. HBase creates it empty, and fills it later.
func DecodePermissions(body []byte) (Permissions, payload.Form, error) {
	return decodeFilled(body, func(p *pb.UsersAndPermissions) Permissions {
		return Permissions{codec.Each(p.UserPermissions, userPermissions), codec.Unknown(p)}
	})
}

func userPermissions(p *pb.UserPermissions) UserPermissions {
	return UserPermissions{string(p.User), codec.Each(p.Permissions, grant), codec.Unknown(p)}
}

func grant(p *pb.Permission) Grant {
	global, namespace, table := p.GetGlobalPermission(), p.GetNamespacePermission(), p.GetTablePermission()
	return Grant{
		Scope: GrantScope(p.GetType()), Namespace: string(namespace.GetNamespaceName()),
		Table: tableName(table.GetTableName()), Family: string(table.GetFamily()),
		Qualifier: string(table.GetQualifier()),
		Actions: codec.Each(slices.Concat(global.GetAction(), namespace.GetAction(), table.GetAction()),
			func(a int32) Action { return Action(a) }),
		Unknown: codec.Unknown(p),
	}
}

// Summary implements Message.
func (p Permissions) Summary() string {
	if len(p.Users) == 0 {
		return "nobody"
	}
	return codec.List(p.Users, func(u UserPermissions) string {
		return u.User + " " + codec.List(u.Grants, Grant.letters)
	})
}

// letters formats the actions as HBase's shell does: RWXCA.
func (g Grant) letters() string {
	const letters = "RWXCA"
	var s strings.Builder
	for _, a := range g.Actions {
		if a >= 0 && int(a) < len(letters) {
			s.WriteByte(letters[a])
		} else {
			s.WriteString("(" + a.String() + ")")
		}
	}
	return s.String()
}

// GrantScope is Permission.Type. Unknown values are kept as numbers.
type GrantScope int32

// The scopes.
const (
	GrantGlobal GrantScope = 1 + iota
	GrantNamespace
	GrantTable
)

var grantScopeNames = []string{1: "Global", 2: "Namespace", 3: "Table"}

func (s GrantScope) String() string { return codec.EnumName(grantScopeNames, int32(s)) }

// MarshalText returns the name.
func (s GrantScope) MarshalText() ([]byte, error) { return []byte(s.String()), nil }

// Action is Permission.Action. Unknown values are kept as numbers.
type Action int32

// The actions.
const (
	ActionRead Action = iota
	ActionWrite
	ActionExec
	ActionCreate
	ActionAdmin
)

var actionNames = []string{"READ", "WRITE", "EXEC", "CREATE", "ADMIN"}

func (a Action) String() string { return codec.EnumName(actionNames, int32(a)) }

// MarshalText returns the name.
func (a Action) MarshalText() ([]byte, error) { return []byte(a.String()), nil }

// VisibilityLabels is VisibilityLabels.proto's VisibilityLabelsRequest: the
// data of visibility/labels, 1.x to 3.x with the VisibilityController.
type VisibilityLabels struct {
	Labels  []Label       `json:"labels"`
	Unknown payload.Bytes `json:"unknown,omitempty"`
}

// Label is VisibilityLabel. Users' authorizations name it by its ordinal.
type Label struct {
	Label   string `json:"label"`
	Ordinal uint32 `json:"ordinal"`
}

// DecodeVisibilityLabels decodes the body of such a znode. HBase creates it empty, and fills it later.
func DecodeVisibilityLabels(body []byte) (VisibilityLabels, payload.Form, error) {
	return decodeFilled(body, func(p *pb.VisibilityLabelsRequest) VisibilityLabels {
		return VisibilityLabels{codec.Each(p.VisLabel, label), codec.Unknown(p)}
	})
}

func label(p *pb.VisibilityLabel) Label { return Label{string(p.Label), p.GetOrdinal()} }

// Summary implements Message.
func (v VisibilityLabels) Summary() string {
	if len(v.Labels) == 0 {
		return "none"
	}
	return codec.List(v.Labels, func(l Label) string { return l.Label })
}

// Authorizations is MultiUserAuthorizations: the data of visibility/user_auths.
type Authorizations struct {
	Users   []UserAuthorizations `json:"users"`
	Unknown payload.Bytes        `json:"unknown,omitempty"`
}

// UserAuthorizations are the ordinals of the labels that one user may see.
type UserAuthorizations struct {
	User   string   `json:"user"`
	Labels []uint32 `json:"labels"`
}

// DecodeAuthorizations decodes the body of such a znode. HBase creates it empty, and fills it later.
func DecodeAuthorizations(body []byte) (Authorizations, payload.Form, error) {
	return decodeFilled(body, func(p *pb.MultiUserAuthorizations) Authorizations {
		return Authorizations{codec.Each(p.UserAuths, userAuthorizations), codec.Unknown(p)}
	})
}

func userAuthorizations(p *pb.UserAuthorizations) UserAuthorizations {
	return UserAuthorizations{string(p.User), p.Auth}
}

// Summary implements Message.
func (a Authorizations) Summary() string {
	if len(a.Users) == 0 {
		return "none"
	}
	return codec.List(a.Users, func(u UserAuthorizations) string { return fmt.Sprintf("%s %d", u.User, u.Labels) })
}
