package doctor

import "time"

// Thresholds say when something is an anomaly.
type Thresholds struct {
	// Recent is for how long something that happened once is shown: a deletion, a
	// mass expiry, a dead master that came back (M5, R2, R5, Z1). IDChanged is the
	// same for another cluster id (T5).
	Recent, IDChanged time.Duration

	// NoMaster is how long a cluster may be up without a master (M2): longer than
	// a takeover by a backup that waits, shorter than a restart by hand.
	NoMaster time.Duration
	// NoOwner is how long the owner's session may be missing from the quorum's
	// list, which is asked for now and then only (M3).
	NoOwner time.Duration
	// Elections within ElectionsWithin are flapping (M6).
	Elections       int
	ElectionsWithin time.Duration
	// StaleBackup is how long a master in office may be among the backups (M7):
	// HBase deletes that znode right after the election.
	StaleBackup time.Duration

	// MassShare of the region servers, but two, or MassCount of them, that expire
	// within one session timeout are a mass expiry (R5).
	MassShare float64
	MassCount int
	// NearExpiry is the share of its timeout for which a session may be silent (R6):
	// clients ping after a third.
	NearExpiry float64
	// ShortTimeout is the shortest timeout that HBase's pauses live with (R7).
	ShortTimeout time.Duration
	// LongestTimeout is how long a dead process may be listed where its session is not told
	// (R1, M7).
	LongestTimeout time.Duration
	// NoServers is how long a cluster may be up without a region server (R8).
	NoServers time.Duration

	// NotReady is how long an active master may initialize (A1). If it makes progress, it may take until Starting.
	NotReady time.Duration
	// Transition is how long a region may be in transition (A2), as in hbase.metrics.rit.stuck.warning.threshold.
	Transition time.Duration

	// Starting is how long hbase:meta may take to be assigned when the cluster starts (T1, T2).
	Starting time.Duration
	// MetaOnDead is how long hbase:meta may be on a dead server (T1), MetaNotOpen
	// how long it may not be open (T2), ReplicaGap how long a number of a replica
	// may be missing (T3), TableTurning how long a table may be on its way (T4).
	MetaOnDead, MetaNotOpen, ReplicaGap, TableTurning time.Duration
	// DrainingDead is how long a dead server may be marked as draining (D1).
	DrainingDead time.Duration

	// SplitTask is how long a task may be without progress (S1), Barrier likewise a
	// snapshot or flush (S2), DeadWorker how long either may wait for a dead server.
	SplitTask, Barrier, DeadWorker time.Duration
	// Rescans is how many wake-up znodes may lie around (S1).
	Rescans int

	// Unclaimed is how long queues of a dead server may wait for another (P1),
	// Orphaned how long queues may outlive their peer (P2).
	Unclaimed, Orphaned time.Duration
	// StalePosition is how long a closed WAL may stand still if the peer's lag is not known (P3).
	StalePosition time.Duration
	// Disabled is how long a disabled peer is only a notice (P8).
	Disabled time.Duration
	// Claims is how often a queue may have been handed on (P4).
	Claims int

	// Buffer is jute.maxbuffer in bytes where the quorum does not tell it: the
	// default of ZooKeeper's clients, which bounds what they can read.
	Buffer int
	// ListingWarning and ListingCritical are shares of it that a list of children
	// may take (B1), EphemeralsShare what the paths of one session's ephemeral
	// znodes may take (B2).
	ListingWarning, ListingCritical, EphemeralsShare float64
	// ZnodeBytes is how much a znode may hold (B2).
	ZnodeBytes int64
	// SessionWatches and Watches are how many there may be, of one session and of
	// all; ConnectionShare is the share of maxClientCnxns that one host may use, and
	// Openings how many sessions it may open a minute (B3).
	SessionWatches, Watches int
	ConnectionShare         float64
	Openings                int

	// TableLock is how long a table may be locked (L2).
	TableLock time.Duration
	// Misses is how often a client must have asked for a cluster that is not there
	// before it counts (Z1).
	Misses int
}

// DefaultThresholds suit clusters with HBase's defaults.
func DefaultThresholds() Thresholds {
	return Thresholds{
		Recent: 10 * time.Minute, IDChanged: time.Hour,

		NoMaster: 15 * time.Second, NoOwner: 5 * time.Second,
		Elections: 3, ElectionsWithin: 10 * time.Minute,
		StaleBackup: 5 * time.Second,

		MassShare: 0.2, MassCount: 3,
		NearExpiry: 2.0 / 3, ShortTimeout: 20 * time.Second, NoServers: 30 * time.Second, LongestTimeout: 3 * time.Minute,

		NotReady: 45 * time.Second, Transition: time.Minute,

		Starting: 5 * time.Minute, MetaOnDead: 30 * time.Second, MetaNotOpen: time.Minute, ReplicaGap: time.Minute,
		TableTurning: 10 * time.Minute, DrainingDead: time.Minute,

		SplitTask: 10 * time.Minute, Barrier: 5 * time.Minute, DeadWorker: 30 * time.Second, Rescans: 100,

		Unclaimed: 5 * time.Minute, Orphaned: time.Minute,
		StalePosition: 30 * time.Minute, Disabled: time.Hour, Claims: 3,

		Buffer: 0xfffff, ListingWarning: 0.5, ListingCritical: 0.8, EphemeralsShare: 0.5,
		ZnodeBytes: 256 << 10, SessionWatches: 10_000, Watches: 500_000, ConnectionShare: 0.8, Openings: 60,

		TableLock: 10 * time.Minute, Misses: 1,
	}
}
