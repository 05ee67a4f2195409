package zksource

import (
	"context"
	"net"
	"sync/atomic"

	"github.com/hquorum/hquorum/internal/zk/hosts"
)

// aclsPerTick bounds how many ACLs are read again in each tick.
const aclsPerTick = 200

// aclTracking holds the flags that decide how closely a Source follows ACLs.
type aclTracking struct {
	loggedIn atomic.Bool // its sessions may read what others may not
	recheck  atomic.Bool // see RecheckACLs
}

// RecheckACLs makes a Source notice changes of ACLs, which no watch reports. It then reads the ACLs of all znodes in
// rotation, up to 200 a second, except below a protected znode.
func (s *Source) RecheckACLs() { s.recheck.Store(true) }

// noticeLogins returns dial, which also notes connections that are wrapped in TLS or SASL.
func (s *Source) noticeLogins(dial hosts.DialFunc) hosts.DialFunc {
	return func(ctx context.Context, network, address string) (net.Conn, error) {
		c, err := dial(ctx, network, address)
		if _, wrapped := c.(interface{ NetConn() net.Conn }); wrapped {
			s.loggedIn.Store(true)
		}
		return c, err
	}
}

// recheckACLs queues the next batch of ACLs to be read again. It pauses for one tick between two rounds.
func (f *follower) recheckACLs() {
	if !f.recheck.Load() {
		return
	}
	if len(f.unchecked) == 0 {
		for _, n := range f.nodes {
			if n.told && n.listable() {
				f.unchecked = append(f.unchecked, n)
			}
		}
		return
	}
	due := min(len(f.unchecked), aclsPerTick)
	for _, n := range f.unchecked[:due] {
		if !n.hidden {
			f.want(n, needACL)
		}
	}
	f.unchecked = f.unchecked[due:]
}

// listable reports whether all of a znode's ancestors in its cluster are public.
func (n *node) listable() bool {
	if n.parent == nil || n.parent.kind != shown {
		return true
	}
	z := n.parent.znode()
	return z.Public() && n.parent.listable()
}
