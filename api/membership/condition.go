package membership

// Condition describes whether a member works and, if not, why.
type Condition struct {
	State State
	Causes
}

// State describes whether a member serves its clients.
type State int

// The states of a member.
const (
	Serving State = iota // it reports that it serves; it may still have Causes
	Slow                 // it leaves its clients to faster members
	Away                 // it answers, but is not known to serve
	Hung                 // it answers, but its view of the quorum may date from before the hang
	Down                 // it does not answer
)

// Causes is a set of things that are wrong with a member.
type Causes uint32

// A member reports these itself. Other releases read their values, so add new ones at the end.
const (
	Suspended   Causes = 1 << iota // it has disconnected its clients
	Unproven                       // it has not shown that it has the leader's tree
	Aside                          // it has stepped aside
	NoLease                        // it cannot get a lease from a full etcd, but is as sound as the others
	Full                           // etcd refuses writes because of its quota
	NoPort                         // it has no client port
	BadDisk                        // a disk is slow, fails or is full
	DiskFull                       // a disk has no space left
	Unready                        // `hquorum health` fails
	Unexplained                    // Unready, but not because of its storage or its client port
	Standby                        // Unready while a ZooKeeper serves the tree
)

// The server that evaluates a member detects these.
const (
	Unheard        Causes = 1 << (31 - iota) // it has not reported whether it serves
	MissedRound                              // it has not reported in the last round
	Stale                                    // its last report no longer holds
	TooOld                                   // its release cannot run beside this one
	Waits                                    // it stalls so long that a leader would lose its followers
	DatabaseLocked                           // it waits for much longer than the flushes of a commit would explain
	DiskHangs
	DatabaseHangs
)

// Has reports whether c has any of the given causes.
func (c Causes) Has(some Causes) bool { return c&some != 0 }

// If returns c if holds is true, and the empty set otherwise.
func (c Causes) If(holds bool) Causes {
	if holds {
		return c
	}
	return 0
}
