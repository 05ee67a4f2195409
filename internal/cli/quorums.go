package cli

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/hquorum/hquorum/api/membership"
	"github.com/hquorum/hquorum/internal/monitor/doctor"
	"github.com/hquorum/hquorum/internal/zkclient"
	"github.com/hquorum/hquorum/shim/znode"
)

// groupingTimeout is how long the doctor waits for a session with each server of --zk.
const groupingTimeout = 2 * time.Second

// listProblems returns the problems of the list in --zk. It leaves out the servers that do not serve.
func (j *job) listProblems(ctx context.Context) []doctor.Anomaly {
	if len(j.zk) < 2 {
		return nil
	}
	patience := min(j.timeout, groupingTimeout)
	sessions := make([]*zkclient.Session, len(j.zk))
	var connecting sync.WaitGroup
	for i := range j.zk {
		connecting.Go(func() {
			ctx, cancel := context.WithTimeout(ctx, patience)
			defer cancel()
			sessions[i], _ = zkclient.Connect(ctx, j.credentials.ClientOptions(j.zk[i:i+1], patience))
		})
	}
	connecting.Wait()
	var groups [][]string
	var firsts []*zkclient.Session // of each group
	for i, s := range sessions {
		if s == nil {
			continue
		}
		defer s.Close()
		at := slices.IndexFunc(firsts, func(first *zkclient.Session) bool { return !apart(ctx, first, s) })
		if at < 0 {
			at, groups, firsts = len(groups), append(groups, nil), append(firsts, s)
		}
		groups[at] = append(groups[at], j.zk[i])
	}
	return doctor.EvaluateMembers(&membership.Membership{Apart: groups}, time.Now())
}

// apart reports whether two sessions are known to be with different quorums. After a sync, no server of a quorum is
// behind what another one has shown. That holds for ZooKeeper too, and it tells a quorum from its clone.
func apart(ctx context.Context, a, b *zkclient.Session) bool {
	const turns = 7 // of two quorums, the same one falls behind in every other turn
	behind, last := 0, znode.Zxid(0)
	for turn := range turns {
		s := [2]*zkclient.Session{a, b}[turn%2]
		if s.Sync(ctx, znode.Root) != nil {
			return false
		}
		if _, err := s.Exists(ctx, znode.Root, false); err != nil {
			return false
		}
		if s.LastZxid() < last {
			behind++
		}
		last = s.LastZxid()
	}
	return behind > 1 // once may be a ZooKeeper's change of leader
}
