package crash

import (
	"fmt"
	"slices"
	"time"

	"github.com/hquorum/hquorum/shim/znode"
)

// trouble is why the port of a process takes no connection. The zero value says that it takes them.
type trouble struct {
	err   error
	since time.Time
}

// How long a trouble lasts before it is told. A port refuses while its process starts or stops.
const (
	troubleLasts = time.Second
	refusalLasts = 10 * time.Second
)

// Unseen says why the crash of a process could not be noticed from here.
type Unseen struct {
	Why string
	// Unreachable are its ports as it names them, if they cannot be reached. One that refuses can.
	Unreachable []string
}

// noteTrouble notes why the port of p has taken no connection, nil if it has.
func (d *Detector) noteTrouble(p *process, err error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if p.trouble.err == nil {
		p.trouble.since = time.Now()
	}
	p.trouble.err = err
}

// Unseen returns the connected processes, by session, whose crash could not be noticed from here.
func (d *Detector) Unseen() map[znode.SessionID]Unseen {
	d.mu.Lock()
	defer d.mu.Unlock()
	unseen := map[znode.SessionID]Unseen{}
	for id, p := range d.processes {
		switch err, lasted := p.trouble.err, time.Since(p.trouble.since); {
		case !p.absent.IsZero():
		case p.shared:
			unseen[id] = Unseen{Why: fmt.Sprintf("other servers connect from the same address and name the same port, "+
				"so %s may not be its own; a proxy or NAT is in between", p.ports[0])}
		case refused(err) && lasted >= refusalLasts:
			unseen[id] = Unseen{Why: err.Error()}
		case err != nil && !refused(err) && lasted >= troubleLasts:
			unseen[id] = Unseen{Why: err.Error(), Unreachable: p.names}
		}
	}
	return unseen
}

// markShared marks the processes whose ports were guessed, and are also those of other connected processes. d.mu is
// held.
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
