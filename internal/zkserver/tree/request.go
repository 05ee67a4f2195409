package tree

import (
	"slices"

	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/shim/znode"
)

// This file defines a request and its result. The result of a request that has a transaction is derived from that
// transaction, so a server that forwarded the request gets the same result from the log.

// Request is an Op with its sender and its time.
type Request struct {
	// Session is the client's session, and Epoch the session's epoch as the connection knows it. The request
	// fails with ErrSessionMoved if the session's record has another epoch, and with ErrSessionExpired if
	// there is no record.
	Session znode.SessionID
	Epoch   int64
	// From is the client's address, host:port, for record.Arrival and
	// record.Departure; empty if it is not known.
	From string
	// Identity may be nil if the request is Internal.
	Identity Identity
	// Now is the time of the request in milliseconds since the Unix epoch.
	Now int64
	Op  Op
	// Internal marks a request of the server itself, for which neither session nor permissions are checked.
	Internal bool
	// ForwardedBy names the server that forwarded the request to this one, if any.
	ForwardedBy record.Forwarder
}

// Result is the answer to a request.
type Result struct {
	// Err is nil or one of this package's errors. For a Multi it is the error of the op that failed.
	// ZooKeeper answers such a Multi with code 0 and the codes of the elements of Multi, unless Multi is nil.
	Err error
	// Op is the request's op. Within a Multi, a Create has the Kind as which it was interpreted.
	Op Op
	// Path is the op's path, or the path that a sequential Create produced.
	Path znode.Path
	// Stat is the znode's stat after a Create, SetData or SetACL.
	Stat znode.Stat
	// Multi has one Result for each op of a Multi. If an op failed, the earlier ones have no Err although
	// they changed nothing, and the later ones have ErrRuntimeInconsistency. After a CloseSession or a
	// DeleteEphemerals, Multi has the Path of each deleted ephemeral znode.
	Multi []Result
	// Epoch is the session's epoch after an OpenSession or a MoveSession.
	Epoch int64
	// Logged says that the request has a transaction, and the Result is not complete yet.
	Logged bool
}

// Answer returns the Result of a request for op whose transaction is t. nodes[i] is the znode after
// t.Changes[i], or nil if that change leaves no znode.
func Answer(op Op, t *record.Txn, nodes []*Node) Result {
	if t.Error != 0 {
		var errs []error
		for _, code := range t.Errors {
			errs = append(errs, errorOf(code))
		}
		return resultOf(op, errs, errorOf(t.Error))
	}
	r, done := resultOf(op, nil, nil), pendingChanges{t.Changes, nodes}
	switch op.(type) {
	case Multi:
		for i := range r.Multi {
			done.answer(&r.Multi[i])
		}
	case CloseSession, DeleteEphemerals:
		for i := range t.Changes {
			if c := &t.Changes[i]; c.Kind == record.ZnodeDeleted {
				r.Multi = append(r.Multi, Result{Path: c.Path})
			}
		}
	default:
		done.answer(&r)
	}
	return r
}

// pendingChanges holds the changes that have not been matched to an op yet.
type pendingChanges struct {
	changes []record.Change
	nodes   []*Node
}

// answer completes the Result of an op from the change that the op made, if any.
func (d *pendingChanges) answer(r *Result) {
	if _, checks := r.Op.(Check); checks {
		return
	}
	for len(d.changes) > 0 {
		c, n := &d.changes[0], d.nodes[0]
		d.changes, d.nodes = d.changes[1:], d.nodes[1:]
		switch c.Kind {
		case record.ZnodeCreated, record.ZnodeDeleted, record.DataSet, record.ACLSet:
			if r.Path = c.Path; n != nil {
				r.Stat = n.Stat()
			}
			return
		case record.SessionSet:
			r.Epoch = c.Session.Epoch
			return
		case record.SessionEnded, record.ArrivalSet, record.DepartureSet, record.DepartureForgotten:
		}
	}
}

// resultOf returns the Result of an op that changed nothing, or whose changes are filled in later.
func resultOf(op Op, errs []error, err error) Result {
	r := Result{Op: op, Err: err, Path: pathOf(op)}
	m, ok := op.(Multi)
	if !ok || err != nil && errs == nil {
		return r
	}
	r.Multi = make([]Result, len(m.Ops))
	for i, op := range m.Ops {
		r.Multi[i] = Result{Op: inMulti(op), Path: pathOf(op)}
		if i < len(errs) {
			r.Multi[i].Err = errs[i]
		}
	}
	return r
}

// Refused returns the Result of an op that is refused with err. For a Multi, at is the index of the refused op.
func Refused(op Op, at int, err error) Result {
	if m, ok := op.(Multi); ok {
		return resultOf(op, m.opErrors(at, err), err)
	}
	return resultOf(op, nil, err)
}

func pathOf(op Op) znode.Path {
	switch op := op.(type) {
	case Create:
		return op.Path
	case Delete:
		return op.Path
	case DeleteContainer:
		return op.Path
	case SetData:
		return op.Path
	case SetACL:
		return op.Path
	case Check:
		return op.Path
	}
	return ""
}

// codes lists the errors by their codes in the log, which start at 1. Add new errors at the end.
var codes = []error{
	ErrTooLarge, ErrNoNode, ErrNodeExists, ErrNotEmpty, ErrNoAuth, ErrBadVersion, ErrBadArguments,
	ErrInvalidACL, ErrNoChildrenForEphemerals, ErrSessionExpired, ErrSessionMoved, ErrRuntimeInconsistency,
	ErrUnimplemented, ErrSessionExists, ErrQuotaExceeded,
}

func codeOf(err error) byte {
	if err == nil {
		return 0
	}
	return byte(max(slices.Index(codes, err), 0) + 1)
}

// errorOf returns the error for a code. An unknown code becomes ErrUnimplemented, which no client retries.
func errorOf(code byte) error {
	switch {
	case code == 0:
		return nil
	case int(code) > len(codes):
		return ErrUnimplemented
	}
	return codes[code-1]
}
