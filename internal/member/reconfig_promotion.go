package member

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/hquorum/hquorum/internal/etcd/bootstrap"
	"github.com/hquorum/hquorum/internal/etcd/embedded"
	"github.com/hquorum/hquorum/internal/member/transport"
)

// Settle publishes this member's current peer URLs to the others, and promotes it to a voter. It retries until it
// succeeds, whatever error etcd returns, because other members may be down for a while.
func (c *Reconfig) Settle(ctx context.Context) {
	var before string
	for {
		done, err := c.step(ctx)
		if done || ctx.Err() != nil {
			return
		}
		if err != nil && err.Error() != before && !errors.Is(err, embedded.ErrLearnerNotReady) {
			before = err.Error()
			c.Log.Warn().Err(err).Msg("not a full member yet; will retry")
		}
		select {
		case <-time.After(retryInterval):
		case <-c.Server.Stopped():
			return
		case <-ctx.Done():
			return
		}
	}
}

func (c *Reconfig) step(ctx context.Context) (done bool, err error) {
	// Raft silently drops a membership change while another one is pending, and etcd would then wait forever.
	ctx, cancel := context.WithTimeout(ctx, transport.CallTimeout)
	defer cancel()
	id, urls, log := c.Server.ID(), c.Own.Advertise.StringSlice(), c.Log
	own := c.Server.Member(id)
	switch {
	case own == nil:
		return true, nil // removed
	case !slices.EqualFunc(own.URLs, urls, strings.EqualFold):
		if err := c.othersHaveTLS(ctx); err != nil {
			return false, err
		}
		if err = c.Server.Update(ctx, bootstrap.Member{ID: id, URLs: urls, Learner: own.Learner}); err == nil {
			log.Info().Strs("before", own.URLs).Strs("now", urls).Msg("the other members know the new address")
		}
		return false, err
	case own.Learner:
		if err = c.Server.Promote(ctx, id); err == nil {
			log.Info().Msg("in sync with the cluster: this member now votes")
		}
		return false, err
	}
	return true, nil
}

// othersHaveTLS returns an error until every other member can connect to an https URL. Until then, this member
// keeps its http URL.
func (c *Reconfig) othersHaveTLS(ctx context.Context) error {
	for _, m := range c.Server.Members() {
		if m.ID == c.Server.ID() || !m.Plain() {
			continue
		}
		if c.Peers.Greet(ctx, "https://"+bootstrap.Address(m.URLs[0])).Handshake == nil {
			return fmt.Errorf("the peer port is not encrypted until %s runs with --members and the secret, too", m.Name)
		}
	}
	return nil
}
