//go:build linux

package availability

import (
	"bytes"
	"errors"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/hquorum/hquorum/test/harness/lab"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// trouble breaks some servers for a while, and returns when it has repaired them. They may still be starting then.
type trouble func(q *site, who []*server, d time.Duration) error

// errMissed means that a trouble had no effect, so the test proves nothing.
var errMissed = errors.New("the trouble has touched nothing")

// defaultLength is how long a trouble lasts when its exact length does not matter.
const defaultLength = 20 * time.Second

const ms = time.Millisecond

// troubles holds the troubles that work on every setup.
var troubles = map[string]trouble{
	"killed":            killed,
	"restarted":         restarted,
	"paused":            paused,
	"pausing":           repeated(paused, 4*time.Second, time.Second),
	"stuttering":        repeated(paused, 700*ms, 300*ms),
	"blinking":          repeated(paused, 600*ms, 2400*ms),
	"hiccups":           repeated(slowDisk(300*ms, 310*ms), time.Second, 3*time.Second),
	"far":               far,
	"fsync-100ms":       slowDisk(50*ms, 150*ms),
	"fsync-400ms":       slowDisk(200*ms, 600*ms),
	"fsync-1s":          slowDisk(500*ms, 1500*ms),
	"fsync-2s":          slowDisk(1000*ms, 3000*ms),
	"stalled":           stalled,
	"log-stalled":       logStalled,
	"locked":            locked,
	"stalling":          repeated(stalled, 6*time.Second, 2*time.Second),
	"full":              fullDisk,
	"offline":           offline,
	"flapping":          repeated(offline, 13*time.Second, 12*time.Second),
	"cut-off":           cut(everyone, inbound|outbound),
	"deaf":              cut(everyone, inbound),
	"mute":              cut(everyone, outbound),
	"cut-from-leader":   cut(leader, inbound|outbound),
	"cut-from-follower": cut(victims{of: (*site).followers}, inbound|outbound),
	"no-dns":            withoutDNS,

	"fsync-100ms-leader-killed": during(slowDisk(50*ms, 150*ms), time.Second, leader, killed, 0),
	"fsync-400ms-leader-killed": during(slowDisk(200*ms, 600*ms), defaultLength, leader, killed, 0),
	"cut-off-server-restarted": during(cut(everyone, inbound|outbound), 5*time.Second, newest, restarted,
		defaultLength),
	"dns-1s-leader-killed":   during(slowDNS(time.Second), 5*time.Second, leader, killed, 0),
	"dns-4s-leader-killed":   during(slowDNS(4*time.Second), 5*time.Second, leader, killed, 0),
	"dns-down-leader-killed": during(slowDNS(lab.Never), 5*time.Second, leader, killed, defaultLength),
	"dns-down-offline":       during(slowDNS(lab.Never), 5*time.Second, everyone, offline, defaultLength),
}

// repeated causes a trouble again and again.
func repeated(cause trouble, on, off time.Duration) trouble {
	return func(q *site, who []*server, d time.Duration) (err error) {
		for end := time.Now().Add(d); err == nil && time.Until(end) > on/2; time.Sleep(min(off, time.Until(end))) {
			err = cause(q, who, min(on, time.Until(end)))
		}
		return err
	}
}

// during causes a second trouble while the first one is in progress. The first begins earlier by lead, and ends later
// by tail.
func during(first trouble, lead time.Duration, whom victims, second trouble, tail time.Duration) trouble {
	return func(q *site, who []*server, d time.Duration) error {
		var lasting errgroup.Group
		lasting.Go(func() error { return first(q, who, lead+d+tail) })
		time.Sleep(lead)
		return errors.Join(second(q, whom.of(q), d), lasting.Wait())
	}
}

func killed(_ *site, who []*server, d time.Duration) error {
	return each(who, func(s *server) error {
		return s.restart(func(p *peer.Process) error {
			defer time.Sleep(d)
			return p.Kill()
		})
	})
}

// restarted restarts one server after the other, and waits after each.
func restarted(_ *site, who []*server, rest time.Duration) error {
	for _, s := range who {
		err := errors.Join(s.restart(terminate), s.ready())
		if err != nil {
			return err
		}
		time.Sleep(rest)
	}
	return nil
}

func paused(_ *site, who []*server, d time.Duration) error {
	return each(who, func(s *server) error {
		p := s.process.Load()
		err := p.Signal(syscall.SIGSTOP)
		time.Sleep(d)
		return errors.Join(err, p.Signal(syscall.SIGCONT))
	})
}

// far adds the latency of another continent to some machines.
func far(q *site, who []*server, d time.Duration) error {
	var machines []*lab.Machine
	for _, s := range who {
		machines = append(machines, s.Machine)
	}
	stop, err := q.lab.Delay(160*ms, machines...)
	if err != nil {
		return err
	}
	time.Sleep(d)
	return stop()
}

func slowDisk(least, most time.Duration) trouble {
	return func(_ *site, who []*server, d time.Duration) error {
		for _, s := range who {
			s.disk.Slow(least, most)
			defer s.disk.Heal()
		}
		return expectDelays(who, d)
	}
}

func stalled(_ *site, who []*server, d time.Duration) error {
	for _, s := range who {
		s.disk.Stalled.Store(true)
		defer s.disk.Heal()
	}
	return expectDelays(who, d)
}

// logStalled stalls the WAL but not the database, so that etcd keeps answering status requests.
func logStalled(q *site, who []*server, d time.Duration) error {
	for _, s := range who {
		s.disk.LogOnly.Store(true)
		defer s.disk.LogOnly.Store(false)
	}
	return stalled(q, who, d)
}

// locked stalls a commit of the database while it holds all of etcd's locks. The process, the WAL and the rest of the
// disk keep working.
func locked(q *site, who []*server, d time.Duration) error {
	for _, s := range who {
		s.disk.DatabaseOnly.Store(true)
		defer s.disk.DatabaseOnly.Store(false)
	}
	return stalled(q, who, d)
}

// expectDelays waits, and fails if no disk has delayed a sync. While the leader's disk stalls, a follower may get
// nothing to write.
func expectDelays(who []*server, d time.Duration) error {
	time.Sleep(d)
	var delayed int64
	for _, s := range who {
		delayed += s.disk.Delayed.Swap(0)
	}
	if delayed == 0 {
		return errMissed
	}
	return nil
}

// fullDisk needs disks in memory.
func fullDisk(q *site, who []*server, d time.Duration) error {
	return errors.Join(keepFull(q, who, d), each(who, (*server).free))
}

func (s *server) free() error { return s.space.Free() }

// This many large writes make bbolt grow its file, which it does in steps of 16 MiB.
const largeWrites, largeBytes = 24, 950 << 10

func fillDisks(who []*server) error {
	return each(who, func(s *server) error { return s.space.Fill() })
}

// keepFull fills disks again and again, while large writes use up the room in the servers' files.
func keepFull(q *site, who []*server, d time.Duration) error {
	writes := largeWrites
	for began := time.Now(); time.Since(began) < d; time.Sleep(500 * ms) {
		err := fillDisks(who)
		if err != nil {
			return err
		}
		if writes > 0 && !q.proxied {
			writes--
			go func() { _ = q.servers[0].write(make([]byte, largeBytes)) }() // it may fail, or wait until there is room
		}
	}
	for _, s := range who {
		log, err := os.ReadFile(s.process.Load().LogFile)
		if err != nil || bytes.Contains(bytes.ToLower(log), []byte("no space left")) {
			return err
		}
	}
	return errMissed
}

// dropRules holds, for each machine, the nftables rules that drop packets. They are dropped on arrival, because a
// sender would notice a drop on output.
type dropRules map[*lab.Machine]string

func (l dropRules) add(at *lab.Machine, packets string) { l[at] += packets + " counter drop\n" }

// apply installs the rules for a while. The test's own machine has no firewall, so packets to it are dropped by their
// senders.
func (l dropRules) apply(q *site, d time.Duration) error {
	var dropped atomic.Bool
	err := each(slices.Collect(maps.Keys(l)), func(m *lab.Machine) error {
		var output string
		if strings.Contains(l[m], allPackets) {
			output = "ip daddr " + q.lab.IP + " drop"
		}
		err := m.Filter(l[m], output)
		time.Sleep(d)
		counters, listErr := m.Command("nft", "list", "ruleset").Output()
		dropped.CompareAndSwap(false, somePackets.Match(counters))
		return errors.Join(err, listErr, m.Filter("", ""))
	})
	if err == nil && !dropped.Load() {
		return errMissed
	}
	return err
}

const allPackets = "iif != lo"

var somePackets = regexp.MustCompile(`packets [1-9]`)

// offline drops all packets from and to some servers.
func offline(q *site, who []*server, d time.Duration) error {
	l := dropRules{}
	for _, s := range who {
		l.add(s.Machine, allPackets)
		l.add(q.outside, "ip saddr "+s.IP)
		for _, other := range without(q.all(), who...) {
			l.add(other.Machine, "ip saddr "+s.IP)
		}
	}
	return l.apply(q, d)
}

// The directions in which cut drops packets.
const (
	inbound = 1 << iota
	outbound
)

// cut drops the packets between its victims and the servers in from. Clients still reach both sides.
func cut(from victims, directions int) trouble {
	return func(q *site, who []*server, d time.Duration) error {
		l := dropRules{}
		for _, s := range who {
			for _, other := range without(from.of(q), who...) {
				if directions&inbound != 0 {
					l.add(s.Machine, "ip saddr "+other.IP)
				}
				if directions&outbound != 0 {
					l.add(other.Machine, "ip saddr "+s.IP)
				}
			}
		}
		return l.apply(q, d)
	}
}

// withoutDNS drops the DNS responses to some servers. It does not check for an effect, because the best outcome is that
// they never send a query.
func withoutDNS(_ *site, who []*server, d time.Duration) error {
	return each(who, func(s *server) error {
		err := s.Filter("udp sport 53 drop", "")
		time.Sleep(d)
		return errors.Join(err, s.Filter("", ""))
	})
}

// slowDNS delays DNS responses for the whole site.
func slowDNS(delay time.Duration) trouble {
	return func(q *site, _ []*server, d time.Duration) error {
		for _, names := range q.nameServers {
			names.Delay(delay)
			defer names.Delay(0)
		}
		time.Sleep(d)
		return nil
	}
}
