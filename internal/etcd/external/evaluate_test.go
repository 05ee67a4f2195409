package external

import (
	"context"
	"testing"
	"time"

	"github.com/coreos/go-semver/semver"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	"github.com/hquorum/hquorum/internal/storage/fault"
)

func TestEvaluationGivesEachDefectItsVerdict(t *testing.T) {
	old, good := semver.New("3.4.3"), semver.New("3.6.0")
	place := endpointInfo{status: &pb.StatusResponse{Leader: 1}}
	base := inspection{oldest: good, txnOps: 128, requestBytes: 3 << 19, shortestLease: 2 * time.Second}
	for name, c := range map[string]struct {
		change  func(*inspection)
		subject string
		want    fault.Verdict
	}{
		"all well":               {func(*inspection) {}, "kind", fault.Good},
		"too old":                {func(s *inspection) { s.oldest = semver.New("3.3.27") }, "kind", fault.Refused},
		"old":                    {func(s *inspection) { s.oldest = old }, "progress of watches", fault.WorkedAround},
		"not for production":     {func(s *inspection) { s.oldest = semver.New("3.5.5") }, "kind", fault.Risky},
		"just for production":    {func(s *inspection) { s.oldest = semver.New("3.5.6") }, "kind", fault.Good},
		"3.4 not for production": {func(s *inspection) { s.oldest = semver.New("3.4.21") }, "kind", fault.Risky},
		"few ops":                {func(s *inspection) { s.txnOps = 8 }, "ops in a transaction", fault.Refused},
		"many ops":               {func(s *inspection) { s.txnOps = mostTxnOps }, "ops in a transaction", fault.Good},
		"ops not known":          {func(s *inspection) { s.txnOps = 0 }, "ops in a transaction", fault.Unknown},
		"small requests": {func(s *inspection) { s.requestBytes = 1 << 20 }, "bytes in a request",
			fault.Refused},
		"slow lease": {func(s *inspection) { s.shortestLease = 5 * time.Second }, "shortest lease",
			fault.WorkedAround},
		"no lease": {func(s *inspection) { s.shortestLease = 0 }, "shortest lease", fault.Unknown},
		"not allowed": {func(s *inspection) { s.access = rpctypes.ErrPermissionDenied }, "access to /hquorum/",
			fault.Refused},
		"not answered": {func(s *inspection) { s.access = context.DeadlineExceeded }, "access to /hquorum/",
			fault.Unknown},
		"no leader": {func(s *inspection) { s.endpoints[0].status = &pb.StatusResponse{} }, "endpoints",
			fault.Unknown},
		"one silent": {func(s *inspection) {
			s.endpoints = append(s.endpoints, s.endpoints[0])
			s.endpoints[1].err = context.DeadlineExceeded
		}, "endpoints", fault.Unknown},
		"full":             {func(s *inspection) { s.alarms = []string{"NOSPACE"} }, "alarms", fault.Refused},
		"PD and its clock": {func(s *inspection) { s.pd = true }, "prefix", fault.Good},
	} {
		s := base
		s.endpoints = append(s.endpoints, place)
		c.change(&s)
		found := false
		findings := s.evaluate(Config{Prefix: "/hquorum/", MaxBuffer: 0xfffff})
		for _, f := range findings {
			if f.Subject == c.subject {
				found = f.Verdict == c.want
			} else if f.Verdict == fault.Refused {
				t.Errorf("%s: got %+v; want no other refusal", name, f)
			}
		}
		if !found {
			t.Errorf("%s: %s is not %s: %+v", name, c.subject, c.want, findings)
		}
		if refused := fault.Refuse(findings); (refused != nil) != (c.want == fault.Refused) {
			t.Errorf("%s: refused with %v", name, refused)
		}
		if usable := s.usable(findings); usable == (c.want == fault.Refused || name == "no leader") {
			t.Errorf("%s: usable: %t", name, usable)
		}
	}
}

func TestProgressIsTrustedOnlyInFixedVersions(t *testing.T) {
	for version, want := range map[string]bool{
		"3.4.3": false, "3.4.23": false, "3.4.24": false, "3.4.25": true, "3.4.34": true,
		"3.5.0": false, "3.5.7": false, "3.5.8": true, "3.5.15": true, "3.6.0": true, "3.6.16": true, "3.7.3": true,
		"4.0.0": true,
	} {
		if got := progressTrusted(*semver.New(version)); got != want {
			t.Errorf("progressTrusted(%s) = %v; want %v", version, got, want)
		}
	}
}
