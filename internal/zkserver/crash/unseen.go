package crash

import (
	"fmt"
	"slices"
	"time"

	"github.com/hquorum/hquorum/shim/znode"
)

// portFailure records why the port of a process accepts no connections. The zero value means that it accepts them.
type portFailure struct {
	err   error
	since time.Time
}

// A failure is reported only after it has lasted this long. Refusals get more time, because a port also refuses
// connections while its process starts or stops.
const (
	unreachableReportDelay = time.Second
	refusedReportDelay     = 10 * time.Second
)

// Unseen explains why this server could not detect the crash of a process.
type Unseen struct {
	// Why is empty if the process has no connection. It has then probably crashed, but that is not proved.
	Why string
	// Unreachable lists the process's ports, as its znodes name them, if they are unreachable. While the process has a
	// connection, a port that refuses connections counts as reachable.
	Unreachable []string
}

// setFailure records the result of an attempt to connect to p's port. err is nil after a success.
func (d *Detector) setFailure(p *process, err error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if p.failure.err == nil {
		p.failure.since = time.Now()
	}
	p.failure.err = err
}

func (d *Detector) unseen() map[znode.SessionID]Unseen {
	d.mu.Lock()
	defer d.mu.Unlock()
	unseen := map[znode.SessionID]Unseen{}
	for id, p := range d.processes {
		switch err, lasted := p.failure.err, time.Since(p.failure.since); {
		case !p.absent.IsZero():
			if err != nil && lasted >= refusedReportDelay && p.ports != nil {
				unseen[id] = Unseen{Unreachable: p.names}
			}
		case p.proxied() && p.ports != nil:
			unseen[id] = Unseen{Why: fmt.Sprintf("a proxy accepts connections to %s even at the unused port %d, and "+
				"its restart would look like a crash", hostOf(string(p.ports[0])), unusedPort)}
		case p.shared:
			unseen[id] = Unseen{Why: fmt.Sprintf("other servers connect from the same address and name the same port, "+
				"so %s may not be its own; a proxy or NAT is in between", p.ports[0])}
		case refused(err) && lasted >= refusedReportDelay:
			unseen[id] = Unseen{Why: err.Error()}
		case err != nil && !refused(err) && lasted >= unreachableReportDelay:
			unseen[id] = Unseen{Why: err.Error(), Unreachable: p.names}
		case err == nil && p.unused == ignored && p.ports != nil:
			unseen[id] = Unseen{Why: fmt.Sprintf("%s does not refuse connections at the unused port %d, so it may "+
				"be behind a proxy; let its firewall admit hquorum to that port",
				hostOf(string(p.ports[0])), unusedPort)}
		case time.Now().Before(p.pulse.gaps) && d.o.UnreachableTimeout(p.paths[0]) > 0:
			unseen[id] = Unseen{Why: fmt.Sprintf("%s closes idle connections within 3 s, so --unreachable-timeout "+
				"cannot tell when its machine is off", p.ports[0])}
		}
	}
	return unseen
}

// markShared marks each process whose guessed port is also the port of another connected process. d.mu must be held.
func (d *Detector) markShared() {
	byPort := map[port][]*process{}
	for _, p := range d.processes {
		if p.ports != nil && p.absent.IsZero() {
			byPort[p.ports[0]] = append(byPort[p.ports[0]], p)
		}
	}
	for _, same := range byPort {
		differ := slices.ContainsFunc(same, func(p *process) bool { return !slices.Equal(p.names, same[0].names) })
		for _, p := range same {
			p.shared = p.shared || p.guessed && differ
		}
	}
}
