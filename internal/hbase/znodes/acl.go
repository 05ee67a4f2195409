package znodes

import (
	"slices"
	"strings"

	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/hbase/codec"
	"github.com/hquorum/hquorum/internal/hbase/pb"
)

// Permissions is AccessControl.proto's UsersAndPermissions: the data of
// acl/TABLE, acl/@NAMESPACE and acl/hbase:acl (global), 1.x to 3.x with the
// AccessController (ZKPermissionWatcher, PermissionStorage).
type Permissions struct {
	Users   []UserPermissions `json:"users"`
	Unknown payload.Bytes     `json:"unknown,omitempty"`
}

// UserPermissions are one user's, or a group's, whose name starts with '@'.
type UserPermissions struct {
	User    string        `json:"user"`
	Grants  []Grant       `json:"grants"`
	Unknown payload.Bytes `json:"unknown,omitempty"`
}

// Grant is Permission with the one of GlobalPermission, NamespacePermission and
// TablePermission that its scope names.
type Grant struct {
	Scope     GrantScope `json:"scope"`
	Namespace string     `json:"namespace,omitempty"`
	// Table is the zero value, Family and Qualifier are empty, where the
	// grant does not name them.
	Table     payload.TableName `json:"table,omitzero"`
	Family    string            `json:"family,omitempty"`
	Qualifier string            `json:"qualifier,omitempty"`
	Actions   []Action          `json:"actions"`
	Unknown   payload.Bytes     `json:"unknown,omitempty"`
}

// DecodePermissions reads a body. HBase makes the znode empty, then fills it.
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
		Table: tableName(table.GetTableName()), Family: string(table.GetFamily()), Qualifier: string(table.GetQualifier()),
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

// letters gives the actions as HBase's shell does: RWXCA.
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

// GrantScope is Permission.Type; unlisted numbers stay as they are.
type GrantScope int32

// The scopes.
const (
	GrantGlobal GrantScope = 1 + iota
	GrantNamespace
	GrantTable
)

var grantScopeNames = []string{1: "Global", 2: "Namespace", 3: "Table"}

func (s GrantScope) String() string { return codec.EnumName(grantScopeNames, int32(s)) }

// MarshalText gives the name.
func (s GrantScope) MarshalText() ([]byte, error) { return []byte(s.String()), nil }

// Action is Permission.Action; unlisted numbers stay as they are.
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

// MarshalText gives the name.
func (a Action) MarshalText() ([]byte, error) { return []byte(a.String()), nil }
