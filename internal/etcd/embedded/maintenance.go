package embedded

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/rs/zerolog"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/server/v3/etcdserver"
	"go.etcd.io/etcd/server/v3/etcdserver/api/membership"
	"go.etcd.io/etcd/server/v3/storage/mvcc"

	"github.com/hquorum/hquorum/internal/etcd/bootstrap"
	"github.com/hquorum/hquorum/internal/storage/fault"
)

const (
	sampleInterval = time.Second
	// compactionDelay is how long etcd sleeps between two steps of a compaction.
	compactionDelay = 10 * time.Millisecond
	// turnInterval is the length of a member's turn to defragment its file. Turns go by the wall clock, and a member
	// starts only in the first third of its turn.
	turnInterval = 30 * time.Second
)

// compactionKeys returns the number of keys in one step of a compaction. etcd reads all their values, from disk if
// necessary, and accepts no writes meanwhile. With a journal there are few keys, of up to a megabyte each. Without
// one there may be thousands of new keys a second, and compaction must keep up.
func compactionKeys(c Config) int {
	if c.Journal {
		return 64
	}
	return 1000
}

// Maintenance does the housekeeping of an embedded etcd. It compacts the history when the gain is worth a scan of all
// keys, defragments the file to free disk space, and clears the alarm of a database that has reached its quota. In a
// cluster only the leader compacts, for all members. An idle server does no work.
type Maintenance struct {
	etcd   *Server
	server *etcdserver.EtcdServer // etcd's
	others Others
	quota  int64 // of the database file, in bytes
	turn   time.Duration
	log    zerolog.Logger

	growth         growth
	alarmSince     time.Time // zero if there is no alarm
	defragmentedAt int64     // the revision at the last defragmentation because of an alarm
	lastTidied     time.Time // the last defragmentation that was not urgent
	problem        fault.Latest
}

// Others is how a member learns about the other members. It is not used while there are none.
type Others struct {
	// Present passes if a member answers, and does not hang.
	Present Check
	// Works passes if a member could lead now.
	Works Check
}

// NewMaintenance returns the Maintenance of s. turn is how long each member may defragment; 0 means the default.
func NewMaintenance(s *Server, others Others, turn time.Duration, log zerolog.Logger) *Maintenance {
	return &Maintenance{
		etcd: s, server: s.server, others: others, quota: s.kv.quota, turn: cmp.Or(turn, turnInterval), log: log,
		growth: newGrowth(s.kv.quota), lastTidied: time.Now(),
	}
}

// Trouble returns the reason why the database refuses writes, or nil.
func (m *Maintenance) Trouble() error { return m.problem.Get() }

// Run does the housekeeping until ctx ends. The caller must end ctx before it closes the server.
func (m *Maintenance) Run(ctx context.Context) {
	tick := time.NewTicker(sampleInterval)
	defer tick.Stop()
	for {
		select {
		case <-tick.C:
		case <-m.server.StopNotify():
			return
		case <-ctx.Done():
			return
		}
		m.compactIfDue(ctx)
		m.checkSpace(ctx)
	}
}

// compactIfDue takes a sample, and compacts if that is worthwhile. It returns once the compaction is in the log; etcd
// finishes it in the background.
func (m *Maintenance) compactIfDue(ctx context.Context) {
	rev, worth := m.growth.sample(m.server.KV().Rev(), m.server.Backend().SizeInUse())
	if worth && m.leads() && m.compact(ctx, rev, false) {
		m.growth.compacted(rev)
	}
}

// compact drops the history before rev, and reports whether it succeeded. If physical is true, it waits until the
// history is gone from this member's database.
func (m *Maintenance) compact(ctx context.Context, rev int64, physical bool) bool {
	_, err := m.server.Compact(ctx, &pb.CompactionRequest{Revision: rev, Physical: physical})
	if err == nil || errors.Is(err, mvcc.ErrCompacted) {
		return true
	}
	if ctx.Err() == nil {
		m.log.Warn().Err(err).Int64("revision", rev).Msg("cannot compact etcd's history; will retry")
	}
	return false
}

func (m *Maintenance) leads() bool { return m.server.Leader() == m.server.MemberID() }

// mayPause reports whether the quorum can do without this member for a while. A leader hands over first.
func (m *Maintenance) mayPause(ctx context.Context) bool {
	others := m.etcd.OtherVoters()
	fails := func(other bootstrap.Member) bool { return m.others.Works(ctx, other) != nil }
	return len(m.etcd.Members()) == 1 || !slices.ContainsFunc(others, fails) && m.HandOver(ctx, m.others.Works)
}

// myTurn reports whether this member may defragment now. The members take turns, so that a majority serves at all
// times.
func (m *Maintenance) myTurn(now time.Time) bool {
	all := m.server.Cluster().Members()
	rank := slices.IndexFunc(all, func(member *membership.Member) bool { return member.ID == m.server.MemberID() })
	return inTurn(now, m.turn, rank, len(all))
}

func inTurn(now time.Time, turn time.Duration, rank, members int) bool {
	if members < 2 {
		return true
	}
	at := now.UnixNano()
	return rank >= 0 && at/int64(turn)%int64(members) == int64(rank) && at%int64(turn) < int64(turn)/3
}
