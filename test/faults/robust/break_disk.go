package robust

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"regexp"
	"time"

	"github.com/hquorum/hquorum/internal/base/pause"
	"github.com/hquorum/hquorum/test/harness/link"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// diskSize, in MiB, is twice the size of the two 64 MiB files of etcd's WAL.
const diskSize = 256

// fullDisks gives small disks to the leader, a follower or all members, and keeps them full for a
// while. A member that exits as a result is restarted once there is space.
func (s *strike) fullDisks(ctx context.Context) error {
	victims := [][]*member{s.leading(ctx), s.followers(ctx)[:1], s.members[:]}[s.rng.IntN(3)]
	if len(victims) == 0 {
		return errNobody
	}
	disks := make([]*peer.SmallDisk, len(victims))
	err := each(len(victims), func(i int) (err error) {
		m := victims[i].etcd
		if err = m.Kill(); err == nil {
			disks[i], err = peer.NewSmallDisk(m.DataDir(), diskSize)
		}
		return errors.Join(err, m.Restart())
	})
	for began := time.Now(); err == nil && time.Since(began) < s.hold && ctx.Err() == nil; _ = pause.For(ctx, 50*time.Millisecond) {
		err = each(len(disks), func(i int) error { return disks[i].Fill() })
	}
	for _, m := range victims {
		if m.etcd.Said("no space left on device") {
			s.bit++
		}
	}
	return errors.Join(err, each(len(disks), func(i int) error {
		if disks[i] == nil {
			return nil
		}
		m := victims[i].etcd
		err := disks[i].Free()
		if !m.Alive() {
			err = errors.Join(err, m.Restart())
		}
		_ = pause.For(ctx, s.hold/2)
		return errors.Join(err, m.Kill(), disks[i].Close(), m.Restart())
	}))
}

// written matches what the clients write: a name, a dash and a number.
var written = regexp.MustCompile(`[prw][1-3][a-c]?-[0-9]`)

// flipBits flips a bit in each value in a follower's database. Then it restarts a server that can reach
// only that member, and reconnects it to the others after a while. Finally it replaces the member.
func (s *strike) flipBits(ctx context.Context) error {
	list, x := s.followers(ctx), s.oneServer()[0]
	m := list[0]
	if err := errors.Join(x.kill(), m.etcd.Kill()); err != nil {
		return err
	}
	name := filepath.Join(m.etcd.DataDir(), "member", "snap", "db")
	db, err := os.ReadFile(name)
	if err != nil {
		return err
	}
	for _, at := range written.FindAllIndex(db, -1) {
		db[at[1]-1] ^= 1
		s.bit++
	}
	_ = pause.For(ctx, 500*time.Millisecond) // lets the truth catch up from the other members
	if err := errors.Join(os.WriteFile(name, db, 0o600), m.etcd.Restart()); err != nil {
		return err
	}
	for i, l := range x.back {
		if s.members[i] != m {
			l.Set(link.Rule{Reset: true})
		}
	}
	restarted := make(chan error, 1)
	go func() { restarted <- x.restart(ctx) }()
	_ = pause.For(ctx, s.hold)
	for _, l := range x.back {
		l.Heal()
	}
	if err := <-restarted; err != nil {
		return err
	}
	_ = pause.For(ctx, s.hold/2)
	return s.replace(ctx, m, list[1].client)
}
