package audit

import "github.com/hquorum/hquorum/shim/znode"

// Result is the outcome of an operation (AuditEvent.Result).
type Result string

// The possible results.
const (
	Success Result = "success"
	Failure Result = "failure"
	// Invoked means that the operation was started, and its outcome is unknown.
	Invoked Result = "invoked"
)

// Entry is one line of the log. Empty fields are left out.
type Entry struct {
	// Session is the client's session.
	Session znode.SessionID
	// User holds the names of the client that requested the operation, or Log.User for the server's own operations.
	User string
	// IP is the client's address, without a port.
	IP string
	// Operation is ZooKeeper's name for the operation, such as setData.
	Operation string
	// Path is the znode's path.
	Path znode.Path
	// Kind is the type of znode for a create, such as ephemeral_sequential.
	Kind string
	// ACL is the new ACL for a setAcl, as scheme:id:permissions.
	ACL string
	// Result is the outcome of the operation.
	Result Result
}

// fields returns the entry's fields in the order in which ZooKeeper logs them.
func (e *Entry) fields() [7]field {
	var session string
	if e.Session != 0 {
		session = e.Session.Hex()
	}
	return [...]field{
		{"session", session},
		{"user", e.User},
		{"ip", e.IP},
		{"operation", e.Operation},
		{"znode", string(e.Path)},
		{"znode_type", e.Kind},
		{"acl", e.ACL},
	}
}
