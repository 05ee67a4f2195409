package embedded

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/rs/zerolog"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/client/pkg/v3/types"
	"go.etcd.io/etcd/server/v3/etcdserver"
	"go.etcd.io/etcd/server/v3/etcdserver/api/membership"
	"go.etcd.io/etcd/server/v3/storage/mvcc"

	"github.com/hquorum/hquorum/internal/base/timeouts"
	"github.com/hquorum/hquorum/internal/etcd/bootstrap"
	"github.com/hquorum/hquorum/internal/storage/fault"
)

// This file compacts and defragments the database of an embedded etcd, and recovers from a NOSPACE alarm.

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
	server *etcdserver.EtcdServer // the same as etcd.server
	others Others
	quota  int64 // of the database file, in bytes
	turn   time.Duration
	log    zerolog.Logger

	// The next four fields have no lock. Only MakeRoom and Run use them, and these must not run concurrently.
	growth            growth
	alarmSince        time.Time // when the current NOSPACE alarm was first seen; zero if there is none
	defragmentedAt    int64     // the revision at the last defragmentation because of an alarm
	lastRoutineDefrag time.Time // the last defragmentation without an alarm, or else the start

	// problem is the result of Trouble. It is nil whenever alarmSince is zero. Any goroutine may read it.
	problem fault.Latest
}

// Others has the checks that Maintenance applies to the other members. They are not called while there are none.
type Others struct {
	// Present passes if a member responds, and does not hang.
	Present Check
	// Works passes if a member could lead now.
	Works Check
}

// NewMaintenance returns the Maintenance of s. turn is how long each member may defragment; 0 means the default.
func NewMaintenance(s *Server, others Others, turn time.Duration, log zerolog.Logger) *Maintenance {
	return &Maintenance{
		etcd: s, server: s.server, others: others, quota: s.kv.quota, turn: cmp.Or(turn, turnInterval), log: log,
		growth: newGrowth(s.kv.quota), lastRoutineDefrag: time.Now(),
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

const (
	// smallDatabase is defragmented in about a second.
	smallDatabase = 128 << 20 // bytes
	// routineDefragInterval is the time between two defragmentations that are not urgent.
	routineDefragInterval = time.Hour
	// maxAlarmRounds is how many turns to defragment each member gets before the database is declared full.
	maxAlarmRounds = 2
)

// worthDefragmenting reports whether to defragment a file of size bytes, of which inUse are in use. Its member serves
// nothing meanwhile, so there are only two reasons: the file is near its quota, or it is mostly free pages and the rest
// is small. soon is true for the first reason.
func worthDefragmenting(size, inUse, quota int64) (worth, soon bool) {
	free := size - inUse
	if size >= quota/4*3 && free >= size/4 {
		return true, true
	}
	return inUse <= smallDatabase && free >= max(256<<20, 3*inUse), false
}

// checkSpace keeps the file within its quota, and gives free pages back to the disk.
func (m *Maintenance) checkSpace(ctx context.Context) {
	if alarms := m.nospaceAlarms(); len(alarms) > 0 {
		m.relieveFullDatabase(ctx, alarms)
		return
	}
	if !m.alarmSince.IsZero() {
		m.log.Info().Dur("after", time.Since(m.alarmSince)).Msg("the database has room again: writes are accepted")
		m.alarmSince = time.Time{}
		m.problem.Set(nil)
	}
	be := m.server.Backend()
	worth, soon := worthDefragmenting(be.Size(), be.SizeInUse(), m.quota)
	if !worth || !soon && (!m.growth.quiet || time.Since(m.lastRoutineDefrag) < routineDefragInterval) ||
		!m.myTurn(time.Now()) {
		return
	}
	if !m.mayPause(ctx) {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, sampleInterval) // after that, the others must be asked again
	defer cancel()
	if tried := m.defragment(ctx); tried {
		m.lastRoutineDefrag = time.Now()
	}
}

// nospaceAlarms returns the alarms of the members that have reached their quota. While there is one, etcd accepts no
// puts.
func (m *Maintenance) nospaceAlarms() []*pb.AlarmMember {
	return slices.DeleteFunc(m.server.Alarms(), func(a *pb.AlarmMember) bool { return a.Alarm != pb.AlarmType_NOSPACE })
}

// relieveFullDatabase makes room and disarms this member's alarm when there is some. Writes are refused meanwhile, so
// it does not wait for members that are down or hang.
func (m *Maintenance) relieveFullDatabase(ctx context.Context, alarms []*pb.AlarmMember) {
	be := m.server.Backend()
	if m.alarmSince.IsZero() {
		m.alarmSince = time.Now()
	}
	if !m.hasRoom() && !errors.Is(m.problem.Get(), fault.ErrFull) {
		m.report(fmt.Errorf(
			"the database has reached its quota of %d MiB: writes are refused until its history is dropped",
			m.quota>>20))
	}
	rev := m.server.KV().Rev()
	if m.leads() && m.server.KV().FirstRev() < rev {
		m.compact(ctx, rev, true)
	}
	m.etcd.commit() // which counts the bytes in use
	// A file that is defragmented before the history is compacted has room for only a few writes. So it is defragmented
	// at least once after the compaction, because deleted data counts as in use for a while.
	members := len(m.server.Cluster().Members())
	dropped := m.server.KV().FirstRev() >= rev
	worth := m.defragmentedAt != rev || be.Size()-be.SizeInUse() >= m.quota/10
	if (dropped || time.Since(m.alarmSince) > time.Duration(members)*m.turn) && worth && !m.hasRoom() &&
		m.myTurn(time.Now()) {
		m.defragmentedAt = rev
		m.HandOver(ctx, m.others.Works) // a follower opens no further snapshots
		m.defragment(ctx)               // may wait beyond its turn, or a lagging member could block it forever
	}
	if !m.hasRoom() {
		if members == 1 && dropped && m.defragmentedAt == rev ||
			time.Since(m.alarmSince) > time.Duration(maxAlarmRounds*members)*m.turn {
			m.report(fmt.Errorf("%w: %d MiB in use of a quota of %d MiB, and none of it is history; "+
				"start with a larger --etcd-quota", fault.ErrFull, be.SizeInUse()>>20, m.quota>>20))
		}
		return
	}
	var full []string
	for _, a := range alarms {
		if !m.mayDisarm(ctx, types.ID(a.MemberID)) {
			full = append(full, m.nameOf(types.ID(a.MemberID)))
			continue
		}
		disarm := &pb.AlarmRequest{Action: pb.AlarmRequest_DEACTIVATE, MemberID: a.MemberID, Alarm: a.Alarm}
		if _, err := m.server.Alarm(ctx, disarm); err != nil && ctx.Err() == nil {
			m.log.Warn().Err(err).Msg("the alarm was not disarmed; will retry")
		}
	}
	if slices.Sort(full); len(full) > 0 {
		names := strings.Join(full, ", ")
		m.report(fmt.Errorf("there is room within the quota of %d MiB, but writes are refused while the database is "+
			"full on %s; if that lasts two minutes, restart %s with a larger --etcd-quota", m.quota>>20, names, names))
	}
}

// nameOf returns the name of a member, or its ID if it has none.
func (m *Maintenance) nameOf(id types.ID) string {
	if member := m.server.Cluster().Member(id); member != nil && member.Name != "" {
		return member.Name
	}
	return id.String()
}

// hasRoom reports whether the file is far enough below the quota to accept puts again.
func (m *Maintenance) hasRoom() bool { return m.server.Backend().Size() < m.quota/10*9 }

// mayDisarm reports whether this member may disarm the alarm of the member id. Each member disarms its own alarm, and
// the leader also disarms those of members that are down or hang.
func (m *Maintenance) mayDisarm(ctx context.Context, id types.ID) bool {
	if id == m.server.MemberID() || !m.leads() {
		return id == m.server.MemberID()
	}
	member := m.etcd.Member(id.String())
	return member == nil || !member.Learner && m.others.Present(ctx, *member) != nil
}

// report publishes what is wrong, and logs it once.
func (m *Maintenance) report(err error) {
	if before := m.problem.Get(); before == nil || before.Error() != err.Error() {
		m.log.Error().Err(err).Msg("no space")
	}
	m.problem.Set(fault.NoSpace{Reason: err})
}

// defragment copies the file without its free pages. The member serves nothing meanwhile. The result is false if ctx
// has ended while a snapshot was open.
func (m *Maintenance) defragment(ctx context.Context) (tried bool) {
	be, start := m.server.Backend(), time.Now()
	before := be.Size()
	slow := time.AfterFunc(timeouts.Silence, func() {
		m.log.Warn().Int64("mib", before>>20).
			Msg("still defragmenting the database file, or waiting until it has been sent to another member")
	})
	defer slow.Stop()
	switch err := m.etcd.defragment(ctx); {
	case err == nil:
		m.log.Info().Int64("before_mib", before>>20).Int64("after_mib", be.Size()>>20).Dur("took", time.Since(start)).
			Msg("database file defragmented")
	case errors.Is(err, ctx.Err()):
		return false
	default:
		m.log.Error().Err(err).Msg("the database file was not defragmented")
	}
	return true
}

// MakeRoom waits at startup until the database accepts writes. A member of a cluster only begins that work, and leaves
// the rest to Run, because the other members may stay full until they are restarted with a larger quota, one at a time.
func (m *Maintenance) MakeRoom(ctx context.Context) error {
	for len(m.nospaceAlarms()) > 0 {
		m.checkSpace(ctx)
		if err := m.problem.Get(); errors.Is(err, fault.ErrFull) {
			return err
		}
		if len(m.nospaceAlarms()) == 0 || len(m.server.Cluster().Members()) > 1 {
			break
		}
		if err := timeouts.Sleep(ctx, sampleInterval); err != nil {
			return err
		}
	}
	m.checkSpace(ctx)
	return nil
}
