package backend

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/rs/zerolog"
	"go.etcd.io/etcd/api/v3/version"
	"go.etcd.io/etcd/client/pkg/v3/types"
	"go.etcd.io/etcd/server/v3/etcdserver"
	"go.etcd.io/etcd/server/v3/etcdserver/api/membership"
	etcderrors "go.etcd.io/etcd/server/v3/etcdserver/errors"

	"github.com/hquorum/hquorum/internal/base/pause"
)

// members changes the members of the cluster that server belongs to.
type members struct {
	server      *etcdserver.EtcdServer
	maintenance *maintenance
	log         zerolog.Logger
}

// describe tells who there is, asking each at its peer port.
func (m *members) describe(ctx context.Context) Cluster {
	be := m.server.Backend()
	c := Cluster{
		ID: m.server.Cluster().ID().String(), Revision: m.server.KV().Rev(), Term: m.server.Term(), Applied: m.server.AppliedIndex(),
		Database: Database{be.Size(), be.SizeInUse(), m.maintenance.quota},
	}
	if err := m.maintenance.problem.get(); err != nil {
		c.Trouble = err.Error()
	}
	all := m.server.Cluster().Members()
	c.Members = make([]MemberInfo, len(all))
	var asking sync.WaitGroup
	for i, member := range all {
		info := &c.Members[i]
		*info = m.info(member)
		if info.Self {
			info.Answers, info.Version = true, version.Version
			continue
		}
		asking.Go(func() {
			g, err := m.maintenance.peers.reach(ctx, member)
			if info.Answers = err == nil; info.Answers {
				info.Version = g.Etcd
			} else {
				info.Problem = err.Error()
			}
		})
	}
	asking.Wait()
	slices.SortFunc(c.Members, func(a, b MemberInfo) int { return cmp.Or(strings.Compare(a.Name, b.Name), strings.Compare(a.ID, b.ID)) })
	return c
}

func (m *members) info(member *membership.Member) MemberInfo {
	return MemberInfo{
		ID: member.ID.String(), Name: member.Name, PeerURLs: member.PeerURLs, Learner: member.IsLearner,
		Leader: member.ID == m.server.Leader(), Self: member.ID == m.server.MemberID(),
	}
}

// find returns the member with a name or an id.
func (m *members) find(name string) (*membership.Member, error) {
	id, hex := strconv.ParseUint(name, 16, 64)
	var known []string
	for _, member := range m.server.Cluster().Members() {
		if member.Name == name || hex == nil && uint64(member.ID) == id {
			return member, nil
		}
		known = append(known, strings.TrimPrefix(member.Name+" "+member.ID.String(), " "))
	}
	return nil, fmt.Errorf("%w: %q; the members are %s", ErrMember, name, strings.Join(known, ", "))
}

// add lets a member join, as a learner: one that cannot vote, so that a typing
// error in its URL breaks nothing. It promotes itself when it is in sync.
func (m *members) add(ctx context.Context, name, peerURL string) (Added, error) {
	urls, err := types.NewURLs([]string{peerURL})
	if err != nil {
		return Added{}, fmt.Errorf("%w: %q is not a peer URL such as http://10.0.0.4:2380: %w", ErrMember, peerURL, err)
	}
	if urls[0].Scheme == "http" && m.maintenance.peers != nil && m.maintenance.peers.encrypted {
		return Added{}, fmt.Errorf("%w: this quorum requires TLS, and %s has none: write https://%s. With --members, "+
			"just add the server to the list on all members, and start it with the same secret", ErrMember, peerURL, urls[0].Host)
	}
	for _, known := range m.server.Cluster().Members() {
		if known.Name == name {
			return Added{}, fmt.Errorf("%w: a member named %s already exists, %s; remove it first",
				ErrMember, name, known.ID)
		}
		if known.ID == m.server.MemberID() && slices.ContainsFunc(known.PeerURLs, unreachable) && !unreachable(urls[0].String()) {
			return Added{}, fmt.Errorf("%w: this member is known at %s, where no other machine can reach it; "+
				"start it with --members, or with --name and --listen-peer, first", ErrMember, known.PeerURLs[0])
		}
	}
	now := time.Now()
	member := membership.NewMemberAsLearner("", urls, "", &now)
	all, err := m.retry(ctx, func() ([]*membership.Member, error) { return m.server.AddMember(ctx, *member) })
	if err != nil {
		return Added{}, err
	}
	m.log.Info().Stringer("member", member.ID).Str("url", peerURL).Msg("a member may join")
	added := Added{Member: m.info(member)}
	cluster := []string{name + "=" + peerURL}
	for _, other := range all {
		if other.ID != member.ID && other.Name != "" {
			for _, u := range other.PeerURLs {
				cluster = append(cluster, other.Name+"="+u)
			}
		}
	}
	slices.Sort(cluster)
	added.InitialCluster = strings.Join(cluster, ",")
	return added, nil
}

// unreachable: a URL that only this machine understands.
func unreachable(peerURL string) bool {
	return strings.HasPrefix(peerURL, "http://127.0.0.1:2380")
}

// promote makes a learner vote. Learners do that by themselves.
func (m *members) promote(ctx context.Context, name string) (MemberInfo, error) {
	member, err := m.find(name)
	if err != nil {
		return MemberInfo{}, err
	}
	if !member.IsLearner {
		return MemberInfo{}, fmt.Errorf("%w: %s is already a voter", ErrMember, name)
	}
	_, err = m.retry(ctx, func() ([]*membership.Member, error) { return m.server.PromoteMember(ctx, uint64(member.ID)) })
	if err != nil {
		return MemberInfo{}, err
	}
	member.IsLearner = false
	return m.info(member), nil
}

// remove takes a member out. It stops by itself, if it lives.
func (m *members) remove(ctx context.Context, name string) (MemberInfo, error) {
	member, err := m.find(name)
	if err != nil {
		return MemberInfo{}, err
	}
	if len(m.server.Cluster().Members()) == 1 {
		return MemberInfo{}, fmt.Errorf("%w: %s is the only one; stop it and remove its data directory instead", ErrMember, name)
	}
	if err := m.checkRemains(ctx, member); err != nil {
		return MemberInfo{}, err
	}
	info := m.info(member)
	_, err = m.retry(ctx, func() ([]*membership.Member, error) { return m.server.RemoveMember(ctx, uint64(member.ID)) })
	// A member that removes itself may have to stop before it hears of that: the others know.
	if err != nil && (member.ID != m.server.MemberID() || !removed(m.server, m.maintenance.peers)) {
		return MemberInfo{}, err
	}
	m.log.Info().Stringer("member", member.ID).Str("name", member.Name).Msg("a member was removed")
	return info, nil
}

// checkRemains refuses to remove a member without which the voters that answer would be no majority.
func (m *members) checkRemains(ctx context.Context, leaving *membership.Member) error {
	voters, answering := 0, 0
	for _, info := range m.describe(ctx).Members {
		if !info.Learner && info.ID != leaving.ID.String() {
			if voters++; info.Answers {
				answering++
			}
		}
	}
	if !leaving.IsLearner && 2*answering <= voters {
		return fmt.Errorf("%w: without it the remaining members would not be a majority; start the others first",
			ErrQuorum)
	}
	return nil
}

// retry repeats a change that etcd refuses for now, as it does until a learner is in sync.
func (m *members) retry(ctx context.Context, change func() ([]*membership.Member, error)) ([]*membership.Member, error) {
	for {
		all, err := change()
		passing := errors.Is(err, etcderrors.ErrLearnerNotReady) || errors.Is(err, etcderrors.ErrLeaderChanged)
		if !passing || ctx.Err() != nil {
			return all, explainRefusal(err)
		}
		if pause.For(ctx, retryInterval) != nil {
			return nil, explainRefusal(err)
		}
	}
}

// explainRefusal says what etcd's refusal means.
func explainRefusal(err error) error {
	switch {
	case err == nil:
		return nil
	case errors.Is(err, etcderrors.ErrLearnerNotReady):
		return fmt.Errorf("%w: the learner is not in sync with the leader; it promotes itself as soon as it is", ErrQuorum)
	case errors.Is(err, membership.ErrTooManyLearners):
		return fmt.Errorf("%w: another member is joining; wait until it votes, or remove it", ErrQuorum)
	case errors.Is(err, membership.ErrPeerURLexists):
		return fmt.Errorf("%w: another member has that URL; remove that one first", ErrMember)
	case errors.Is(err, membership.ErrIDNotFound), errors.Is(err, membership.ErrMemberNotLearner):
		return fmt.Errorf("%w: %w", ErrMember, err)
	}
	return fmt.Errorf("%w: %w", ErrQuorum, err) // timeouts: there is no leader
}
