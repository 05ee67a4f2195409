//go:build linux

package availability

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"slices"
	"sync"
	"syscall"
	"time"

	"github.com/hquorum/hquorum/test/harness/lab"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// trouble breaks something, and returns when it has repaired it. Its strength is how long it lasts, or a delay.
type trouble func(q *site, strength time.Duration) error

// spell is how long a trouble lasts if its strength is a delay.
const spell = 20 * time.Second

// victims chooses the servers that a trouble strikes.
type victims func(*site) []*server

func everyone(q *site) []*server { return q.servers }
func leader(q *site) []*server   { return []*server{q.leader} }
func follower(q *site) []*server { return []*server{q.servers[(q.leader.index+1)%len(q.servers)]} }

// on makes a trouble that strikes some servers at once.
func on(who victims, strike func(*server, time.Duration) error) trouble {
	return func(q *site, strength time.Duration) error {
		return each(who(q), func(s *server) error { return strike(s, strength) })
	}
}

func slowDisk(s *server, mean time.Duration) error { return s.slowDiskFor(mean, spell) }

func (s *server) slowDiskFor(mean, d time.Duration) error {
	s.disk.Slow(mean/2, mean*3/2)
	defer s.disk.Slow(0, 0)
	return s.expectDelays(d)
}

func stall(s *server, d time.Duration) error {
	s.disk.Stalled.Store(true)
	defer s.disk.Stalled.Store(false)
	return s.expectDelays(d)
}

// stallAll expects delays on one disk only: while the leader's disk stalls, a follower may get nothing to write.
func stallAll(q *site, d time.Duration) error {
	errs := make([]error, len(q.servers))
	var stalls sync.WaitGroup
	for i, s := range q.servers {
		stalls.Go(func() { errs[i] = stall(s, d) })
	}
	stalls.Wait()
	if slices.Contains(errs, nil) {
		return nil
	}
	return errors.Join(errs...)
}

// expectDelays waits, and fails if the disk has delayed nothing: such a trouble would prove nothing.
func (s *server) expectDelays(d time.Duration) error {
	time.Sleep(d)
	delayed := s.disk.Delayed.Swap(0)
	if delayed == 0 {
		return fmt.Errorf("no sync of %s was delayed", s.dir)
	}
	return nil
}

func pause(s *server, d time.Duration) error {
	p := s.process.Load()
	err := p.Signal(syscall.SIGSTOP)
	time.Sleep(d)
	return errors.Join(err, p.Signal(syscall.SIGCONT))
}

func kill(s *server, d time.Duration) error {
	return s.restart(func(p *peer.Process) error {
		defer time.Sleep(d)
		return p.Kill()
	})
}

func killOnSlowDisks(q *site, mean time.Duration) error {
	for _, s := range q.servers {
		s.disk.Slow(mean/2, mean*3/2)
		defer s.disk.Slow(0, 0)
	}
	time.Sleep(time.Second)
	return kill(q.leader, 10*time.Second)
}

func fullDisks(who victims) trouble {
	return func(q *site, d time.Duration) error {
		return errors.Join(keepFull(who(q), d), each(who(q), (*server).free))
	}
}

func (s *server) free() error { return s.space.Free() }

// keepFull fills disks again and again, while large writes use up the room in the servers' files.
func keepFull(servers []*server, d time.Duration) error {
	for began := time.Now(); time.Since(began) < d; time.Sleep(500 * time.Millisecond) {
		err := each(servers, func(s *server) error { return s.space.Fill() })
		if err != nil {
			return err
		}
		if time.Since(began) < 10*time.Second {
			go func() { _ = servers[0].write(make([]byte, 200<<10)) }() // it may fail, or wait until there is room
		}
	}
	for _, s := range servers {
		log, err := os.ReadFile(s.process.Load().LogFile)
		if err != nil || bytes.Contains(bytes.ToLower(log), []byte("no space left")) {
			return err
		}
	}
	return errors.New("no server has run out of space")
}

// outage loses all packets from and to some servers. Only receivers drop them, because a sender would notice.
func outage(who victims) trouble {
	return func(q *site, d time.Duration) error {
		var fromVictims string
		for _, s := range who(q) {
			fromVictims += "ip saddr " + s.IP + " drop\n"
		}
		err := errors.Join(q.outside.Filter(fromVictims, ""), each(q.servers, func(s *server) error {
			if slices.Contains(who(q), s) {
				return s.Filter("iif eth0 drop", "")
			}
			return s.Filter(fromVictims, "")
		}))
		time.Sleep(d)
		return errors.Join(err, q.outside.Filter("", ""),
			each(q.servers, func(s *server) error { return s.Filter("", "") }))
	}
}

func (q *site) delayNames(d time.Duration) {
	for _, names := range q.names {
		names.Delay(d)
	}
}

// slowDNS kills the leader while each answer of DNS is delayed.
func slowDNS(q *site, delay time.Duration) error {
	q.delayNames(delay)
	defer q.delayNames(0)
	time.Sleep(5 * time.Second)
	return kill(q.leader, spell)
}

// withoutDNS causes another trouble in the middle of a DNS outage.
func withoutDNS(cause trouble) trouble {
	return func(q *site, strength time.Duration) error {
		q.delayNames(lab.Never)
		defer q.delayNames(0)
		time.Sleep(5 * time.Second)
		defer time.Sleep(spell)
		return cause(q, strength)
	}
}

// rollingRestart restarts one server after the other, and rests after each.
func rollingRestart(q *site, rest time.Duration) error {
	for _, s := range q.servers {
		err := errors.Join(s.restart(terminate), s.ready())
		if err != nil {
			return err
		}
		time.Sleep(rest)
	}
	return nil
}
