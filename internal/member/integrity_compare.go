package member

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"go.etcd.io/etcd/api/v3/version"

	"github.com/hquorum/hquorum/internal/base/timeouts"
	"github.com/hquorum/hquorum/internal/etcd/bootstrap"
	"github.com/hquorum/hquorum/internal/etcd/datadir"
	"github.com/hquorum/hquorum/internal/etcd/embedded"
	"github.com/hquorum/hquorum/internal/member/transport"
)

const (
	// maxHashedBytes is the size of the largest database that is compared. A member applies no writes while it
	// hashes.
	maxHashedBytes = 256 << 20
	// compareTimeout bounds a comparison. A member that has not answered by then is ignored.
	compareTimeout = time.Second
	// findingTimeout is how long a member has to verify the checksums of a database of that size.
	findingTimeout = 10 * time.Second
)

// compareMembers compares the hash of the database with those of the other members. This finds what checksums cannot:
// data that is consistent in itself, but differs from the cluster's. This member counts as damaged if a majority
// agrees on a different hash, and a second comparison confirms that. etcd's own check is of no use here, because its
// alarm makes all members refuse writes.
func (c *integrityChecker) compareMembers(ctx context.Context, s *embedded.Server) error {
	others := s.OtherVoters()
	if _, inUse, _ := s.Database(); len(others) == 0 || inUse > maxHashedBytes {
		return nil
	}
	differing, agreeing := dissenters(ctx, s, c.Peers, others)
	if agreeing == len(others) {
		c.confirmCopy()
	}
	if len(differing) > 0 {
		differing, _ = dissenters(ctx, s, c.Peers, others)
	}
	var names []string
	for _, m := range differing {
		// A damaged member and its copy agree, too, so an unconfirmed copy gives no finding here.
		found, err := c.askFinding(ctx, m, 0, findingTimeout)
		if err == nil && found == "" {
			names = append(names, m.Name)
		}
	}
	switch {
	case len(names) > (len(others)+1)/2:
		return fmt.Errorf("%w from that of %s, which agree", datadir.ErrDiffers, strings.Join(names, " and "))
	case len(names) > 0:
		c.Dir.Log.Warn().Strs("members", names).
			Msg("these members have different data from this one: run `hquorum check` on each, " +
				"while all of them are up; if that finds nothing, test the disks and the memory of these members " +
				"and of this one")
	}
	return nil
}

// dissenters returns the largest group of members that agree with each other, but not with this one. It also counts
// the members that agree with this one.
func dissenters(
	ctx context.Context, s *embedded.Server, p *transport.Client, others []bootstrap.Member,
) (largest []bootstrap.Member, agreeing int) {
	ctx, cancel := context.WithTimeout(ctx, compareTimeout)
	defer cancel()
	kv := s.KV()
	latest := &pb.RangeRequest{Key: []byte{0}, CountOnly: true}
	before, err := kv.Range(ctx, latest)
	if err != nil {
		return nil, 0
	}
	rev := before.Header.Revision
	answers := make([]*embedded.Hash, len(others))
	var asking sync.WaitGroup
	for i, m := range others {
		asking.Go(func() { answers[i] = askHash(ctx, s, p, m, rev) })
	}
	own, err := s.Hash(ctx, rev)
	asking.Wait()
	if err != nil {
		return nil, 0
	}
	// This read is linearizable: no member can have had a later revision before it.
	after, err := kv.Range(ctx, latest)
	groups := map[uint32][]bootstrap.Member{}
	for i, a := range answers {
		if a == nil {
			continue
		}
		missed := err == nil && a.Latest > after.Header.Revision
		if missed || a.Compacted == own.Compacted && a.Sum != own.Sum {
			if groups[a.Sum] = append(groups[a.Sum], others[i]); len(groups[a.Sum]) > len(largest) {
				largest = groups[a.Sum]
			}
		} else if a.Sum == own.Sum {
			agreeing++
		}
	}
	return largest, agreeing
}

// askHash returns a member's hash at rev, or nil. It waits for a member that has not applied rev yet. It ignores a
// member with another version of etcd, which may hash differently.
func askHash(ctx context.Context, s *embedded.Server, p *transport.Client, m bootstrap.Member,
	rev int64) *embedded.Hash {
	if greeting, err := p.Reach(ctx, s.Quorum(), m); err != nil || greeting.Etcd != version.Version {
		return nil
	}
	for _, url := range m.URLs {
		for {
			answer, err := s.AskHash(ctx, &p.Client, url, rev)
			if err == nil {
				return &answer
			}
			if !errors.Is(err, rpctypes.ErrFutureRev) || timeouts.Sleep(ctx, compareTimeout/10) != nil {
				break
			}
		}
	}
	return nil
}
