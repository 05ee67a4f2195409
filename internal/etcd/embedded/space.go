package embedded

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/client/pkg/v3/types"

	"github.com/hquorum/hquorum/internal/base/timeouts"
	"github.com/hquorum/hquorum/internal/storage/fault"
)

const (
	// smallDatabase is defragmented in about a second.
	smallDatabase = 128 << 20 // bytes
	// tidyInterval is the time between two defragmentations that are not urgent.
	tidyInterval = time.Hour
	// maxAlarmRounds is how many times each member has had its turn to defragment when the
	// database is called full.
	maxAlarmRounds = 2
)

// worthDefragmenting reports whether a file of size bytes with inUse in use is worth a
// defragmentation, during which its member answers nothing: it is near its quota, or it is
// mostly free pages and the rest is small. soon is for the former.
func worthDefragmenting(size, inUse, quota int64) (worth, soon bool) {
	free := size - inUse
	if size >= quota/4*3 && free >= size/4 {
		return true, true
	}
	return inUse <= smallDatabase && free >= max(256<<20, 3*inUse), false
}

// checkSpace keeps the file within its quota, and gives free pages back to the disk.
func (m *Maintenance) checkSpace(ctx context.Context) {
	if alarms := m.nospace(); len(alarms) > 0 {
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
	if !worth || !soon && (!m.growth.quiet || time.Since(m.lastTidied) < tidyInterval) || !m.myTurn(time.Now()) {
		return
	}
	if !m.mayPause(ctx) {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, sampleInterval) // after that, the others must be asked again
	defer cancel()
	if tried := m.defragment(ctx); tried {
		m.lastTidied = time.Now()
	}
}

// nospace are the alarms of members that are at their quota. While there is one,
// etcd takes no puts.
func (m *Maintenance) nospace() []*pb.AlarmMember {
	return slices.DeleteFunc(m.server.Alarms(), func(a *pb.AlarmMember) bool { return a.Alarm != pb.AlarmType_NOSPACE })
}

// relieveFullDatabase makes room and disarms this member's alarm when there is some. Writes
// are refused meanwhile, so it does not wait for members that are away or hang.
func (m *Maintenance) relieveFullDatabase(ctx context.Context, alarms []*pb.AlarmMember) {
	be := m.server.Backend()
	if m.alarmSince.IsZero() {
		m.alarmSince = time.Now()
	}
	if !m.hasRoom() && !errors.Is(m.problem.Get(), fault.ErrFull) {
		m.report(fmt.Errorf("the database has reached its quota of %d MiB: writes are refused until its history is dropped", m.quota>>20))
	}
	rev := m.server.KV().Rev()
	if m.leads() && m.server.KV().FirstRev() < rev {
		m.compact(ctx, rev, true)
	}
	m.etcd.commit() // which counts the bytes in use
	// A file that is made smaller before the history is dropped has room for a few
	// writes only. It is copied at least once thereafter: what is deleted counts as in
	// use for a while.
	members := len(m.server.Cluster().Members())
	dropped := m.server.KV().FirstRev() >= rev
	worth := m.defragmentedAt != rev || be.Size()-be.SizeInUse() >= m.quota/10
	if (dropped || time.Since(m.alarmSince) > time.Duration(members)*m.turn) && worth && !m.hasRoom() && m.myTurn(time.Now()) {
		m.defragmentedAt = rev
		m.HandOver(ctx, m.others.Works) // then it opens no further snapshot
		m.defragment(ctx)               // it may outwait its turn, or a lagging member could keep it from ever starting
	}
	if !m.hasRoom() {
		if members == 1 && dropped && m.defragmentedAt == rev || time.Since(m.alarmSince) > time.Duration(maxAlarmRounds*members)*m.turn {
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

// hasRoom: the file is so far below the quota that puts may be taken again.
func (m *Maintenance) hasRoom() bool { return m.server.Backend().Size() < m.quota/10*9 }

// mayDisarm reports whether this member disarms the alarm of one: its own, and the leader
// also those of members that are away or hang.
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

// defragment copies the file without its free pages. The member answers nothing meanwhile. The result is false if ctx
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

// MakeRoom waits at the start until the database takes writes. One of several members only begins with that, and leaves
// the rest to Run: the others may be full until they are restarted with a larger quota, one at a time.
func (m *Maintenance) MakeRoom(ctx context.Context) error {
	for len(m.nospace()) > 0 {
		m.checkSpace(ctx)
		if err := m.problem.Get(); errors.Is(err, fault.ErrFull) {
			return err
		}
		if len(m.nospace()) == 0 || len(m.server.Cluster().Members()) > 1 {
			break
		}
		if err := timeouts.Sleep(ctx, sampleInterval); err != nil {
			return err
		}
	}
	m.checkSpace(ctx)
	return nil
}
