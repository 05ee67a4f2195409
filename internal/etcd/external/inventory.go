package external

import (
	"context"
	"errors"
	"slices"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc"

	"github.com/hquorum/hquorum/internal/base/timeouts"
)

const (
	// inventoryInterval is the time between two requests for etcd's member list.
	inventoryInterval = 3 * time.Second
	scrapeInterval    = 15 * time.Second
)

// history records how far back etcd's revisions go. The zero value means that nothing is known.
type history struct {
	oldest, last int64     // two revisions that etcd has; oldest is 1 if it was never compacted
	since        time.Time // when oldest was first seen
	exact        bool      // etcd has no revision before oldest
	problem      string    // why hquorum does not compact an etcd that is half full, or ""
}

// historyFrom returns the history of an etcd that has just been compacted, and is at a revision.
func historyFrom(revision int64) history {
	return history{oldest: revision, last: revision, since: time.Now()}
}

// next asks etcd whether it still has h.oldest. If not, the history starts again at the present.
func (h history) next(ctx context.Context, kv pb.KVClient, prefix string) history {
	now, err := kv.Range(ctx, &pb.RangeRequest{Key: []byte(prefix), CountOnly: true})
	if err != nil {
		return h
	}
	last := now.Header.Revision
	_, err = kv.Range(ctx, &pb.RangeRequest{Key: []byte(prefix), CountOnly: true, Revision: max(h.oldest, 1)})
	switch err = rpctypes.Error(err); {
	case errors.Is(err, rpctypes.ErrCompacted), errors.Is(err, rpctypes.ErrFutureRev):
		next := historyFrom(last)
		next.problem = h.problem // a neighbour's data outlasts etcd's own compactions
		return next
	case err != nil:
		return h
	case h.oldest == 0:
		h = history{oldest: 1, since: time.Now(), exact: true}
	}
	h.last = last
	return h
}

// listMembers returns etcd's members, or nil if the request fails.
func listMembers(ctx context.Context, conn grpc.ClientConnInterface, linearizable bool) []*pb.Member {
	list, _ := pb.NewClusterClient(conn).MemberList(ctx, &pb.MemberListRequest{Linearizable: linearizable})
	return list.GetMembers()
}

// proxied reports whether a list of members comes from etcd's grpc-proxy, which lists itself without an ID.
func proxied(members []*pb.Member) bool { return len(members) > 0 && members[0].ID == 0 }

// listAlarms returns the alarms as a status has them. It costs an entry in raft's log, so prefer the status.
func listAlarms(ctx context.Context, conn grpc.ClientConnInterface) (all []string, err error) {
	list, err := pb.NewMaintenanceClient(conn).Alarm(ctx, &pb.AlarmRequest{Action: pb.AlarmRequest_GET})
	for _, a := range list.GetAlarms() {
		all = append(all, a.String())
	}
	return all, err
}

// keepInventory starts the tasks that refresh etcd's members, history and metrics, which operators and compaction need.
func (m *monitor) keepInventory(conn grpc.ClientConnInterface, files TLS) {
	m.running.Go(func() {
		for timeouts.Sleep(m.ctx, inventoryInterval) == nil {
			m.takeInventory(conn)
		}
	})
	m.running.Go(func() {
		for timeouts.Sleep(m.ctx, pollInterval) == nil { // a small quota can fill in seconds
			m.followHistory(pb.NewKVClient(conn))
		}
	})
	for _, e := range m.endpoints {
		m.running.Go(func() {
			for timeouts.Sleep(m.ctx, diskInterval) == nil {
				m.followDisk(e, func() gauges {
					secrets, err := files.config([]string{e.name})
					if err != nil {
						return gauges{}
					}
					return scrape(m.ctx, secrets, e.name, timeouts.StuckFlush) // the metrics wait for a commit
				})
			}
		})
		m.running.Go(func() {
			for timeouts.Sleep(m.ctx, scrapeInterval) == nil {
				if secrets, err := files.config([]string{e.name}); err == nil {
					g := scrape(m.ctx, secrets, e.name, pollTimeout)
					m.update(func() { e.gauges = g.after(e.gauges) })
				}
			}
		})
	}
}

func (m *monitor) followHistory(kv pb.KVClient) {
	ctx, cancel := context.WithTimeout(m.ctx, timeouts.Silence)
	defer cancel()
	m.mu.Lock()
	h := m.history
	m.mu.Unlock()
	if h = h.next(ctx, kv, m.prefix); m.written != nil {
		m.written.save(ctx, kv, minWritten)
		h = m.compactIfDue(ctx, kv, h)
	}
	m.update(func() { m.history = h })
}

func (m *monitor) takeInventory(conn grpc.ClientConnInterface) {
	ctx, cancel := context.WithTimeout(m.ctx, inventoryInterval)
	defer cancel()
	m.mu.Lock()
	restricted := slices.ContainsFunc(m.endpoints, func(e *endpoint) bool { return e.restricted })
	m.mu.Unlock()
	if members := listMembers(ctx, conn, true); members != nil {
		m.update(func() { m.members = members })
	}
	if !restricted {
		return
	}
	if alarms, err := listAlarms(ctx, conn); err == nil {
		m.update(func() { m.alarms = alarms })
	}
}
