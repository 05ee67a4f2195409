package crash

import "time"

// closureSlack is how far apart a busy server may notice the ends of two connections that a dying process has closed.
const closureSlack = time.Second

// closure is the period in which a process is known to have had its port closed. It begins when the process closes the
// line cleanly, and lasts while the port refuses connections. A reset begins none, because a device in between may have
// sent it. The zero value means that there is none.
type closure struct{ from, until time.Time }

// covers reports whether the client ended its session's connection during the closure. Only then does a port that no
// longer answers mean death: a live process may close either connection, but has no reason to close both at once.
func (c closure) covers(e disconnect) bool {
	return !e.at.IsZero() && e.at.After(c.from.Add(-closureSlack)) && e.at.Before(c.until.Add(closureSlack))
}

// probeTimeout returns how long a probe waits for the port of p. Once a closed port has ignored a full attempt, further
// ones are short, because each delays the verdict.
func (p *process) probeTimeout() time.Duration {
	if !p.closure.from.IsZero() && p.failure.err != nil && !refused(p.failure.err) {
		return probeInterval
	}
	return connectTimeout
}

func (d *Detector) setClosure(p *process, c closure) {
	d.mu.Lock()
	defer d.mu.Unlock()
	p.closure = c
}

// updateClosure applies the result of an attempt to open a line. A refusal counts until the next attempt.
func (d *Detector) updateClosure(p *process, err error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	switch {
	case err == nil:
		p.closure = closure{}
	case refused(err) && !p.closure.from.IsZero():
		p.closure.until = time.Now().Add(maxProbeInterval)
	}
}
