package audit

import (
	"errors"
	"strings"

	"github.com/hquorum/hquorum/internal/zkserver/auth"
	"github.com/hquorum/hquorum/internal/zkserver/commit"
	"github.com/hquorum/hquorum/internal/zkserver/tree"
	"github.com/hquorum/hquorum/shim/store"
	"github.com/hquorum/hquorum/shim/znode"
)

// This file turns writes and their outcomes into entries of the audit log.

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

// Write logs the outcome of a client's write. A multi gets one entry per change, or a single entry if it failed.
func Write(log *Log, r *tree.Request, out *commit.Outcome) {
	if log == nil {
		return
	}
	result := resultOf(out)
	m, ok := r.Op.(tree.Multi)
	if !ok || result == Failure {
		e := entryOf(r.Op)
		if result == Success {
			e.Path = out.Result.Path
		}
		emit(log, r, e, result)
		return
	}
	for i, op := range m.Ops {
		e := entryOf(op)
		if result == Success {
			e.Path = out.Result.Multi[i].Path
		}
		if create, ok := op.(tree.Create); ok && (create.Mode.Sequential() || create.Mode.TTL()) {
			e.Kind = "" // ZooKeeper omits it for these modes in a multi
		}
		emit(log, r, e, result)
	}
}

// Reconfig logs a client's attempt to reconfigure the ensemble, which is always refused.
func Reconfig(log *Log, r *tree.Request) {
	if log != nil {
		emit(log, r, Entry{Operation: "reconfig"}, Failure)
	}
}

// Ended logs the ephemeral znodes that were deleted when this server ended a session.
func Ended(log *Log, id znode.SessionID, out *commit.Outcome) {
	if log == nil || out.Result.Err != nil {
		return
	}
	e := Entry{
		Session:   id,
		User:      log.User(),
		Operation: "ephemeralZNodeDeletionOnSessionCloseOrExpire",
		Result:    resultOf(out),
	}
	switch e.Result {
	case Invoked:
		log.Tell(e)
	case Success:
		for i := range out.Result.Multi {
			e.Path = out.Result.Multi[i].Path
			log.Tell(e)
		}
	case Failure:
	}
}

// emit adds the client and the result to an entry, and logs it. It skips entries without an Operation.
func emit(log *Log, r *tree.Request, e Entry, result Result) {
	if e.Operation == "" {
		return
	}
	e.Session, e.Result = r.Session, result
	e.User, e.IP = identify(r.Identity)
	log.Tell(e)
}

// identify returns the names of a client, and its address.
func identify(who tree.Identity) (users, ip string) {
	id, ok := who.(*auth.Identity)
	if !ok {
		return "", ""
	}
	var names []string
	for _, info := range id.ClientInfos() {
		if strings.TrimSpace(info.ID) != "" {
			names = append(names, info.ID)
		}
		if info.Scheme == "ip" {
			ip = info.ID
		}
	}
	return strings.Join(names, ","), ip
}

func resultOf(out *commit.Outcome) Result {
	switch {
	case errors.Is(out.Err, store.ErrUnknown):
		return Invoked
	case out.Err != nil || out.Result.Err != nil:
		return Failure
	}
	return Success
}

var znodeTypes = map[znode.CreateMode]string{
	znode.ModePersistent:              "persistent",
	znode.ModePersistentSequential:    "persistent_sequential",
	znode.ModeEphemeral:               "ephemeral",
	znode.ModeEphemeralSequential:     "ephemeral_sequential",
	znode.ModeContainer:               "container",
	znode.ModePersistentTTL:           "persistent_with_ttl",
	znode.ModePersistentSequentialTTL: "persistent_sequential_with_ttl",
}

// entryOf returns the entry for op. Its Operation is empty if op is not audited.
func entryOf(op tree.Op) Entry {
	switch op := op.(type) {
	case tree.Create:
		return Entry{Operation: "create", Path: op.Path, Kind: znodeTypes[op.Mode]}
	case tree.Delete:
		return Entry{Operation: "delete", Path: op.Path}
	case tree.DeleteContainer:
		return Entry{Operation: "delete", Path: op.Path}
	case tree.SetData:
		return Entry{Operation: "setData", Path: op.Path}
	case tree.SetACL:
		return Entry{Operation: "setAcl", Path: op.Path, ACL: aclOf(op.ACL)}
	case tree.Multi:
		return Entry{Operation: "multiOperation"}
	}
	return Entry{}
}

// aclOf formats an ACL like ZooKeeper's ZKUtil.aclToString, with no separator between entries.
func aclOf(acl []znode.ACL) string {
	var text strings.Builder
	for _, a := range auth.MaskDigests(acl) {
		text.WriteString(a.ID.Scheme + ":" + a.ID.ID + ":" + a.Perms.String())
	}
	return text.String()
}
