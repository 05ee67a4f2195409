package external

import (
	"context"

	"github.com/hquorum/hquorum/internal/storage/fault"
)

// Report is what Check has found.
type Report struct {
	PD        bool
	Version   string
	Cluster   uint64
	Endpoints []Endpoint
	Findings  []fault.Finding
	Usable    bool
}

// Endpoint has the fields of backend.EndpointFound.
type Endpoint struct {
	Endpoint, Version string
	Leader, Learner   bool
	Size              int64
	Problem           string
}

// Check reports what Connect would find, and changes nothing.
func Check(ctx context.Context, c Config) (Report, error) {
	client, s, err := reach(ctx, &c)
	if err != nil {
		return Report{}, err
	}
	findings := s.judge(c)
	if found, _ := HasZetcd(ctx, client.KV); found { // the other findings say if etcd does not answer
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
