package robust

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/hquorum/hquorum/internal/base/pause"
	"github.com/hquorum/hquorum/internal/testkit/sim/judge"
	"github.com/hquorum/hquorum/test/harness/link"
	"github.com/hquorum/hquorum/test/harness/peer"
)

func (s *strike) killMembers(ctx context.Context, list []*member) error {
	if len(list) == 0 {
		return errNobody
	}
	for _, m := range list {
		if err := m.etcd.Kill(); err != nil {
			return err
		}
		s.bit++
	}
	_ = pause.For(ctx, s.hold)
	return each(len(list), func(i int) error { return list[i].etcd.Restart() })
}

func (s *strike) stopMembers(ctx context.Context, list []*member) error {
	if len(list) == 0 {
		return errNobody
	}
	var processes []*peer.Process
	for _, m := range list {
		processes = append(processes, m.etcd.Process)
	}
	return s.stop(ctx, s.hold, processes...)
}

// slowDisks makes each sync of the leader's disk, a follower's, or all, take 20 to 200 ms longer.
func (s *strike) slowDisks(ctx context.Context) error {
	victims := [][]*member{s.leading(ctx), s.followers(ctx)[:1], s.members[:]}[s.rng.IntN(3)]
	if len(victims) == 0 {
		return errNobody
	}
	return s.delaySyncs(ctx, victims, time.Duration(20+s.rng.IntN(180))*time.Millisecond, s.hold, func() {})
}

// slowerDisks makes each sync of all disks take 200 to 1,200 ms longer, for longer than any session lasts.
func (s *strike) slowerDisks(ctx context.Context) error {
	delay := time.Duration(200+s.rng.IntN(1000)) * time.Millisecond
	return s.delaySyncs(ctx, s.members[:], delay, s.hold+longest, func() {})
}

// stall blocks all disks for two to five ticks: the servers cannot vouch for their trees, but still hold their clients.
func (s *strike) stall(ctx context.Context) error {
	delay := time.Duration(2000+s.rng.IntN(3000)) * time.Millisecond
	return s.delaySyncs(ctx, s.members[:], delay, delay, func() {})
}

// hungDisk blocks each sync of the leader's disk or a follower's for longer than any session lasts.
func (s *strike) hungDisk(ctx context.Context) error {
	victims := [][]*member{s.leading(ctx), s.followers(ctx)[:1]}[s.rng.IntN(2)]
	if len(victims) == 0 {
		return errNobody
	}
	return s.delaySyncs(ctx, victims, s.hold+longest, s.hold+longest+time.Second, func() {})
}

// hungDisks does the same to all members. The servers may take a while to notice, and from then on no session ages.
func (s *strike) hungDisks(ctx context.Context) error {
	const notice = 3500 * time.Millisecond
	delay := s.hold + longest
	return s.delaySyncs(ctx, s.members[:], delay, delay, func() {
		s.rec.Do(func(_ judge.Seq, at time.Duration) {
			h := s.rec.History()
			h.Unserved = append(h.Unserved, judge.Span{From: at + notice, To: at + delay - time.Second})
		})
	})
}

// delaySyncs delays each sync of some members, for as long as hold. It calls begun when that has begun.
func (s *strike) delaySyncs(ctx context.Context, victims []*member, delay, hold time.Duration, begun func()) error {
	for _, m := range victims {
		if m.disk == nil {
			return fmt.Errorf("a slow disk: %w", errors.ErrUnsupported)
		}
		m.disk.Slow(delay, delay)
	}
	begun()
	_ = pause.For(ctx, hold)
	for _, m := range victims {
		m.disk.Heal()
		s.bit += m.disk.Delayed.Swap(0)
	}
	return nil
}

// stutter lets the leader work in fits and starts, as one does whose disk is slow.
func (s *strike) stutter(ctx context.Context) error {
	list := s.leading(ctx)
	if len(list) == 0 {
		return errNobody
	}
	for began := time.Now(); time.Since(began) < s.hold && ctx.Err() == nil; {
		if err := s.stop(ctx, time.Duration(30+s.rng.IntN(120))*time.Millisecond, list[0].etcd.Process); err != nil {
			return err
		}
		_ = pause.For(ctx, time.Duration(10+s.rng.IntN(60))*time.Millisecond)
	}
	return nil
}

func (s *strike) moveLeader(ctx context.Context) error {
	for began := time.Now(); time.Since(began) < s.hold && ctx.Err() == nil; _ = pause.For(ctx, 500*time.Millisecond) {
		for _, m := range s.leading(ctx) {
			to := s.followers(ctx)[0]
			within, cancel := context.WithTimeout(ctx, 2*time.Second)
			if _, err := m.client.MoveLeader(within, to.id); err == nil {
				s.bit++
			}
			cancel()
		}
	}
	return nil
}

// cutMembers holds back what the leader is sent by the others, and what it sends them.
func (s *strike) cutMembers(ctx context.Context, in, out link.Way) error {
	list := s.leading(ctx)
	if len(list) == 0 {
		return errNobody
	}
	leader := list[0]
	before := s.frontBites()
	for _, m := range s.members {
		if m == leader { // the others have opened these connections
			m.front.Set(link.Rule{Up: in, Down: out})
		} else {
			m.front.Set(link.Rule{Up: out, Down: in, From: leader.hex()})
		}
	}
	_ = pause.For(ctx, s.hold)
	for _, m := range s.members {
		m.front.Heal()
	}
	s.bit += s.frontBites() - before
	return nil
}

func (s *strike) frontBites() int64 {
	n := int64(0)
	for _, m := range s.members {
		n += m.front.Bites()
	}
	return n
}

func (s *strike) delayMembers(ctx context.Context) error {
	before := s.frontBites()
	for _, m := range s.members {
		m.front.Set(both(slow))
	}
	_ = pause.For(ctx, s.hold)
	for _, m := range s.members {
		m.front.Heal()
	}
	s.bit += s.frontBites() - before
	return nil
}
