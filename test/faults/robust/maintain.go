package robust

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc"

	"github.com/hquorum/hquorum/internal/base/pause"
	"github.com/hquorum/hquorum/test/harness/link"
)

// noSpace raises the alarm that a full database raises, and lifts it.
func (s *strike) noSpace(ctx context.Context) error {
	m := s.members[s.rng.IntN(size)]
	maintenance := pb.NewMaintenanceClient(m.client.ActiveConnection())
	set := func(action pb.AlarmRequest_AlarmAction) error {
		within, cancel := context.WithTimeout(ctx, 5*time.Second)
		defer cancel()
		request := &pb.AlarmRequest{Action: action, MemberID: m.id, Alarm: pb.AlarmType_NOSPACE}
		_, err := maintenance.Alarm(within, request, grpc.WaitForReady(true)) // the member may just have restarted
		return err
	}
	if err := set(pb.AlarmRequest_ACTIVATE); err != nil {
		return err
	}
	_ = pause.For(ctx, s.hold)
	within, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	if list, err := m.client.AlarmList(within); err == nil {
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
		func(ctx context.Context, s *strike) error { return s.stutter(ctx) },
	})
}

func (s *strike) defragment(ctx context.Context) error {
	for _, m := range s.members {
		within, cancel := context.WithTimeout(ctx, 10*time.Second)
		_, err := m.client.Defragment(within, m.etcd.Endpoint())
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
	x := s.oneServer()[0]
	before := strings.Count(x.proc.LogTail(1<<20), loadedAgain)
	for _, l := range x.back {
		l.Set(both(link.Way{Cut: true}))
	}
	from := s.truth.revision()
	for began := time.Now(); s.truth.revision() < from+10 && time.Since(began) < s.hold; {
		_ = pause.For(ctx, 10*time.Millisecond)
	}
	for _, l := range x.back { // what is on its way must not arrive
		l.Set(link.Rule{Reset: true})
	}
	rev := s.truth.revision()
	within, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	_, err := s.members[s.rng.IntN(size)].client.Compact(within, rev, clientv3.WithCompactPhysical())
	for _, l := range x.back {
		l.Heal()
	}
	if err != nil && !errors.Is(err, rpctypes.ErrCompacted) { // compactOften may have done it
		return fmt.Errorf("compact at %d: %w", rev, err)
	}
	for began := time.Now(); s.bit == 0 && time.Since(began) < 5*time.Second && ctx.Err() == nil; _ = pause.For(ctx, 50*time.Millisecond) {
		s.bit = int64(strings.Count(x.proc.LogTail(1<<20), loadedAgain) - before)
	}
	return nil
}

// compactOften forgets history every now and then, all that the truth has, until ctx ends: whoever lags has to load. It
// returns how often that was done.
func (w *world) compactOften(ctx context.Context) (done int64) {
	for i := 0; ctx.Err() == nil; i++ {
		within, cancel := context.WithTimeout(ctx, time.Second)
		_, err := w.members[i%size].client.Compact(within, w.truth.revision())
		if err == nil {
			done++
		}
		if err == nil || within.Err() == nil { // else that member has made us wait
			_ = pause.For(ctx, 200*time.Millisecond)
		}
		cancel()
	}
	return done
}

// replaceMember takes a follower out of the cluster, with its data, and puts a new one in its place.
func (s *strike) replaceMember(ctx context.Context) error {
	list := s.followers(ctx)
	return s.replace(ctx, list[0], list[1].client)
}

// replace has an empty member take the place of m, through the client of another one.
func (s *strike) replace(ctx context.Context, m *member, helper *clientv3.Client) error {
	var at int
	for i := range s.members {
		if s.members[i] == m {
			at = i
		}
	}
	if err := m.etcd.Kill(); err != nil {
		return err
	}
	patiently := func(what string, do func(ctx context.Context) error) error {
		var err error
		for began := time.Now(); time.Since(began) < 20*time.Second && ctx.Err() == nil; _ = pause.For(ctx, 200*time.Millisecond) {
			within, cancel := context.WithTimeout(ctx, 3*time.Second)
			err = do(within)
			cancel()
			if err == nil {
				return nil
			}
		}
		return fmt.Errorf("%s: %w", what, err)
	}
	if err := patiently("remove a member", func(ctx context.Context) error {
		_, err := helper.MemberRemove(ctx, m.id)
		return err
	}); err != nil {
		return err
	}
	if err := patiently("add a member", func(ctx context.Context) error {
		_, err := helper.MemberAdd(ctx, []string{"http://" + m.front.Addr()})
		return err
	}); err != nil {
		return err
	}
	was := m.id
	if err := s.startMember(ctx, at, "existing"); err != nil {
		return err
	}
	for _, x := range s.servers {
		x.back[at].SetTarget(m.etcd.Endpoint())
	}
	s.truth.follow(s.ctx, m.client)
	if m.id != was {
		s.bit++
	}
	return nil
}

// moveWhileLeasesEnd leaves sessions to their leases, by killing the server that would end them, and moves the leader,
// which starts all leases again.
func (s *strike) moveWhileLeasesEnd(ctx context.Context) error {
	list := s.oneServer()
	if err := list[0].kill(); err != nil {
		return err
	}
	for _, c := range s.clients {
		if c.home >= 0 && s.servers[c.home] == list[0] {
			c.Abandon()
		}
	}
	_ = pause.For(ctx, s.hold/2)
	if err := s.moveLeader(ctx); err != nil {
		return err
	}
	s.running.Go(func() { s.fail(list[0].restart(s.ctx)) })
	return nil
}
