package member

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	mathrand "math/rand/v2"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/rs/zerolog"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/client/pkg/v3/types"

	"github.com/hquorum/hquorum/api/membership"
	"github.com/hquorum/hquorum/internal/base/timeouts"
	"github.com/hquorum/hquorum/internal/etcd/bootstrap"
	"github.com/hquorum/hquorum/internal/etcd/embedded"
	"github.com/hquorum/hquorum/internal/member/peers"
	"github.com/hquorum/hquorum/internal/member/transport"
	"github.com/hquorum/hquorum/internal/storage/fault"
)

// retryInterval is the time between attempts at a request that etcd refuses for now, for example while a learner
// lags.
const retryInterval = 250 * time.Millisecond

// Reconfig changes the members of the quorum that Server belongs to.
type Reconfig struct {
	Server *embedded.Server
	// Peers, Own and Greeting are zero for a server that is alone.
	Greeting func() *bootstrap.Handshake
	Peers    *transport.Client
	Own      peers.Place
	Log      zerolog.Logger

	admitting sync.Mutex // held while a server is admitted
}

// newMemberID returns a random member ID.
func newMemberID() string {
	return types.ID(mathrand.Uint64() | 1).String() //nolint:gosec // it needs to be unique, not secret
}

// Find returns the member with a name or an ID.
func (c *Reconfig) Find(name string) (bootstrap.Member, error) {
	id, notHex := types.IDFromString(name)
	var known []string
	for _, m := range c.Server.Members() {
		if m.Name == name || notHex == nil && m.ID == id.String() {
			return m, nil
		}
		known = append(known, strings.TrimPrefix(m.Name+" "+m.ID, " "))
	}
	return bootstrap.Member{}, fmt.Errorf("%w: %q; the members are %s", fault.ErrMember, name, strings.Join(known, ", "))
}

// Remove takes a member out. It stops by itself, if it lives. now is the present state of all members.
func (c *Reconfig) Remove(ctx context.Context, m bootstrap.Member, now []PeerState) error {
	if len(now) == 1 {
		return fmt.Errorf("%w: %s is the only one; stop it and remove its data directory instead",
			fault.ErrMember, cmp.Or(m.Name, m.ID))
	}
	if err := checkRemains(m, now); err != nil {
		return err
	}
	err := c.retry(ctx, func() error { return c.Server.Remove(ctx, m.ID) })
	// A member that removes itself may have to stop before it hears of that: the others know.
	if err != nil && (m.ID != c.Server.ID() || !c.Removed()) {
		return err
	}
	c.Log.Info().Str("member", m.ID).Str("name", m.Name).Msg("a member was removed")
	return nil
}

// checkRemains refuses to remove a member without which the voters that work would be no majority.
func checkRemains(leaving bootstrap.Member, all []PeerState) error {
	voters, answering := 0, 0
	for _, m := range all {
		if !m.Learner && m.ID != leaving.ID {
			voters++
			if state := m.Judge(nil).State; state != membership.Down && state != membership.Hung {
				answering++
			}
		}
	}
	if !leaving.Learner && 2*answering <= voters {
		return fmt.Errorf("%w: without it the remaining members would not be a majority; start the others first",
			fault.ErrQuorum)
	}
	return nil
}

// retry repeats a change that etcd refuses for now, as it does while the leader changes.
func (c *Reconfig) retry(ctx context.Context, change func() error) error {
	c.awaitLeader(ctx)
	for {
		err := change()
		if !errors.Is(err, embedded.ErrLeaderChanged) || ctx.Err() != nil || timeouts.Sleep(ctx, retryInterval) != nil {
			return embedded.ExplainRefusal(err)
		}
	}
}

// awaitLeader waits until a leader confirms a read, or stays silent for too long. Raft silently drops a change that is
// sent to a leader that has just gone.
func (c *Reconfig) awaitLeader(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, timeouts.Silence)
	defer cancel()
	for {
		_, err := c.Server.KV().Range(ctx, &pb.RangeRequest{Key: []byte("/"), CountOnly: true})
		if err == nil || timeouts.Sleep(ctx, retryInterval) != nil {
			return
		}
	}
}

// Removed reports whether this member has been removed from its quorum. A server that was down at the time does not
// know, so Removed also asks the other members.
func (c *Reconfig) Removed() bool {
	if c.Server.Removed() {
		return true
	}
	ctx, cancel := context.WithTimeout(context.Background(), transport.CallTimeout)
	defer cancel()
	own := func(m bootstrap.Member) bool { return m.ID == c.Server.ID() }
	for _, m := range slices.DeleteFunc(c.Server.Members(), own) {
		if g, err := c.Peers.Reach(ctx, c.Server.Quorum(), m); err == nil && !g.Hangs() {
			return !slices.ContainsFunc(g.Members, own)
		}
	}
	return false
}
