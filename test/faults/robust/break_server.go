package robust

import (
	"context"
	"time"

	"github.com/hquorum/hquorum/internal/base/pause"
	"github.com/hquorum/hquorum/test/harness/link"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// killServers kills servers, mid-write in the middle of their writes: the store has done them, but its answers do not
// arrive any more.
func (s *strike) killServers(ctx context.Context, list []*server, midWrite bool) error {
	for _, x := range list {
		if midWrite {
			for _, l := range x.back {
				l.Set(link.Rule{Down: link.Way{Cut: true}})
			}
			_ = pause.For(ctx, 50*time.Millisecond)
		}
		if err := x.kill(); err != nil {
			return err
		}
		s.bit++
		if midWrite {
			for _, l := range x.back {
				s.bit += l.Bites()
				l.Heal()
			}
		}
	}
	_ = pause.For(ctx, s.hold)
	for _, x := range list {
		s.running.Go(func() { s.fail(x.restart(s.ctx)) })
	}
	return nil
}

// stopServer stops a server for longer than its clients' timeouts.
func (s *strike) stopServer(ctx context.Context) error {
	x := s.oneServer()[0]
	return s.stop(ctx, s.hold+longest, x.proc.Process)
}

func (s *strike) cutBack(ctx context.Context, links int, r link.Rule) error {
	x := s.oneServer()[0]
	from := s.rng.IntN(size)
	before := int64(0)
	for i := range links {
		l := x.back[(from+i)%size]
		before += l.Bites()
		l.Set(r)
	}
	_ = pause.For(ctx, s.hold)
	for i := range links {
		l := x.back[(from+i)%size]
		l.Heal()
		s.bit += l.Bites()
	}
	s.bit -= before
	return nil
}

func (s *strike) cutFront(ctx context.Context, r link.Rule) error {
	l := s.oneServer()[0].front
	before := l.Bites()
	l.Set(r)
	if r.Hang {
		for _, c := range s.clients {
			c.Drop()
		}
	}
	_ = pause.For(ctx, s.hold)
	l.Heal()
	s.bit += l.Bites() - before // those that hang find out by themselves
	return nil
}

// loseAnswers lets one server's requests reach the store, and breaks the connections before the answers come.
func (s *strike) loseAnswers(ctx context.Context) error {
	x := s.oneServer()[0]
	all := func(r link.Rule) (bites int64) {
		for _, l := range x.back {
			l.Set(r)
			bites += l.Bites()
		}
		return bites
	}
	before := all(link.Rule{})
	for began := time.Now(); time.Since(began) < s.hold && ctx.Err() == nil; _ = pause.For(ctx, 300*time.Millisecond) {
		all(link.Rule{Down: link.Way{Cut: true}})
		_ = pause.For(ctx, time.Duration(20+s.rng.IntN(100))*time.Millisecond)
		all(link.Rule{Reset: true})
		all(link.Rule{})
	}
	s.bit += all(link.Rule{}) - before
	return nil
}

// lateServer delays what one server hears of the store, and has the clients that roam come to it again and again.
func (s *strike) lateServer(ctx context.Context) error {
	over, stop := context.WithTimeout(ctx, s.hold)
	defer stop()
	s.running.Go(func() {
		for ; over.Err() == nil; _ = pause.For(over, 300*time.Millisecond) {
			for _, c := range s.clients {
				if c.home < 0 {
					c.Drop()
				}
			}
		}
	})
	return s.cutBack(ctx, size, link.Rule{Down: slow})
}

// resetFront resets all clients of a server again and again.
func (s *strike) resetFront(ctx context.Context) error {
	l := s.oneServer()[0].front
	before := l.Bites()
	for began := time.Now(); time.Since(began) < s.hold && ctx.Err() == nil; _ = pause.For(ctx, 300*time.Millisecond) {
		l.Set(link.Rule{Reset: true})
		l.Heal()
	}
	s.bit += l.Bites() - before
	return nil
}

// earlier is the oldest commit whose server writes the data that this build writes, and reads all of it.
const earlier = "7a18ac9"

// twoVersions has a server go on as an earlier build, beside the others: for a while, or for the rest of the round.
func (s *strike) twoVersions(ctx context.Context) error {
	binary, err := peer.ReleasedHquorum(ctx, earlier, nil)
	if err != nil {
		return err
	}
	x := s.oneServer()[0]
	current := x.proc.Binary()
	if err := x.replace(ctx, binary); err != nil {
		return err
	}
	s.bit++
	_ = pause.For(ctx, s.hold)
	if s.rng.IntN(2) == 0 {
		return x.replace(ctx, current)
	}
	return nil
}
