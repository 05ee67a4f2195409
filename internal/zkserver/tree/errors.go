package tree

// Error is the reason why a request fails.
type Error struct {
	// Code is ZooKeeper's error code (class KeeperException.Code).
	Code int32
	text string
}

// Error implements error.
func (e *Error) Error() string { return e.text }

func newError(code int32, text string) error { return &Error{code, text} }

// The errors of a request.
var (
	ErrNoNode                  = newError(-101, "no such znode")
	ErrNodeExists              = newError(-110, "znode exists")
	ErrNotEmpty                = newError(-111, "znode has children")
	ErrNoAuth                  = newError(-102, "not authorized")
	ErrBadVersion              = newError(-103, "version does not match")
	ErrBadArguments            = newError(-8, "bad arguments")
	ErrInvalidACL              = newError(-114, "invalid ACL")
	ErrNoChildrenForEphemerals = newError(-108, "an ephemeral znode cannot have children")
	// ErrSessionExpired means that the session has no record, or is ending.
	ErrSessionExpired = newError(-112, "session expired")
	// ErrSessionMoved means that the session belongs to a newer connection. The connection that sent the
	// request must be closed without a reply.
	ErrSessionMoved = newError(-118, "session moved")
	// ErrRuntimeInconsistency is the error of the ops that follow the failed op of a multi.
	ErrRuntimeInconsistency = newError(-2, "skipped, an earlier op of the multi failed")
	// ErrUnimplemented means that TTL znodes are disabled, or that a multi contains an unsupported op.
	ErrUnimplemented = newError(-6, "unimplemented")
	// ErrQuotaExceeded means that the request would exceed the quota that applies to its path.
	ErrQuotaExceeded = newError(-125, "quota exceeded")
	// ErrTooLarge means that the request alone exceeds the size of a transaction. ZooKeeper has no such
	// limit. The code is BADARGUMENTS, so that no client retries. SYSTEMERROR would make HBase's servers
	// abort.
	ErrTooLarge = newError(-8, "request exceeds what a transaction may hold")
	// ErrSessionExists means that the id in an OpenSession is in use. No client ever receives it.
	ErrSessionExists = newError(-1, "session exists")
)
