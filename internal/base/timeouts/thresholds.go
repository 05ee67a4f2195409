package timeouts

import "time"

// These say when a disk or a member is slow, and when it hangs. TestThresholds checks the following inequalities.
//
//	Slow < Election        a slow leader hands over before it loses its followers
//	HungFlush < Silence    a hung disk is reported before the member's clients are gone
//	Stuck + 2 s < Silence  a hung disk has no Slack by then, although it is sampled and polled once a second
//	2 × Answer < Evidence  evidence outlasts two rounds that wait for a dead machine
//
// A member that has waited for Election cannot lead, and one that has waited for Silence hangs.
const (
	// Hesitant is the flush above which a check of the disk reports it.
	Hesitant = 50 * time.Millisecond
	// Slow is the shortest wait that counts as a delay. A healthy disk or store takes milliseconds.
	Slow = 250 * time.Millisecond
	// HungFlush is how long a single flush may take before the disk counts as hung.
	HungFlush = 3 * time.Second
	// Stuck is the flush from which a disk gets no Slack, with the default tick.
	Stuck = Silence * 3 / 4
	// Answer is how long another member may take to answer, and Evidence is how long its answer holds.
	Answer   = 2 * time.Second
	Evidence = 8 * time.Second

	// A database is locked if it has been silent for CommitFlushes times as long as a flush takes.
	CommitFlushes = 8
	// A slow disk gets a Slack of slackFlushes. A linearizable read of a busy etcd takes up to ten.
	slackFlushes = 5
	// A member hands its work to another one that is Clearly times faster. It stays aside while that one is Still times
	// faster, so that one more wait elsewhere does not bring it back.
	Clearly, Still = 4, 2
	// A read of an external etcd is late if it takes Late times as long as those of a majority, and Slow more.
	Late = 3
)
