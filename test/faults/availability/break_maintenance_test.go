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

// noSpace raises the alarm that a full database raises, and lifts it.
func (s *strike) noSpace(ctx context.Context) error {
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
		s.bit += int64(len(list.Alarms))
	}
	return set(pb.AlarmRequest_DEACTIVATE)
}

// ownerAtWork is an owner who compacts the etcd, defragments it and throttles it, all at once and again and again.
func (s *strike) ownerAtWork(ctx context.Context) error {
	within, done := context.WithTimeout(ctx, s.hold)
	defer done()
	return s.together(ctx, []fault{
		func(_ context.Context, s *strike) error { s.bit = s.compactOften(within); return nil },
		func(ctx context.Context, s *strike) error {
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

func (s *strike) defragment(ctx context.Context) error {
	for _, m := range s.voters {
		within, cancel := context.WithTimeout(ctx, 10*time.Second)
		_, err := m.etcd.Defragment(within, m.addr)
		cancel()
		if err != nil {
			return err
		}
		s.bit++
	}
	return nil
}

// compactBehind keeps one server from hearing of changes until they are compacted away, so that it has to load
// everything again.
func (s *strike) compactBehind(ctx context.Context) error {
	x := s.oneServer()
	before := strings.Count(x.process.Load().LogTail(1<<20), loadedAgain)
	for _, l := range x.back {
		l.Set(both(link.Way{Cut: true}))
	}
	from := s.truth.revision()
	for began := time.Now(); s.truth.revision() < from+10 && time.Since(began) < s.hold; {
		_ = timeouts.Sleep(ctx, 10*time.Millisecond)
	}
	for _, l := range x.back { // what is on its way must not arrive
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
	for began := time.Now(); s.bit == 0 && time.Since(began) < 5*time.Second && ctx.Err() == nil; _ = timeouts.Sleep(ctx, 50*time.Millisecond) {
		s.bit = int64(strings.Count(x.process.Load().LogTail(1<<20), loadedAgain) - before)
	}
	return nil
}

// compactOften forgets history every now and then, all that the truth has, until ctx ends: whoever lags has to load. It
// returns how often that was done.
func (w *world) compactOften(ctx context.Context) (done int64) {
	for i := 0; ctx.Err() == nil; i++ {
		within, cancel := context.WithTimeout(ctx, time.Second)
		_, err := w.voters[i%size].etcd.Compact(within, w.truth.revision())
		if err == nil {
			done++
		}
		if err == nil || within.Err() == nil { // else that member has made us wait
			_ = timeouts.Sleep(ctx, 200*time.Millisecond)
		}
		cancel()
	}
	return done
}

// replaceMember takes a follower out of the cluster, with its data, and puts a new one in its place.
func (s *strike) replaceMember(ctx context.Context) error {
	m, helper := s.followers()[0], s.leader.etcd
	was := m.id(ctx)
	err := m.restart(func(p *peer.Process) error {
		return errors.Join(p.Kill(), os.RemoveAll(filepath.Join(m.dir, "data", "member")),
			poll.For(ctx, spell, "the removal", func(ctx context.Context) error {
				_, err := helper.MemberRemove(ctx, was)
				return err
			}),
			poll.For(ctx, spell, "the new member", func(ctx context.Context) error {
				_, err := helper.MemberAdd(ctx, []string{m.peerURL()})
				return err
			}),
			s.startEtcd(m, "existing"))
	})
	if m.id(ctx) != was {
		s.bit++
	}
	return err
}

// moveWhileLeasesEnd leaves sessions to their leases, by killing the server that would end them, and moves the leader,
// which starts all leases again.
func (s *strike) moveWhileLeasesEnd(ctx context.Context) error {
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
