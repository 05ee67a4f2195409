package election

import (
	"errors"

	"github.com/hquorum/hquorum/internal/hbase/detect"
)

// The reasons why a term ends, as errors.Is finds them in Term.Reason.
var (
	// ErrResigned: Resign or Close was called.
	ErrResigned = errors.New("resigned")
	// ErrDeposed: somebody else deleted the znode.
	ErrDeposed = errors.New("the znode was deleted by another client")
	// ErrSession: the session has ended, and the znode with it. It wraps why.
	ErrSession = errors.New("the session has ended")
	// ErrDoubt: the quorum was not heard of for so long that it may soon give the
	// office to another.
	ErrDoubt = errors.New("the quorum is unreachable")
	// ErrHBase means that Options.Parent is empty, and that HBase's Java servers use "/hbase", or have used it.
	// Campaign returns it, too.
	ErrHBase = detect.ErrHBase
)

// The other errors, as errors.Is finds them.
var (
	// ErrNoLeader: no master is active.
	ErrNoLeader = errors.New("no master is active")
	// ErrNoFence: there is no etcd to fence with (Options.Etcd).
	ErrNoFence = errors.New("no fence without etcd")
	// ErrForeignEtcd: Options.Etcd does not hold what the quorum shows, below
	// Options.Prefix.
	ErrForeignEtcd = errors.New("this etcd is not the one that the quorum uses")
	// ErrBusy: the Election campaigns, or is in office, already.
	ErrBusy = errors.New("the candidate is already campaigning, or is the active master")
	// ErrClosed: Close was called.
	ErrClosed = errors.New("the election was closed")
	// ErrOptions: New cannot use its Options.
	ErrOptions = errors.New("bad options")
)
