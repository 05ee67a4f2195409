package external

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/coreos/go-semver/semver"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/hquorum/hquorum/internal/storage/fault"
)

// This file inspects an external etcd once, before it is used: its version, its members, its limits and hquorum's
// permissions. evaluate.go turns the result into findings.

// inspection is what the endpoints of an external etcd have returned at startup.
type inspection struct {
	endpoints []endpointInfo
	oldest    *semver.Version
	cluster   uint64
	alarms    []string
	alarmsErr error        // why the alarms are unknown
	members   []*pb.Member // nil if unknown
	history   history

	pd        bool
	pdVersion string // PD's version, if it is known

	txnOps        int           // 0 if unknown
	requestBytes  int           // a lower bound for the size of a request; 0 if unknown
	shortestLease time.Duration // the shortest TTL that etcd grants; 0 if unknown
	access        error         // why hquorum cannot read and write below the prefix, or nil
}

// endpointInfo is what one endpoint has returned.
type endpointInfo struct {
	endpoint   string
	status     *pb.StatusResponse
	restricted bool // status is a substitute: see askStatus
	gauges     gauges
	members    []*pb.Member
	limits     bounds
	pd         string
	isPD       bool
	err        error
}

// inspect finds out what kind of etcd the client is connected to. It queries the endpoints concurrently. It ignores
// those that do not respond, but at least one must.
func inspect(ctx context.Context, client *clientv3.Client, secrets *tls.Config, c Config) (inspection, error) {
	s := inspection{endpoints: make([]endpointInfo, len(c.Endpoints))}
	visiting, cancel := context.WithTimeout(ctx, c.DialTimeout)
	defer cancel()
	var asking sync.WaitGroup
	for i, endpoint := range c.Endpoints {
		asking.Go(func() { s.endpoints[i] = inspectEndpoint(visiting, client, secrets, c, endpoint) })
	}
	asking.Wait()
	if err := s.combine(); err != nil {
		return s, err
	}
	ctx, cancel = context.WithTimeout(ctx, c.DialTimeout) // a silent endpoint has used up the first one
	defer cancel()
	conn, err := client.Dial(s.leaderEndpoint().endpoint)
	if err != nil {
		return s, err
	}
	defer conn.Close()
	s.shortestLease = leastLease(ctx, pb.NewLeaseClient(conn))
	s.access = access(ctx, pb.NewKVClient(conn), c.Prefix)
	s.members, s.history = s.leaderEndpoint().members, history{}.next(ctx, pb.NewKVClient(conn), c.Prefix)
	if s.leaderEndpoint().restricted {
		s.alarms, s.alarmsErr = listAlarms(ctx, conn)
	}
	return s, nil
}

// initialEndpoints returns the state of each endpoint with which the monitor begins.
func (s *inspection) initialEndpoints() (all []*endpoint) {
	for _, p := range s.endpoints {
		e := &endpoint{name: p.endpoint, status: p.status, restricted: p.restricted, gauges: p.gauges}
		e.silent, e.refusal = p.err != nil, refusalOf(p.err)
		if p.err == nil && p.status.Leader == 0 {
			e.leaderless = maxLeaderlessPolls
		}
		all = append(all, e)
	}
	return all
}

// leaderEndpoint returns the endpoint that leads in the latest term, or else the first that has a leader, or else the
// first that responds. A member whose disk has stalled still names a leader, but would keep the start waiting.
func (s *inspection) leaderEndpoint() endpointInfo {
	answers := slices.IndexFunc(s.endpoints, func(p endpointInfo) bool { return p.err == nil })
	hasLeader := func(p endpointInfo) bool { return p.err == nil && p.status.Leader != 0 }
	if led := slices.IndexFunc(s.endpoints, hasLeader); led >= 0 {
		answers = led
	}
	for i, e := range s.initialEndpoints() {
		if e.leads() && e.status.RaftTerm >= s.endpoints[answers].status.RaftTerm {
			answers = i
		}
	}
	return s.endpoints[answers]
}

// inspectEndpoint queries one endpoint.
func inspectEndpoint(ctx context.Context, client *clientv3.Client, secrets *tls.Config, c Config,
	endpoint string) endpointInfo {
	p := endpointInfo{endpoint: endpoint}
	conn, err := client.Dial(endpoint)
	if err != nil {
		p.err = err
		return p
	}
	defer conn.Close()
	p.status, p.restricted, p.err = askStatus(ctx, conn, false)
	if p.err != nil {
		return p
	}
	p.members = listMembers(ctx, conn, false) // before the slow questions, because it reveals a proxy
	kv := pb.NewKVClient(conn)
	p.limits = measure(ctx, kv, c)
	p.pd, p.isPD = isPD(ctx, kv, secrets, endpoint)
	p.gauges = scrape(ctx, secrets, endpoint, pollTimeout)
	if p.restricted {
		p.gauges.complete(p.status)
	}
	return p
}

// combine merges the results of the endpoints into the fields for the whole cluster.
func (s *inspection) combine() error {
	var failure error
	for _, p := range s.endpoints {
		if p.err != nil {
			failure = p.err
			continue
		}
		v, err := semver.NewVersion(p.status.Version)
		if err != nil {
			return fmt.Errorf("%w: it calls itself version %q", fault.ErrUnsupported, p.status.Version)
		}
		if id := p.status.Header.ClusterId; s.cluster == 0 {
			s.cluster = id
		} else if s.cluster != id {
			return fmt.Errorf("%w: the endpoints belong to different clusters (%s): remove the wrong ones from "+
				"--etcd-endpoints", fault.ErrRefused, s.clusters())
		}
		if s.oldest == nil || v.LessThan(*s.oldest) {
			s.oldest = v
		}
		if p.isPD {
			s.pd, s.pdVersion = true, p.pd
		}
		s.txnOps = minKnown(s.txnOps, p.limits.txnOps)
		s.requestBytes = minKnown(s.requestBytes, p.limits.requestBytes)
		for _, alarm := range Alarms(p.status) {
			if !slices.Contains(s.alarms, alarm) {
				s.alarms = append(s.alarms, alarm)
			}
		}
	}
	if s.oldest == nil {
		return failure
	}
	return nil
}

// clusters names the cluster of each endpoint that has answered.
func (s *inspection) clusters() string {
	var all []string
	for _, p := range s.endpoints {
		if p.err == nil {
			all = append(all, fmt.Sprintf("%s to %x", addressOf(p.endpoint), p.status.Header.ClusterId))
		}
	}
	return strings.Join(all, ", ")
}

// Alarms returns the cluster's alarms from a member's status. The errors in a status may also include that the member
// has no leader. That is not an alarm: a member that is cut off has no leader, while the others keep working.
func Alarms(s *pb.StatusResponse) []string {
	noLeader := rpctypes.ErrorDesc(rpctypes.ErrGRPCNoLeader)
	return slices.DeleteFunc(slices.Clone(s.Errors), func(text string) bool { return text == noLeader })
}

// minKnown returns the smaller of two values, of which 0 means unknown and is ignored.
func minKnown(a, b int) int {
	if a == 0 || b != 0 && b < a {
		return b
	}
	return a
}

// kind returns the name of the product, for messages.
func (s *inspection) kind() string {
	if s.pd {
		return "pd"
	}
	return "etcd"
}

// hasLeader reports whether any endpoint knows a leader.
func (s *inspection) hasLeader() bool {
	return slices.ContainsFunc(s.endpoints, func(p endpointInfo) bool { return p.err == nil && p.status.Leader != 0 })
}

// denied reports whether err is a failure of authentication or authorization, as opposed to a temporary one.
func denied(err error) bool {
	for _, refusal := range []error{
		rpctypes.ErrPermissionDenied, rpctypes.ErrUserEmpty, rpctypes.ErrUserNotFound, rpctypes.ErrInvalidAuthToken,
		rpctypes.ErrAuthFailed,
	} {
		if errors.Is(err, refusal) {
			return true
		}
	}
	return false
}

// forProduction reports whether a version has the fixes that etcd's own changelog asks for in production.
func forProduction(v semver.Version) bool { return patched(v, 22, 6) }

// progressTrusted reports whether a version sends progress notifications in order. Before 3.4.25 and 3.5.8, a
// notification could overtake the events that it covers (etcd issue 15220).
func progressTrusted(v semver.Version) bool { return patched(v, 25, 8) }

// patched reports whether v has a fix that came with 3.4.of34 and 3.5.of35, and that all later minor versions have.
func patched(v semver.Version, of34, of35 int64) bool {
	switch {
	case v.Major == 3 && v.Minor == 4:
		return v.Patch >= of34
	case v.Major == 3 && v.Minor == 5:
		return v.Patch >= of35
	}
	return true
}

// Report is what Check has found.
type Report struct {
	PD        bool
	Version   string
	Cluster   uint64
	Endpoints []Endpoint
	Findings  []fault.Finding
	Usable    bool
}

// Endpoint has the same fields as backend.EndpointReport.
type Endpoint struct {
	Endpoint, Version string
	Leader, Learner   bool
	Size              int64
	Problem           string
}

// Check reports what Connect would find, and changes nothing.
func Check(ctx context.Context, c Config) (Report, error) {
	client, s, err := dialAndInspect(ctx, &c)
	if err != nil {
		return Report{}, err
	}
	findings := s.evaluate(c)
	if found, _ := HasZetcd(ctx, client.KV); found { // the other findings report an etcd that is down
		findings = append(findings, fault.NewFinding("zetcd", "has znodes below /zk/").With(fault.Good,
			"hquorum does not read them: docs/etcd.md says how to take them over"))
	}
	r := Report{PD: s.pd, Version: s.oldest.String(), Cluster: s.cluster, Findings: findings,
		Usable: s.usable(findings)}
	for _, p := range s.endpoints {
		e := Endpoint{Endpoint: p.endpoint}
		if p.err != nil {
			e.Problem = p.err.Error()
		} else {
			e.Version, e.Size, e.Learner = p.status.Version, p.status.DbSize, p.status.IsLearner
			e.Leader = p.status.Leader != 0 && p.status.Leader == p.status.Header.MemberId
		}
		r.Endpoints = append(r.Endpoints, e)
	}
	return r, client.Close()
}

// HasZetcd reports whether zetcd has stored a znode in an etcd, as far as this user may see.
func HasZetcd(ctx context.Context, kv clientv3.KV) (bool, error) {
	for _, prefix := range []string{"/zk/\x01", "/zk/key/"} { // the znodes' data, in both of its layouts
		found, err := kv.Get(ctx, prefix, clientv3.WithPrefix(), clientv3.WithCountOnly())
		switch {
		case errors.Is(err, rpctypes.ErrPermissionDenied):
		case err != nil:
			return false, err
		case found.Count > 0:
			return true, nil
		}
	}
	return false, nil
}
