package member

import (
	"context"
	"crypto/rand"
	"fmt"
	"time"

	"go.etcd.io/etcd/client/pkg/v3/types"

	"github.com/hquorum/hquorum/internal/etcd/bootstrap"
	"github.com/hquorum/hquorum/internal/storage/fault"
)

// awaitStep greets the others until this empty server may found or join a quorum.
func (m *member) awaitStep(ctx context.Context) (bootstrap.Step, error) {
	var last bootstrap.Step
	for since := time.Now(); ; {
		step := m.nextStep(ctx)
		if !step.Equal(last) {
			last, since = step, time.Now()
		} else if time.Since(since) >= step.Patience {
			switch step.Action {
			case bootstrap.Found, bootstrap.Join:
				return step, nil
			case bootstrap.Ask:
				step.Reason = askToJoin(ctx, m.peers, m.Greeting(), step.From)
			case bootstrap.Wait:
			}
		}
		if step.Reason != "" && ctx.Err() == nil {
			m.waiting.report(step.Reason)
		}
		if err := m.waiting.pause(ctx); err != nil {
			return step, err
		}
	}
}

func (m *member) nextStep(ctx context.Context) bootstrap.Step {
	self := m.Greeting()
	callers := m.callers(self)
	self.Called = len(callers) > 0
	m.stored.Store(self)
	others := m.peers.GreetAll(ctx, m.othersOf(self, callers...))
	return bootstrap.ForEmpty(self, others)
}

// follow sets etcd up to found or join a quorum as step says, and updates the greeting to match.
func (m *member) follow(step bootstrap.Step) error {
	g := *m.stored.Load()
	cluster := types.URLsMap{m.own.Name: m.own.Advertise} // a founder is alone, and the others join later
	if step.Action == bootstrap.Join {
		g.Quorum, g.Token, g.Members = step.From.Quorum, step.From.Token, step.From.Members
		var err error
		if cluster, err = m.clusterOf(g.Members); err != nil {
			return err
		}
	} else {
		g.Token = rand.Text()
		g.Quorum = g.Token // a placeholder until etcd derives the cluster ID from the token
	}
	m.cluster.Members, m.cluster.URLs, m.cluster.Token = cluster, cluster[m.own.Name], g.Token
	m.cluster.Join = step.Action == bootstrap.Join
	g.Former, g.Called = false, false
	m.stored.Store(&g)
	return nil
}

// clusterOf converts members to etcd's initial cluster. It keeps the URLs exactly as the other members spell them.
func (m *member) clusterOf(members []bootstrap.Member) (cluster types.URLsMap, err error) {
	cluster = types.URLsMap{}
	for _, known := range members {
		name := known.Name
		if known.At(m.stored.Load().Own()) {
			name = m.own.Name
		} else if name == "" || name == m.own.Name || cluster[name] != nil {
			name = known.ID
		}
		if cluster[name], err = types.NewURLs(known.URLs); err != nil {
			return nil, fmt.Errorf("%w: member %s: %w", fault.ErrCluster, known.ID, err)
		}
	}
	return cluster, nil
}
