package member

import (
	"context"
	"slices"
	"time"

	"go.etcd.io/etcd/api/v3/version"

	"github.com/hquorum/hquorum/internal/base/dialer"
	"github.com/hquorum/hquorum/internal/etcd/bootstrap"
)

// This file builds the handshake with which a member describes itself at its peer port, and probes the other servers
// for theirs.

// resetHandshake sets the handshake that the server sends while etcd is not running. An empty server gets a new ID each
// time.
func (m *member) resetHandshake() {
	g := &bootstrap.Handshake{
		Name: m.own.Name, URL: m.own.Advertise[0].String(), Etcd: version.Version, ID: newMemberID(),
		List: m.own.Addresses(), Certified: true,
		Process: m.process, Former: m.data == nil && (m.retired != nil || m.Dir.HadData()),
		Replaced: m.lastRetirement.Reason, Lost: m.lastRetirement.Lost,
	}
	if m.data != nil {
		g.ID, g.Quorum, g.Members = m.data.Member, m.data.Quorum, m.data.Members
		g.Removed, g.Past, g.Written, g.Replays = m.data.Removed, m.data.Past, m.data.Written, true
	}
	m.baseHandshake.Store(g)
}

// announceStart records in the handshake whether this member is about to start its etcd.
func (m *member) announceStart(runs bool) {
	g := *m.baseHandshake.Load()
	g.Runs = runs
	m.baseHandshake.Store(&g)
}

// Handshake implements PolledQuorum.
func (m *member) Handshake() *bootstrap.Handshake {
	g := *m.baseHandshake.Load()
	e := m.etcd.Load()
	if e == nil {
		return &g
	}
	g.ID, g.Quorum, g.Runs, g.Flush = e.ID(), e.Quorum(), true, m.disk.Slowest()
	g.Locked = m.generations.Load().Locked()
	if g.Past, g.Replays = m.generations.Load().Past(); m.hasServed.Load() {
		g.Written = time.Now().UTC().Truncate(time.Second)
	}
	for _, peer := range g.Members {
		if e.HasRemoved(peer.ID) {
			g.Removed = append(slices.Clip(g.Removed), peer.ID)
		}
	}
	if members := e.Members(); len(members) > 0 { // a joining member does not know them yet
		g.Members = members
	}
	if e.Term() > 1 {
		g.Token = ""
	}
	select {
	case <-e.Stopped():
	default:
		g.Leader = e.Leader()
		g.Serves = g.Token == "" && g.Leader != ""
	}
	return &g
}

// Leader implements PolledQuorum.
func (m *member) Leader() string { return m.etcd.Load().Leader() }

// CalledBy implements PolledQuorum.
func (m *member) CalledBy(url string) bool { return m.port.CalledBy(url) }

// ProbeOthers implements PolledQuorum. It also probes the servers of other quorums that have called lately.
func (m *member) ProbeOthers(ctx context.Context, self *bootstrap.Handshake) []bootstrap.Reply {
	others := m.peers.ProbeAll(ctx, m.othersOf(self, m.port.CallersSince(time.Now().Add(-callerTimeout))...))
	if ctx.Err() == nil {
		m.onPoll(m.Handshake(), others) // after a pause, self may lack the very writes that the others have lost
	}
	return others
}

// probeAtStart probes the others. If the quorum already includes a majority of the member list, it waits only briefly
// for a machine that is down. A member with retired data cannot start without the others' responses, so it waits
// longer.
func (m *member) probeAtStart(ctx context.Context, self *bootstrap.Handshake) []bootstrap.Reply {
	if self.HasMajorityOf(self.List) && m.retired == nil {
		var cancel context.CancelFunc
		ctx, cancel = dialer.WithTimeout(ctx, 3*probeInterval)
		defer cancel()
	}
	return m.peers.ProbeAll(ctx, m.othersOf(self))
}

// callers returns the peer URLs of the servers outside the member list whose etcd has called this empty server, and so
// counts it as a member.
func (m *member) callers(self *bootstrap.Handshake) []string {
	since := time.Now().Add(-callerTimeout)
	if len(self.List) == 1 { // nothing else could ever reveal that it was a member
		since = time.Time{}
	}
	return slices.DeleteFunc(m.port.CallersSince(since), func(url string) bool {
		return slices.Contains(self.List, bootstrap.Address(url))
	})
}

// othersOf returns one peer URL for each other server: the members in self, the configured servers, and those in more.
// A member that has moved to a new address also probes its former one, unless it is the only member.
func (m *member) othersOf(self *bootstrap.Handshake, more ...string) []string {
	var urls []string
	for _, known := range self.Members {
		if known.ID != self.ID || len(self.Members) > 1 && !self.AtRecordedAddress() {
			urls = append(urls, known.URLs[0])
		}
	}
	for _, url := range append(m.own.Others(), more...) {
		same := func(known string) bool { return bootstrap.Address(known) == bootstrap.Address(url) }
		if !slices.ContainsFunc(urls, same) {
			urls = append(urls, url)
		}
	}
	slices.Sort(urls)
	return urls
}

// DiskDelays implements PolledQuorum.
func (m *member) DiskDelays() time.Duration { return m.disk.Delays() }
