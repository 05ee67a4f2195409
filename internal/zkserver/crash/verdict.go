package crash

import (
	"bytes"
	"context"
	"crypto/sha256"
	"maps"
	"slices"
	"time"

	"github.com/hquorum/hquorum/internal/base/supervisor"
	"github.com/hquorum/hquorum/internal/storage/notes"
	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/internal/zkserver/replica"
	"github.com/hquorum/hquorum/shim/store"
	"github.com/hquorum/hquorum/shim/znode"
)

// This file decides whether a suspect process has crashed, by the conditions in the package documentation, and ends its
// session. If the process comes back, the verdict was a Mistake, and detection is paused for its cluster until an
// operator resumes it.

const (
	// probeInterval is the time between two probes of a port that refuses connections. Two refusals are enough if the
	// client closed its connection cleanly.
	probeInterval = 160 * time.Millisecond
	// minReportInterval is HBase's default for hbase.regionserver.msginterval.
	minReportInterval = 3 * time.Second
	// reportTimeout limits a call to Options.LastReport.
	reportTimeout = 500 * time.Millisecond
	// retryDelay is the time between two attempts while another server or the store is unavailable.
	retryDelay = time.Second
	// maxProbeInterval is the longest time between two probes of a process that seems to be alive.
	maxProbeInterval = 5 * time.Second
	// maxNetworkProbes is how many other processes a server connects to in order to check its own network.
	maxNetworkProbes = 16
)

// suspicion is an unbroken series of failed attempts to connect to a process. The zero value means that there is none.
type suspicion struct {
	sessionHolder
	since     time.Time
	report    report   // the last report that the master had at that time; zero if unknown
	questions []string // the names of the questions that were put to the session's server
	vanished  bool     // a connection has failed without being refused
}

// continues reports whether s has begun, and the session has not moved since.
func (s *suspicion) continues(holder sessionHolder) bool {
	return !s.since.IsZero() && s.epoch == holder.epoch && (holder.server == "" || holder.server == s.server)
}

// needsMissedReport reports whether the verdict must wait until p has missed a report to its master.
func (s *suspicion) needsMissedReport(p *process) bool { return s.vanished || !p.disconnect.orderly }

// report is the last report of a process to its master. The zero value means that it is unknown.
type report struct {
	at       time.Time // by any clock
	interval time.Duration
}

// nextDueWithin returns the time within which a live process reports again.
func (r report) nextDueWithin() time.Duration { return max(r.interval, minReportInterval) / 10 * 11 }

// sessionHolder identifies a session's server, and the session's epoch.
type sessionHolder struct {
	epoch  int64
	server string // the id of another registered server; empty if this server or no server has the session
}

// evaluate probes a suspect process until it is no longer suspect or its session has ended.
func (d *Detector) evaluate(ctx context.Context, p *process) {
	defer func() {
		d.mu.Lock()
		p.evaluating = false
		d.mu.Unlock()
	}()
	var s suspicion
	for next := probeInterval; ; {
		var broken <-chan struct{}
		if next > probeInterval {
			broken = p.idleConnBroke
		}
		select {
		case <-time.After(next):
		case <-broken:
		case <-ctx.Done():
			return
		}
		now, holder, suspect := d.stillSuspect(p)
		if !suspect {
			return
		}
		dead, vanished := d.looksDead(ctx, p)
		// If the address vanishes during the short wait, start over with the long wait, which begins by asking the
		// master.
		if !s.continues(holder) || vanished && !s.needsMissedReport(&now) {
			s = suspicion{sessionHolder: holder}
		}
		s.vanished = s.vanished || vanished
		switch {
		case !dead:
			next, s = min(2*next, maxProbeInterval), suspicion{}
		case d.sessionServerObjects(p, &s):
			next, s = maxProbeInterval, suspicion{}
		case d.askSessionServer(ctx, p, &s) != nil:
			next, s = probeInterval, suspicion{}
		case s.since.IsZero():
			next, s.since = probeInterval, time.Now()
			if s.needsMissedReport(&now) {
				s.report = d.lastReport(ctx, &now)
			}
		case s.needsMissedReport(&now) && time.Since(s.since) < s.report.nextDueWithin():
			next = min(retryDelay, s.report.nextDueWithin()-time.Since(s.since))
		case s.server != "" && len(s.questions) < minQuestions, !d.networkWorks(ctx, &now):
			next = retryDelay
		case !s.report.at.IsZero() && d.lastReport(ctx, &now).at.After(s.report.at):
			d.setClosedPeriod(p, closedPeriod{}) // the process has outlived the closing of its port
			next, s = maxProbeInterval, suspicion{}
		default:
			next = d.declareCrashed(ctx, &now, &s)
		}
	}
}

// stillSuspect returns a copy of p and the holder of its session. p is suspect while it has no connection. It is also
// suspect while its idle connection is broken and the session's server, which may have died with it, is a voter.
func (d *Detector) stillSuspect(p *process) (now process, holder sessionHolder, suspect bool) {
	s := d.session(p.id)
	if s == nil {
		return now, holder, false
	}
	d.mu.Lock()
	now, current := *p, d.processes[p.id] == p
	d.mu.Unlock()
	holder.epoch = s.Epoch
	if !d.absentSince(p.id, s, d.o.Replica.Servers()).IsZero() {
		suspect = !now.absentSince.IsZero()
	} else if s.Server != d.o.Server && d.isVoter(s.Server) {
		holder.server, suspect = s.Server, now.idleConn == idleConnBroken
	}
	// If the session belongs to another server, only the idle connection shows when and how the process died.
	if _, ours := d.o.Sessions.Info(p.id); !ours && now.idleConn == idleConnBroken {
		now.absentSince, now.disconnect = now.lastAliveAt, disconnect{}
	}
	return now, holder, suspect && current
}

// looksDead reports whether no port of p accepts a connection, and its connections have ended in a way that a firewall
// cannot explain. vanished means that a port did not even refuse, which calls for stronger evidence.
func (d *Detector) looksDead(ctx context.Context, p *process) (dead, vanished bool) {
	d.mu.Lock()
	ports, limit := p.ports, p.probeTimeout()
	d.mu.Unlock()
	accepts := slices.ContainsFunc(ports, func(to port) bool {
		err := d.probeWithin(ctx, limit, to)
		vanished = vanished || err != nil && !refused(err)
		return err == nil
	})
	d.mu.Lock()
	defer d.mu.Unlock()
	if accepts { // the process outlived its connection, so that disconnect is no longer evidence
		p.disconnect = disconnect{}
	}
	unprompted := p.idleConn == idleConnBroken || p.idleConn == idleConnNone && !p.disconnect.at.IsZero()
	if vanished {
		unprompted = p.closedPeriod.covers(p.disconnect)
	}
	return !accepts && unprompted && !p.portShared && p.direct(), vanished
}

// networkWorks reports whether this machine's network still works, that is, whether another connected process accepts a
// connection. If there is no other process, it returns true only if the client closed its connection cleanly.
func (d *Detector) networkWorks(ctx context.Context, suspect *process) bool {
	ports, alone := d.otherPorts(suspect)
	return alone && suspect.disconnect.orderly || d.anyAccepts(ctx, ports[:min(len(ports), maxNetworkProbes)])
}

// otherPorts returns a port of each other process that is connected. alone is true if there is no other process.
func (d *Detector) otherPorts(suspect *process) (ports []port, alone bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	alone = true
	for _, p := range d.processes {
		if p.ports == nil || slices.Contains(suspect.ports, p.ports[0]) {
			continue
		}
		if alone = false; p.absentSince.IsZero() {
			ports = append(ports, p.ports[0])
		}
	}
	return ports, alone
}

// anyAccepts connects to all ports concurrently, and returns true as soon as one accepts.
func (d *Detector) anyAccepts(ctx context.Context, ports []port) bool {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	results := make(chan error, len(ports))
	for _, to := range ports {
		supervisor.Go(ctx, func() { results <- d.probe(ctx, to) })
	}
	for range ports {
		select {
		case err := <-results:
			if err == nil {
				return true
			}
		case <-ctx.Done():
			return false
		}
	}
	return false
}

// lastReport returns when p last reported to its master, or zero if that is unknown.
func (d *Detector) lastReport(ctx context.Context, p *process) report {
	return d.lastReportWithin(ctx, reportTimeout, p.paths[0], d.findPort)
}

func (d *Detector) lastReportWithin(ctx context.Context, limit time.Duration, of znode.Path, find portFinder) report {
	if d.o.LastReport == nil {
		return report{}
	}
	defer supervisor.Within(ctx, limit)()
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	at, interval, err := d.o.LastReport(ctx, of, find)
	if err != nil {
		d.o.Log.Debug().Err(err).Str("znode", string(of)).Msg("the master does not say whether it hears this server")
		return report{}
	}
	return report{at, interval}
}

// findPort returns the name and the address of the port of a znode's owner, or empty strings if they are unknown.
func (d *Detector) findPort(path znode.Path) (name, address string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, p := range d.processes {
		if p.ports != nil && slices.Contains(p.paths, path) {
			return p.names[0], string(p.ports[0])
		}
	}
	return "", ""
}

// declareCrashed ends the session of p, unless another server objects or detection is paused for the cluster. It
// returns the delay until the next probe.
func (d *Detector) declareCrashed(ctx context.Context, p *process, s *suspicion) (next time.Duration) {
	session, epoch := d.session(p.id), s.epoch
	if session == nil || d.paused(p.cluster) {
		return maxProbeInterval
	}
	others := d.otherServers()
	delete(others, s.server) // the session's server has already had its time to answer
	responses, err := d.ask(ctx, others, answerTimeout, p.id, verdictOn(p, session))
	if err != nil || !d.mayEndSession(ctx, p, s) || d.failed() {
		return retryDelay
	}
	for server, t := range responses {
		if t.Proxied {
			d.o.Log.Info().Str("session", p.id.Hex()).Str("witness", server).Strs("ports", p.names).
				Msg("a server looks crashed from here, but another member has seen a proxy answer for it")
			return maxProbeInterval
		}
		if t.Alive || s.vanished && t.IdleConnOpen {
			d.o.Log.Info().Str("session", p.id.Hex()).Str("witness", server).Strs("ports", p.names).
				Msg("a server looks crashed from here, but another member still reaches it")
			return maxProbeInterval
		}
	}
	d.o.Sessions.EndCrashed(p.id, epoch, p.absentSince)
	return retryDelay
}

// The notes of both topics are named after their sessions.
const (
	verdicts notes.Topic[verdict] = "verdict"
	mistakes notes.Topic[Mistake] = "mistake"
)

// verdict is written before a session is ended because of a crash, so that any server can recognise the client if it
// returns.
type verdict struct {
	Password []byte     `json:"password"` // the SHA-256 of the session's password
	Cluster  znode.Path `json:"cluster"`
	Port     string     `json:"port"`
}

// Mistake describes a process that was declared crashed, but came back with the password of its session.
type Mistake struct {
	Session znode.SessionID `json:"session"`
	Cluster znode.Path      `json:"cluster"`
	// Port is the host:port on which the process listens.
	Port     string    `json:"port"`
	Returned time.Time `json:"returned"`
	// ResumedBy names the operator who resumed detection. While it is empty, detection is paused for the cluster.
	ResumedBy string `json:"resumedBy,omitempty"`
}

func verdictOn(p *process, s *record.Session) store.Op {
	sum := sha256.Sum256(s.Password[:])
	return verdicts.Put(p.id.Hex(), verdict{Password: sum[:], Cluster: p.cluster, Port: p.names[0]})
}

func (d *Detector) returned(id znode.SessionID, password []byte) {
	v, suspect := verdicts.Get(d.o.Notes, id.Hex())
	if sum := sha256.Sum256(password); !suspect || !bytes.Equal(sum[:], v.Password) {
		return
	}
	if _, known := d.Mistake(id); known || !d.endedAsCrashed(id) {
		return
	}
	d.o.Log.Error().Str("session", id.Hex()).Str("port", v.Port).Str("cluster", string(v.Cluster)).
		Str("hint", "find the proxy or firewall between them, then run: hquorum crash-detection resume").
		Msg("a server that was declared crashed came back: crash detection is paused for its cluster")
	d.queueNote(mistakes.Put(id.Hex(), Mistake{Session: id, Cluster: v.Cluster, Port: v.Port, Returned: time.Now()}))
}

// endedAsCrashed reports whether a verdict was carried out.
func (d *Detector) endedAsCrashed(id znode.SessionID) (crashed bool) {
	d.o.Replica.View(func(v *replica.View) {
		for ephemeral, departure := range v.Departures() {
			crashed = crashed || ephemeral.Session == id && departure.Crashed()
		}
	})
	return crashed
}

// Mistake returns the mistake that was made about a session. ok is false if none is known.
func (d *Detector) Mistake(id znode.SessionID) (m Mistake, ok bool) {
	return mistakes.Get(d.o.Notes, id.Hex())
}

// Mistakes returns the mistakes that currently pause detection, oldest first.
func (d *Detector) Mistakes() []Mistake {
	all := slices.SortedFunc(maps.Values(mistakes.All(d.o.Notes)), func(a, b Mistake) int {
		return a.Returned.Compare(b.Returned)
	})
	return slices.DeleteFunc(all, func(m Mistake) bool { return m.ResumedBy != "" })
}

func (d *Detector) paused(cluster znode.Path) bool {
	return slices.ContainsFunc(d.Mistakes(), func(m Mistake) bool { return m.Cluster == cluster })
}

// Resume resumes detection for a cluster, or for all clusters if cluster is empty. by names the operator, and must not
// be empty. Resume returns the mistakes that had paused detection.
func (d *Detector) Resume(ctx context.Context, cluster znode.Path, by string) ([]Mistake, error) {
	resumed := slices.DeleteFunc(d.Mistakes(), func(m Mistake) bool { return cluster != "" && m.Cluster != cluster })
	var notes []store.Op
	for _, m := range resumed {
		m.ResumedBy = by
		notes = append(notes, mistakes.Put(m.Session.Hex(), m))
	}
	if err := d.post(ctx, notes...); err != nil || len(notes) == 0 {
		return nil, err
	}
	d.o.Log.Warn().Str("by", by).Str("cluster", string(cluster)).Msg("crash detection is resumed")
	return resumed, d.o.Replica.CatchUp(ctx, d.o.Store)
}
