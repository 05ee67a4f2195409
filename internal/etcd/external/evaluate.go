package external

import (
	"fmt"
	"strings"
	"time"

	"github.com/coreos/go-semver/semver"
	"github.com/dustin/go-humanize"

	"github.com/hquorum/hquorum/internal/storage/fault"
)

// evaluate returns the findings for a server that would use this etcd with the configuration c.
func (s *inspection) evaluate(c Config) []fault.Finding {
	return []fault.Finding{
		s.evaluateKind(), s.evaluateEndpoints(), s.evaluateProgress(), s.evaluateOps(), s.evaluateBytes(c),
		s.evaluateLease(), s.evaluateAccess(c), s.evaluatePrefix(c), s.evaluateAlarms(), s.evaluateSpace(),
		s.evaluateHistory(), s.evaluateCoverage(),
	}
}

func (s *inspection) evaluateKind() fault.Finding {
	f := fault.NewFinding("kind", "etcd "+s.oldest.String())
	if s.pd {
		f.Found = strings.TrimSpace("PD "+s.pdVersion) + ", etcd " + s.oldest.String()
		f.Note = "its keys are left alone; never turn etcd's auth on, PD fails with it"
	}
	switch {
	case s.oldest.LessThan(semver.Version{Major: 3, Minor: 4}):
		f.Verdict, f.Note = fault.Refused, "etcd 3.4 is needed"
	case !forProduction(*s.oldest):
		f.Verdict, f.Note = fault.Risky, "etcd before 3.4.22 and 3.5.6, its own minimum versions for production, "+
			"can lose or damage data: upgrade it"
	}
	return f
}

func (s *inspection) evaluateEndpoints() fault.Finding {
	var silent, apart []string
	for _, p := range s.endpoints {
		switch {
		case p.err != nil:
			silent = append(silent, p.endpoint)
		case p.status.Leader == 0:
			apart = append(apart, p.endpoint)
		}
	}
	f := fault.NewFinding("endpoints", fmt.Sprintf("%d of %d answer", len(s.endpoints)-len(silent), len(s.endpoints)))
	var notes []string
	if len(silent) > 0 {
		notes = append(notes, "silent: "+strings.Join(silent, ", "))
	}
	if len(apart) > 0 {
		notes = append(notes, "cut off from the others: "+strings.Join(apart, ", "))
	}
	if len(notes) > 0 {
		f.Verdict, f.Note = fault.Unknown, strings.Join(notes, "; ")
	}
	if !s.hasLeader() {
		f.Verdict, f.Note = fault.Unknown, "there is no leader: most of the members are unreachable"
	}
	return f
}

func (s *inspection) evaluateProgress() fault.Finding {
	if proxied(s.members) {
		return fault.NewFinding("progress of watches", "dropped by grpc-proxy").With(fault.WorkedAround,
			"sync writes a key of its own under the prefix instead")
	}
	if progressTrusted(*s.oldest) {
		return fault.NewFinding("progress of watches", "in order")
	}
	return fault.NewFinding("progress of watches", "overtakes events").With(fault.WorkedAround,
		"fixed in etcd 3.4.25 and 3.5.8; sync writes a key of its own under the prefix instead")
}

func (s *inspection) evaluateOps() fault.Finding {
	f := fault.NewFinding("ops in a transaction", fmt.Sprint(s.txnOps))
	switch {
	case s.txnOps == 0:
		f.Found, f.Verdict, f.Note = "?", fault.Unknown, fmt.Sprintf("%d are assumed", externalTxnOps)
	case s.txnOps < leastTxnOps:
		f.Verdict, f.Note = fault.Refused, fmt.Sprintf("start etcd with --max-txn-ops=%d, its default",
			externalTxnOps)
	case s.txnOps >= mostTxnOps:
		f.Found = fmt.Sprintf("at least %d", mostTxnOps)
	}
	return f
}

func (s *inspection) evaluateBytes(c Config) fault.Finding {
	want := c.wantedBytes()
	f := fault.NewFinding("bytes in a request", fmt.Sprintf("at least %d", max(want, s.requestBytes)))
	switch {
	case s.requestBytes == 0 && want > externalBytes:
		f.Found, f.Verdict, f.Note = "?", fault.Unknown, fmt.Sprintf("%d are assumed", externalBytes)
	case s.requestBytes == 0:
		f.Found, f.Verdict, f.Note = "?", fault.Unknown, "the default is assumed"
	case s.requestBytes < want:
		f.Found, f.Verdict = fmt.Sprint(s.requestBytes), fault.Refused
		f.Note = fmt.Sprintf("a request of --jute-maxbuffer %d does not fit; ", c.MaxBuffer)
		if s.pd {
			f.Note += fmt.Sprintf("start a PD newer than 4.0 with max-request-bytes = %d in its TOML file", want)
		} else {
			f.Note += fmt.Sprintf("start etcd with --max-request-bytes=%d", want)
		}
		if fitting := s.requestBytes/4*3 - 8<<10; c.MaxBuffer > 0 && fitting >= leastBuffer {
			f.Note += fmt.Sprintf(", or this with --jute-maxbuffer %d", fitting)
		}
	}
	return f
}

func (s *inspection) evaluateLease() fault.Finding {
	f := fault.NewFinding("shortest lease", s.shortestLease.String())
	switch {
	case s.shortestLease == 0:
		f.Found, f.Verdict = "?", fault.Unknown
	case s.shortestLease > 2*time.Second:
		f.Verdict, f.Note = fault.WorkedAround, "sessions still expire to the millisecond; "+
			"only the failure of an hquorum server "+
			"takes that long to detect"
	}
	return f
}

func (s *inspection) evaluateAccess(c Config) fault.Finding {
	who := "everybody"
	if c.User != "" {
		who = c.User
	}
	f := fault.NewFinding("access to "+c.Prefix, "read and write as "+who)
	switch {
	case s.access == nil:
	case denied(s.access):
		f.Found, f.Verdict, f.Denied = s.access.Error(), fault.Refused, true
		f.Note = fmt.Sprintf("grant the permission to one of the user's roles: etcdctl role grant-permission ROLE "+
			"--prefix=true readwrite %s; or check --etcd-user and --etcd-password", c.Prefix)
	default:
		f.Found, f.Verdict, f.Note = "?", fault.Unknown, s.access.Error()
	}
	return f
}

func (s *inspection) evaluatePrefix(c Config) fault.Finding {
	f := fault.NewFinding("prefix", c.Prefix)
	if s.pd && belongsToPD(c.Prefix) {
		f.Verdict, f.Note = fault.Refused, "PD and its clients keep their own keys there; choose another --prefix, "+
			"such as /hquorum/"
	}
	return f
}

func (s *inspection) evaluateAlarms() fault.Finding {
	f := fault.NewFinding("alarms", "none")
	switch {
	case len(s.alarms) > 0:
		f.Found, f.Verdict = strings.Join(s.alarms, ", "), fault.Refused
		f.Note = "it refuses writes; " + adviceForAlarms(s.alarms)
	case s.alarmsErr != nil:
		f.Found, f.Verdict, f.Note = "?", fault.Unknown, s.alarmsErr.Error()
	}
	return f
}

// evaluateSpace evaluates the database that is closest to its quota.
func (s *inspection) evaluateSpace() fault.Finding {
	f, fullest := fault.NewFinding("database", "?").With(fault.Unknown, "etcd reports no size, or no quota"), 0.0
	for _, p := range s.endpoints {
		d := p.gauges.database(p.status, s.pd)
		share := float64(d.Size) / float64(d.Quota)
		if d.Quota <= 0 || share <= fullest {
			continue
		}
		fullest = share
		f = fault.NewFinding("database", humanize.IBytes(uint64(d.Size))+" of "+humanize.IBytes(uint64(d.Quota)))
		switch {
		case d.QuotaAssumed:
			f = f.With(fault.Unknown, "etcd does not report its quota, so the default is assumed")
		case d.NearlyFull():
			f = f.With(fault.Risky, "compact and defragment etcd, or raise its setting quota-backend-bytes")
		}
	}
	return f
}

func (s *inspection) evaluateHistory() fault.Finding {
	const note = "hquorum compacts it if its own revisions fill the quota, and its etcd user may"
	switch s.history.oldest {
	case 0:
		return fault.NewFinding("history", "?").With(fault.Unknown, note)
	case 1:
		return fault.NewFinding("history", fmt.Sprintf("never compacted, at revision %d", s.history.last)).
			With(fault.Good, note)
	}
	return fault.NewFinding("history", "compacted at least once").With(fault.Good, note)
}

func (s *inspection) evaluateCoverage() fault.Finding {
	r := compareEndpoints(s.initialEndpoints(), s.members)
	f := fault.NewFinding("voting members", fmt.Sprint(r.voters))
	switch {
	case s.members == nil, proxied(s.members):
		return fault.NewFinding(f.Subject, "?").With(fault.Unknown, "the endpoint does not list etcd's members")
	case r.unlisted != nil:
		return f.With(fault.Risky, "add "+strings.Join(r.unlisted, ",")+" to --etcd-endpoints")
	case r.removed != nil:
		return f.With(fault.Risky, "remove "+strings.Join(r.removed, ",")+" from --etcd-endpoints")
	case !r.direct && len(s.endpoints) < r.voters:
		return f.With(fault.Unknown, "a load balancer is assumed; without one, list all members in --etcd-endpoints")
	}
	return f
}

// usable reports whether a server would start, and could write.
func (s *inspection) usable(findings []fault.Finding) bool {
	return fault.Refuse(findings) == nil && s.hasLeader()
}
