//go:build linux

package availability

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc"

	"github.com/hquorum/hquorum/internal/base/timeouts"
	"github.com/hquorum/hquorum/internal/testkit/poll"
	"github.com/hquorum/hquorum/test/harness/link"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// noSpace raises etcd's NOSPACE alarm, as a full database does, and then disarms it.
func (s *injection) noSpace(ctx context.Context) error {
	m := s.voters[s.rng.IntN(size)]
	maintenance := pb.NewMaintenanceClient(m.etcd.ActiveConnection())
	set := func(action pb.AlarmRequest_AlarmAction) error {
		within, cancel := context.WithTimeout(ctx, 5*time.Second)
		defer cancel()
		request := &pb.AlarmRequest{Action: action, MemberID: m.id(ctx), Alarm: pb.AlarmType_NOSPACE}
		_, err := maintenance.Alarm(within, request, grpc.WaitForReady(true)) // the member may just have restarted
		return err
	}
	if err := set(pb.AlarmRequest_ACTIVATE); err != nil {
		return err
	}
	_ = timeouts.Sleep(ctx, s.hold)
	within, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	if list, err := m.etcd.AlarmList(within); err == nil {
		s.hits += int64(len(list.Alarms))
	}
	return set(pb.AlarmRequest_DEACTIVATE)
}

// maintainEtcd acts as a busy administrator of etcd. It repeatedly compacts and defragments the cluster and pauses its
// leader, all at the same time.
func (s *injection) maintainEtcd(ctx context.Context) error {
	within, done := context.WithTimeout(ctx, s.hold)
	defer done()
	return s.together(ctx, []fault{
		func(_ context.Context, s *injection) error { s.hits = s.compactOften(within); return nil },
		func(ctx context.Context, s *injection) error {
			for within.Err() == nil {
				if err := s.defragment(ctx); err != nil {
					return err
				}
			}
			return nil
		},
		stutter,
	})
}

func (s *injection) defragment(ctx context.Context) error {
	for _, m := range s.voters {
		within, cancel := context.WithTimeout(ctx, 10*time.Second)
		_, err := m.etcd.Defragment(within, m.addr)
		cancel()
		if err != nil {
			return err
		}
		s.hits++
	}
	return nil
}

// compactPastServer cuts one server off from etcd until the changes that it missed are compacted, so that it has to
// reload the whole tree.
func (s *injection) compactPastServer(ctx context.Context) error {
	x := s.oneServer()
	before := strings.Count(x.process.Load().LogTail(1<<20), reloadMessage)
	for _, l := range x.back {
		l.Set(both(link.Way{Cut: true}))
	}
	from := s.truth.revision()
	for began := time.Now(); s.truth.revision() < from+10 && time.Since(began) < s.hold; {
		_ = timeouts.Sleep(ctx, 10*time.Millisecond)
	}
	for _, l := range x.back { // data in flight must not arrive
		l.Set(link.Rule{Reset: true})
	}
	rev := s.truth.revision()
	within, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	_, err := s.voters[s.rng.IntN(size)].etcd.Compact(within, rev, clientv3.WithCompactPhysical())
	for _, l := range x.back {
		l.Heal()
	}
	if err != nil && !errors.Is(err, rpctypes.ErrCompacted) { // compactOften may have done it
		return fmt.Errorf("compact at %d: %w", rev, err)
	}
	began := time.Now()
	for ; s.hits == 0 && time.Since(began) < 5*time.Second && ctx.Err() == nil; _ = timeouts.Sleep(ctx, 50*ms) {
		s.hits = int64(strings.Count(x.process.Load().LogTail(1<<20), reloadMessage) - before)
	}
	return nil
}

// compactOften repeatedly compacts etcd up to the last recorded revision until ctx ends, so that a server that lags has
// to reload the tree. It returns the number of compactions.
func (w *world) compactOften(ctx context.Context) (done int64) {
	for i := 0; ctx.Err() == nil; i++ {
		within, cancel := context.WithTimeout(ctx, time.Second)
		_, err := w.voters[i%size].etcd.Compact(within, w.truth.revision())
		if err == nil {
			done++
		}
		if err == nil || within.Err() == nil { // after a timeout, there is no need to wait any longer
			_ = timeouts.Sleep(ctx, 200*time.Millisecond)
		}
		cancel()
	}
	return done
}

// replaceMember removes a follower from the cluster, deletes its data, and adds a new member in its place.
func (s *injection) replaceMember(ctx context.Context) error {
	m, helper := s.followers()[0], s.leader.etcd
	was := m.id(ctx)
	err := m.restart(func(p *peer.Process) error {
		return errors.Join(p.Kill(), os.RemoveAll(filepath.Join(m.dir, "data", "member")),
			poll.For(ctx, defaultLength, "the removal", func(ctx context.Context) error {
				_, err := helper.MemberRemove(ctx, was)
				return err
			}),
			poll.For(ctx, defaultLength, "the new member", func(ctx context.Context) error {
				_, err := helper.MemberAdd(ctx, []string{m.peerURL()})
				return err
			}),
			s.startEtcd(m, "existing"))
	})
	if m.id(ctx) != was {
		s.hits++
	}
	return err
}

// moveWhileLeasesEnd abandons some sessions and kills the server that would expire them, so that only their leases can
// end them. It then moves etcd's leadership, which restarts all leases.
func (s *injection) moveWhileLeasesEnd(ctx context.Context) error {
	x := s.oneServer()
	return x.restart(func(p *peer.Process) error {
		err := p.Kill()
		for _, c := range s.clients {
			if c.home == x.index {
				c.Abandon()
			}
		}
		time.Sleep(s.hold / 2)
		return errors.Join(err, s.moveLeader(ctx))
	})
}
