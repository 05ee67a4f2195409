package external

import (
	"fmt"
	"slices"
	"strings"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/hquorum/hquorum/api/membership"
	"github.com/hquorum/hquorum/internal/base/textfmt"
	"github.com/hquorum/hquorum/internal/base/timeouts"
	"github.com/hquorum/hquorum/internal/storage/fault"
)

// This file turns the monitor's state into a description of etcd for operators, and compares the configured endpoints
// with etcd's members.

const (
	// minReportedReads is the number of late reads from which an endpoint counts as down. A hiccup does not reach it.
	minReportedReads = 10
	// minForeignPolls is how often another etcd must answer at most endpoints before ours counts as replaced.
	minForeignPolls = int(timeouts.Silence / pollInterval)
)

// describe returns a Membership with only the fields that are about etcd.
func (m *monitor) describe() (all membership.Membership) {
	m.mu.Lock()
	defer m.mu.Unlock()
	now, r := time.Now(), compareEndpoints(m.endpoints, m.members)
	up, down := 0, 0
	for _, e := range m.endpoints {
		d := m.describeMember(e)
		d.Endpoint, d.Problem = e.name, m.problemOf(e, now)
		d.Up, d.Refuses, d.Removed = d.Problem == "", e.refusal != nil, slices.Contains(r.removed, e.name)
		switch {
		case d.Up:
			up++
		case d.Removed && e.foreign > 0: // it has a better description
		case d.Removed:
			d.Problem = "is not a member of etcd"
		case !e.status.GetIsLearner():
			down++
		}
		all.Etcd = append(all.Etcd, d)
	}
	all.EtcdUnlisted, all.Survives = r.unlisted, r.survives(up, down)
	if all.Refused() { // that is no evidence of a lost majority
		all.Survives = 0
	}
	return all
}

// describeMember returns what a member has last reported about itself, or the zero value if it is silent.
func (m *monitor) describeMember(e *endpoint) (d membership.EtcdMember) {
	if e.silent {
		return d
	}
	d = membership.EtcdMember{
		Role: membership.MemberFollower, Version: e.status.GetVersion(), CertificateEnds: e.gauges.certificateEnds,
		ReadMs: float64(e.latency.Microseconds()) / 1000, FlushMs: float64(e.gauges.flush.Microseconds()) / 1000,
		Database: e.gauges.database(e.status, m.pd),
	}
	h := m.history
	d.Database.Revisions, d.Database.KeptSince, d.Database.NeverCompacted = h.last-h.oldest, h.since, h.oldest == 1
	d.Database.CompactionProblem = h.problem
	if e == m.leader.Load() {
		d.Role = membership.MemberLeader
	} else if e.status.GetIsLearner() {
		d.Role = membership.MemberLearner
	}
	if e.gauges.flush >= timeouts.Slow {
		d.DiskProblem = "the disk is slow: a flush takes " + textfmt.Duration(e.gauges.flush)
	}
	return d
}

// problemOf returns why an endpoint does not count as up, or "". Slowness is a problem only if a majority of the
// endpoints is healthy.
func (m *monitor) problemOf(e *endpoint, now time.Time) string {
	minority := func(bad func(*endpoint) bool) bool {
		return len(without(m.endpoints, bad)) >= majority(len(m.endpoints))
	}
	asLate := func(o *endpoint) bool {
		return o.lags(now) && timeouts.LateFactor*o.late > e.late || o.gauges.flush >= timeouts.Slow
	}
	asSlow := func(o *endpoint) bool {
		return o.gauges.flush == 0 || timeouts.LateFactor*o.gauges.flush > e.gauges.flush
	}
	switch {
	case e.foreign > 0:
		return "belongs to another etcd"
	case e.refusal != nil:
		return "refuses hquorum: " + e.refusal.Error()
	case e.silent:
		return "does not answer"
	case e.status.GetIsLearner():
		return "is a learner, and serves no clients"
	case e.leaderless >= maxLeaderlessPolls:
		return "has no leader"
	case e.damage != nil && e.avoided:
		return "has damaged data"
	case (e.failed || e.stuck >= minReportedReads) && now.Sub(e.lastReadAt) >= timeouts.Silence:
		return "answers, but completes no read"
	case e.gauges.flush >= timeouts.Slow && minority(asSlow): // reads do not reveal a slow leader, who delays them all
		return "has a much slower disk than the others"
	case e.lags(now) && e.late >= minReportedReads && minority(asLate):
		return "has not kept up with the others in the last " + textfmt.Duration(quietPeriod)
	}
	return ""
}

// trouble returns why etcd refuses hquorum's writes, or nil.
func (m *monitor) trouble() error {
	m.mu.Lock()
	defer m.mu.Unlock()
	refusing := slices.IndexFunc(m.endpoints, func(e *endpoint) bool { return e.refusal != nil })
	works := slices.ContainsFunc(m.endpoints, func(e *endpoint) bool { return e.refusal == nil && !e.silent })
	foreign := without(m.endpoints, func(e *endpoint) bool { return e.foreign < minForeignPolls })
	switch {
	case 2*len(foreign) > len(m.endpoints) && !works:
		return fmt.Errorf("%w; to keep the tree, %s; %s", fault.ErrReplaced, fault.RescueSteps(fault.LostServer{}),
			fault.AcceptRestore)
	case refusing >= 0 && !works:
		return fmt.Errorf("etcd refuses hquorum: %w; %s", m.endpoints[refusing].refusal,
			adviceForRefusal(m.endpoints[refusing].refusal))
	case len(m.alarms) > 0:
		kinds := kindsOf(m.alarms)
		err := fmt.Errorf("etcd refuses writes: it has the alarm %s; %s", strings.Join(kinds, " and "),
			adviceForAlarms(m.alarms))
		if slices.Contains(kinds, pb.AlarmType_NOSPACE.String()) {
			return fault.NoSpace{Reason: err}
		}
		return err
	}
	return nil
}

// kindsOf reduces alarms such as "memberID:7 alarm:NOSPACE" to their kinds.
func kindsOf(alarms []string) (kinds []string) {
	for _, alarm := range alarms {
		kinds = append(kinds, strings.TrimSpace(alarm[strings.LastIndex(alarm, ":")+1:]))
	}
	slices.Sort(kinds)
	return slices.Compact(kinds)
}

func adviceForAlarms(alarms []string) string {
	if slices.Contains(kindsOf(alarms), "CORRUPT") {
		return "as its administrator, replace the member that etcdctl alarm list names, and run etcdctl alarm disarm"
	}
	return "as its administrator, free some space (etcdctl compact, defrag) and run etcdctl alarm disarm"
}

// coverage is the result of comparing the endpoints with etcd's members.
type coverage struct {
	// direct means that the endpoints are addresses of members. Otherwise they may be those of a load balancer.
	direct   bool
	voters   int
	removed  []string // endpoints at which etcd has no member
	unlisted []string // addresses of voters that no endpoint reaches
}

// compareEndpoints compares endpoints with members, which may be nil. An endpoint belongs to the member that advertises
// its address, or that has last answered there.
func compareEndpoints(endpoints []*endpoint, members []*pb.Member) (r coverage) {
	const usualVoters = 3
	switch {
	case members == nil:
		return coverage{direct: true, voters: len(endpoints)}
	case proxied(members):
		return coverage{voters: usualVoters}
	}
	for _, e := range endpoints {
		gone := e.silent && e.status != nil && !slices.ContainsFunc(members, e.reaches)
		r.direct = r.direct || gone || slices.ContainsFunc(members, e.advertisedBy)
	}
	for _, e := range endpoints {
		if r.direct && e.silent && !slices.ContainsFunc(members, e.reaches) {
			r.removed = append(r.removed, e.name)
		}
	}
	for _, m := range members {
		if m.IsLearner {
			continue
		}
		r.voters++
		reached := slices.ContainsFunc(endpoints, func(e *endpoint) bool { return e.reaches(m) })
		if r.direct && !reached && len(m.ClientURLs) > 0 {
			r.unlisted = append(r.unlisted, addressOf(m.ClientURLs[0]))
		}
	}
	slices.Sort(r.unlisted)
	return r
}

func (e *endpoint) advertisedBy(m *pb.Member) bool {
	return slices.ContainsFunc(m.ClientURLs, func(url string) bool {
		return strings.EqualFold(addressOf(url), addressOf(e.name))
	})
}

func (e *endpoint) reaches(m *pb.Member) bool {
	return e.advertisedBy(m) || e.status.GetHeader().GetMemberId() == m.ID
}

// survives returns how many more members may fail, or -1 if no endpoint is up. up and down count the endpoints of
// voters. One endpoint that is up proves that etcd has a majority. Members that no endpoint shows are assumed to be up.
func (r coverage) survives(up, down int) int {
	spare := max((r.voters-1)/2-down, 0)
	if r.direct && r.unlisted != nil || up == 0 {
		return min(spare, up-1)
	}
	return spare
}
