package sim

import (
	"context"
	"math/rand/v2"
	"net"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/hquorum/hquorum/internal/zkserver"
)

// relays are the links between servers by which one of them writes for all.
type relays struct {
	off bool // there are none in this run
	// allLead tells every server that it is nearest to the store. So they keep taking over from each other.
	allLead bool

	mu        sync.Mutex
	rng       *rand.Rand
	processes map[string]*process // those that can be reached, by name
	links     []relayLink
	apart     time.Time // until when nobody reaches anybody
	isolated  string    // who reaches nobody until then; "": all of them
	leader    string    // the server that is nearest to the store, "" for none
	elected   time.Time
	told      time.Time // when it has heard of that; zero: it has not
	forwarded uint64    // writes that were handed over, by processes that have ended
}

type relayLink struct {
	*link
	from, to string
}

func newRelays(rng *rand.Rand, off bool) *relays {
	return &relays{off: off, rng: rng, processes: map[string]*process{}}
}

func (r *relays) up(p *process) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.processes[p.name] = p
}

// down says that the process can neither reach nor be reached.
func (r *relays) down(p *process) {
	p.mu.Lock()
	srv := p.shim
	p.mu.Unlock()
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.processes[p.name] == nil {
		return
	}
	delete(r.processes, p.name)
	if srv != nil {
		r.forwarded += srv.Writer().Forwarded
	}
	for _, l := range r.links {
		if l.from == p.name || l.to == p.name {
			l.cut()
		}
	}
}

// between returns what makes a process's zkserver.Config.Relay, for each server that it
// tries to start.
func (r *relays) between(p *process) func() *zkserver.Relay {
	return func() *zkserver.Relay {
		if r.off {
			return nil
		}
		l := newListener()
		p.mu.Lock()
		p.relayed = l
		p.mu.Unlock()
		return &zkserver.Relay{
			Listener: l, Address: p.name,
			Leads: func() bool { return r.leads(p) },
			Dial: func(_ context.Context, address string) (net.Conn, error) {
				return r.dial(p.name, address)
			},
		}
	}
}

// leads reports whether p's server is nearest to the store. It may lose that place right behind the answer.
func (r *relays) leads(p *process) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	switch {
	case r.allLead:
	case r.leader != p.server:
		return false
	case r.told.IsZero():
		r.told = time.Now()
	case time.Since(r.told) >= takeOverAfter && r.rng.IntN(2) == 0:
		r.leader = ""
	}
	return true
}

// elect makes another server, or none, the one that is nearest to the store. Each has time to take over.
func (r *relays) elect(server string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if time.Since(r.elected) < takeOverAfter+time.Second {
		return
	}
	r.leader, r.elected, r.told = server, time.Now(), time.Time{}
}

func (r *relays) dial(from, to string) (net.Conn, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	p, q := r.processes[to], r.processes[from]
	if p == nil || q == nil || time.Now().Before(r.apart) && (r.isolated == "" || r.isolated == p.server || r.isolated == q.server) {
		return nil, errRefused
	}
	l := newLink(r.rng, &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1), Port: 1024 + r.rng.IntN(60000)})
	p.mu.Lock()
	err := p.relayed.connect(&l.server)
	p.mu.Unlock()
	if err != nil {
		return nil, err
	}
	r.links = append(r.links, relayLink{l, from, to})
	return &l.client, nil
}

// cut breaks the links of a server, or all if it is "". They can be made again after d.
func (r *relays) cut(server string, d time.Duration) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.links = slices.DeleteFunc(r.links, func(l relayLink) bool {
		ours := strings.HasPrefix(l.from, server) || strings.HasPrefix(l.to, server)
		if ours {
			l.link.cut()
		}
		return ours
	})
	r.isolated, r.apart = server, time.Now().Add(d)
}

// hold makes all links silent for a while.
func (r *relays) hold(d time.Duration) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, l := range r.links {
		l.link.hold(d)
	}
}

// takeOverAfter is for how long a server is nearest to the store before it writes for all.
const takeOverAfter = 5 * time.Second

// relayFault breaks something between the servers.
func (w *world) relayFault() {
	switch w.rng.IntN(12) {
	case 10, 11:
		w.separateWriter()
	case 8, 9:
		if s := pick(w.rng, w.servers); !s.writes() {
			w.relay.elect(s.name)
		}
		w.later(takeOverAfter-latency(w.rng, 800*time.Millisecond), func() { // what is on its way then comes later
			w.rec.recordPartition(1500 * time.Millisecond)
			w.relay.hold(1500 * time.Millisecond)
		})
	case 6, 7:
		d, s := latency(w.rng, 5*time.Second), pick(w.rng, w.servers).name
		w.rec.Note("the others do not reach " + s + " for " + d.String())
		w.relay.cut(s, d)
	case 5:
		w.relay.elect(pick(w.rng, w.servers).name)
	case 0:
		w.rec.Note("servers lose each other")
		w.relay.cut("", 0)
	case 1:
		d := latency(w.rng, 5*time.Second)
		w.rec.Note("servers do not reach each other for " + d.String())
		w.relay.cut("", d)
	case 2, 3:
		d := latency(w.rng, 2*time.Second)
		w.rec.recordPartition(d)
		w.relay.hold(d)
	default:
		for _, s := range w.servers {
			if s.writes() {
				w.restart(s)
				return
			}
		}
	}
}

// separateWriter has the server that writes for all lose the store, for as long as its clients wait for an answer.
func (w *world) separateWriter() {
	if time.Since(w.revokedAt) < w.config.TickTime { // docs/guarantees.md excludes this: it may not have noticed yet
		return
	}
	for _, s := range w.servers {
		if g := s.gate(); g != nil && s.writes() {
			fault, d := s.name+" does not reach the store", 3*time.Second+latency(w.rng, 3*time.Second)
			w.rec.Begin(fault)
			g.faults.leave(d)
			w.later(d, func() { w.rec.End(fault) })
			for _, c := range w.clients { // some are sent away, and do not go elsewhere
				if w.rng.IntN(2) == 0 {
					w.later(2*time.Second, func() { w.freeze(c, d-time.Second) })
				}
			}
			return
		}
	}
}

// writes reports whether the server writes for all.
func (s *server) writes() bool {
	shim := s.shim()
	return shim != nil && shim.Writer().Here
}
